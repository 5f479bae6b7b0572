"""Flows of Django's tasks."""
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from django.tasks import Task

from .._flow import plan_flow
from .._new_job import NewJob
from ._backend import Backend
from ._results import AnyResult, AnyTask


@dataclass(frozen=True)
class TaskCall:
    """A task with its arguments, from `job`."""

    task: AnyTask
    args: tuple[Any, ...]
    kwargs: dict[str, Any]


@dataclass(frozen=True)
class TaskFlow:
    """Like `kontiki.Flow`, with a TaskResult for each job."""

    name: str
    batches: list[str]
    jobs: list[AnyResult]
    on_failure: AnyResult | None


def job(task: AnyTask, /, *args: Any, **kwargs: Any) -> TaskCall:
    """Returns a job for `add_flow`. It stores nothing."""
    if not isinstance(task, Task):
        raise TypeError(f"job() takes one of Django's tasks first, not {type(task).__name__}.")
    return TaskCall(task, args, kwargs)


def add_flow(steps: Iterable[TaskCall | Iterable[TaskCall]], on_failure: TaskCall | None = None,
             name: str | None = None) -> TaskFlow:
    """Like `Queue.add_flow`. It enqueues as the backend does: at the commit, by the outbox, or at once."""
    results: list[AnyResult] = []
    backends: list[Backend] = []

    def convert(where: str, call: object) -> NewJob:
        if not isinstance(call, TaskCall):
            raise TypeError(f"{where} must come from kontiki.django.job(task, ...), unlike {type(call).__name__}.")
        task, backend = call.task, call.task.get_backend()
        if not isinstance(backend, Backend):
            raise ValueError(f"{where} has the backend {task.backend!r}. A flow needs 'kontiki.django.Backend'.")
        first = results[0].task if results else task
        if (task.backend, task.queue_name) != (first.backend, first.queue_name):
            raise ValueError(f"{where} has the queue {task.queue_name!r} of the backend {task.backend!r}. A flow stays "
                             f"in one queue, which is {first.queue_name!r} of {first.backend!r}.")
        new_job, result = backend._prepare(task, call.args, call.kwargs)
        results.append(result)
        backends.append(backend)
        return new_job

    plan = plan_flow(steps, on_failure, name, convert)
    if not plan.jobs:
        return TaskFlow(plan.name, [], [], None)
    backends[0]._enqueue(plan.jobs, results)
    return TaskFlow(plan.name, plan.batches, results[:plan.member_count], None if on_failure is None else results[-1])
