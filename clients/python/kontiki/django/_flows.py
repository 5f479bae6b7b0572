"""Flows of Django's tasks."""
import os
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any, cast

from django.tasks import Task, TaskResultStatus
from django.tasks.backends.dummy import DummyBackend
from django.tasks.backends.immediate import ImmediateBackend
from django.tasks.base import TaskError

from .._flow import REASON_OF_DEAD_FOLLOWER, Plan, plan_flow
from .._new_job import NewJob
from .._steps.children import Child
from ._backend import Backend
from ._results import AnyResult, AnyTask, new_result, update, value_of_member
from ._using import options_in


@dataclass(frozen=True)
class TaskCall:
    """A task with its arguments, from `job`."""

    task: AnyTask
    args: tuple[Any, ...]
    kwargs: dict[str, Any]

    def _as_child(self) -> Child:
        """The call stores a child at once, so it does not pass the outbox."""
        backend = self.task.get_backend()
        if not isinstance(backend, Backend):
            raise ValueError(f"A child needs 'kontiki.django.Backend', unlike the backend {self.task.backend!r}.")
        job, _ = backend._prepare(self.task, self.args, self.kwargs)
        del job["token"]
        queue = backend._options.queues.queue(self.task.queue_name)
        return Child(job, queue.name, queue._topic, queue._declare, value_of_member)


@dataclass(frozen=True)
class TaskFlow:
    """Like `kontiki.Flow`, with a TaskResult for each job."""

    name: str
    batches: list[str]
    jobs: list[AnyResult]
    on_failure: AnyResult | None


def job(task: AnyTask, /, *args: Any, **kwargs: Any) -> TaskCall:
    """Returns a job for `add_flow` or `Job.call_many`. It stores nothing."""
    if not isinstance(task, Task):
        raise TypeError(f"job() takes one of Django's tasks first, not {type(task).__name__}.")
    return TaskCall(task, args, kwargs)


def add_flow(steps: Iterable[TaskCall | Iterable[TaskCall]], on_failure: TaskCall | None = None,
             name: str | None = None) -> TaskFlow:
    """Like `Queue.add_flow`. It enqueues as the backend does: at the commit, by the outbox, or at once.

    For tests, Django's ImmediateBackend runs the flow inline, and its DummyBackend records all jobs.
    """
    calls: list[TaskCall] = []

    def convert(where: str, call: object) -> NewJob:
        if not isinstance(call, TaskCall):
            raise TypeError(f"{where} must come from kontiki.django.job(task, ...), unlike {type(call).__name__}.")
        calls.append(call)
        task, first = call.task, calls[0].task
        if not isinstance(task.get_backend(), (Backend, ImmediateBackend, DummyBackend)):
            raise ValueError(f"{where} has the backend {task.backend!r}. A flow needs 'kontiki.django.Backend'.")
        if (task.backend, task.queue_name) != (first.backend, first.queue_name):
            raise ValueError(f"{where} has the queue {task.queue_name!r} of the backend {task.backend!r}. A flow stays "
                             f"in one queue, which is {first.queue_name!r} of {first.backend!r}.")
        return cast(NewJob, {"name": task.module_path, "delay": task.run_after, **options_in(task)})

    plan = plan_flow(steps, on_failure, name, convert)
    if not plan.jobs:
        return TaskFlow(plan.name, [], [], None)
    backend = calls[0].task.get_backend()
    if isinstance(backend, Backend):
        prepared = [backend._prepare(call.task, call.args, call.kwargs) for call in calls]
        results = [result for _, result in prepared]
        backend._enqueue([{**whole, **linked} for (whole, _), linked in zip(prepared, plan.jobs)], results,
                         is_flow=True)
    elif isinstance(backend, ImmediateBackend):
        results = _run_inline(plan, calls)
    else:
        results = [call.task.enqueue(*call.args, **call.kwargs) for call in calls]
    return TaskFlow(plan.name, plan.batches, results[:plan.member_count], None if on_failure is None else results[-1])


def _run_inline(plan: Plan, calls: list[TaskCall]) -> list[AnyResult]:
    failed: set[str | None] = set()
    results = []
    for linked, call in zip(plan.jobs, calls):
        follows_failure = linked["after"] is not None and linked["after"] in failed
        if follows_failure == (linked.get("when") == "failed"):
            result = call.task.enqueue(*call.args, **call.kwargs)
        else:
            why = REASON_OF_DEAD_FOLLOWER if follows_failure else "The job is cancelled."
            result = new_result(call.task, os.urandom(16).hex(), {"args": list(call.args), "kwargs": call.kwargs})
            error = TaskError(exception_class_path="kontiki.JobFailed", traceback=why)
            update(result, status=TaskResultStatus.FAILED, errors=[error])
        if result.status == TaskResultStatus.FAILED:
            failed.add(linked["batch"])
        results.append(result)
    return results
