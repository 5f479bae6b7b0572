"""Workers and queues of the Kontiki broker.

    client = kontiki.Client(["http://localhost:9094"])
    client.queue("mail").add("welcome", {"to": "ada@example.org"}, delay=60)

    worker = kontiki.Worker(client, ["mail"], concurrency=20)
    worker.handle("welcome", send_welcome)
    worker.run()
"""
from ._client import Client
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
from ._job import Job, Reject, Retry, Snooze
from ._new_job import Added, NewJob
from ._queue import Queue
from ._types import JobInfo, Place, QueueInfo, QueueRules
from ._worker import Worker

__version__ = "0.5.0"

__all__ = [
    "Aborted",
    "Added",
    "Client",
    "GraceEnded",
    "HandlerCrashed",
    "HandlerStuck",
    "HandlerTimeout",
    "Job",
    "JobFailed",
    "JobInfo",
    "KontikiError",
    "LockLost",
    "NewJob",
    "Place",
    "Queue",
    "QueueInfo",
    "QueueRules",
    "Reject",
    "Retry",
    "Snooze",
    "Unavailable",
    "UnknownName",
    "WaitTimeout",
    "Worker",
    "WorkerStuck",
]
