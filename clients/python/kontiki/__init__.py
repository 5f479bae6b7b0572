"""Workers and queues of the Kontiki broker.

    client = kontiki.Client(["http://localhost:9094"])
    client.queue("mail").add("welcome", {"to": "ada@example.org"}, delay=60)

    worker = kontiki.Worker(client, ["mail"], concurrency=20)
    worker.handle("welcome", send_welcome)
    worker.run()
"""
from ._batch_results import Failure
from ._client import Client
from ._encoder import Encoder
from ._errors import (
    Aborted,
    GraceEnded,
    HandlerCrashed,
    HandlerStuck,
    HandlerTimeout,
    JobFailed,
    KontikiError,
    LockLost,
    Unavailable,
    UnknownName,
    WaitTimeout,
    WorkerStuck,
)
from ._flow import Flow
from ._hooks import Adding, Hook
from ._job import Job, Reject, Retry, Snooze, current_job
from ._new_job import Added, NewJob
from ._queue import Queue
from ._steps.errors import ChildFailed, ChildOutcome, StepRefused, Suspended
from ._tasks.app import App, Task
from ._topic import Subscription, Topic
from ._types import (
    BatchInfo,
    ChildInfo,
    JobInfo,
    JobTry,
    ParentInfo,
    Place,
    Priority,
    QueueInfo,
    QueueRules,
    ScheduleInfo,
    StepInfo,
    SubscriptionInfo,
    When,
)
from ._version import __version__
from ._worker import Worker

__all__ = [
    "Aborted",
    "Added",
    "Adding",
    "App",
    "BatchInfo",
    "ChildFailed",
    "ChildInfo",
    "ChildOutcome",
    "Client",
    "Encoder",
    "Failure",
    "Flow",
    "GraceEnded",
    "HandlerCrashed",
    "HandlerStuck",
    "HandlerTimeout",
    "Hook",
    "Job",
    "JobFailed",
    "JobInfo",
    "JobTry",
    "KontikiError",
    "LockLost",
    "NewJob",
    "ParentInfo",
    "Place",
    "Priority",
    "Queue",
    "QueueInfo",
    "QueueRules",
    "Reject",
    "Retry",
    "ScheduleInfo",
    "Snooze",
    "StepInfo",
    "StepRefused",
    "Subscription",
    "SubscriptionInfo",
    "Suspended",
    "Task",
    "Topic",
    "Unavailable",
    "UnknownName",
    "WaitTimeout",
    "When",
    "Worker",
    "WorkerStuck",
    "__version__",
    "current_job",
]
