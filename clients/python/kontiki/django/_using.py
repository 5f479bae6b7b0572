"""The options of a job that Django's `Task.using` lacks."""
from collections.abc import Mapping
from dataclasses import dataclass, field, fields
from typing import Any, TypedDict, TypeVar, Unpack, cast

from django.tasks import Task

from .._time import Duration
from .._types import When
from ._results import AnyTask

SomeTask = TypeVar("SomeTask", bound=AnyTask)


class JobOptions(TypedDict, total=False):
    key: str | None
    unique_id: str | None
    id: str | None
    headers: Mapping[str, str] | None
    tries: int | None
    timeout: Duration | None
    backoff: Duration | None
    ttl: Duration | None
    batch: str | None
    after: str | None
    when: When | None
    may_be_empty: bool
    keeps_place: bool


@dataclass(frozen=True, kw_only=True)
class TaskWithOptions(AnyTask):
    job_options: JobOptions = field(hash=False)

    def __post_init__(self) -> None:
        super().__post_init__()
        # Another backend would run a follower at once, whatever its batch does.
        if self.job_options.get("after") is not None and not getattr(self.get_backend(), "supports_batches", False):
            raise ValueError(f"The option after needs 'kontiki.django.Backend', unlike the backend {self.backend!r}.")


def using(task: SomeTask, *, queue: str | None = None, **options: Unpack[JobOptions]) -> SomeTask:
    """Returns a copy of the task that adds its jobs with these options of `Queue.add`.

    Other backends refuse `after`, and ignore the rest.
    """
    if not isinstance(task, Task):
        raise TypeError(f"using() takes one of Django's tasks first, not {type(task).__name__}.")
    if unknown := options.keys() - JobOptions.__annotations__.keys():
        raise TypeError(f"using() has no option {unknown.pop()!r}. Use queue, {', '.join(JobOptions.__annotations__)}.")
    given: dict[str, Any] = {one.name: getattr(task, one.name) for one in fields(Task) if one.init}
    if queue is not None:
        given["queue_name"] = queue
    return cast(SomeTask, TaskWithOptions(**given, job_options={**options_in(task), **options}))


def options_in(task: AnyTask) -> JobOptions:
    return task.job_options if isinstance(task, TaskWithOptions) else {}
