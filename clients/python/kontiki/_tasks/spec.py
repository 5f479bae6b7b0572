"""The options of a task, and the form of its jobs."""
import inspect
from annotationlib import Format
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from .. import _checks
from .._engine.handlers import Backoff
from .._job import Job, Reject
from .._time import Duration
from .._types import Priority


@dataclass(frozen=True)
class TaskSpec:
    name: str
    queue: str
    tries: int | None = None
    timeout: Duration = 3600
    backoff: Backoff = None
    cron: str | None = None
    zone: str | None = None
    skip_unfinished: bool = False
    priority: Priority | None = None

    def __post_init__(self) -> None:
        _checks.text("The name of a task", self.name)
        _checks.queue_name(self.queue)
        if self.tries is not None:
            _checks.count("tries", self.tries)
        if (self.zone is not None or self.skip_unfinished) and self.cron is None:
            raise ValueError(f"The task {self.name!r} has zone or skip_unfinished, but no cron.")


def signature_of(function: Callable[..., Any]) -> inspect.Signature:
    """It evaluates no annotation, because one may name a class that is defined later, or only for a type checker."""
    return inspect.signature(function, follow_wrapped=False, annotation_format=Format.STRING)


def arguments_of(job: Job[Any]) -> tuple[list[Any], dict[str, Any]]:
    data = {} if job.data is None else job.data
    if isinstance(data, dict) and data.keys() <= {"args", "kwargs", "options"}:
        args, kwargs = data.get("args", []), data.get("kwargs", {})
        if isinstance(args, list) and isinstance(kwargs, dict):
            return args, kwargs
    raise Reject('The data of a task must have the form {"args": [...], "kwargs": {...}}.')
