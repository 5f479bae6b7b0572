"""One of Django's tasks as the child of another."""
from collections.abc import Coroutine
from typing import Any, ParamSpec, TypeVar, overload

from django.tasks import Task

from .._errors import KontikiError
from .._job import Job, current_job
from ._flows import job

Arguments = ParamSpec("Arguments")
Result = TypeVar("Result")


@overload
def call(step: str, task: "Task[Arguments, Coroutine[Any, Any, Result]]", /,
         *args: Arguments.args, **kwargs: Arguments.kwargs) -> Result:
    ...


@overload
def call(step: str, task: "Task[Arguments, Result]", /,
         *args: Arguments.args, **kwargs: Arguments.kwargs) -> Result:
    ...


def call(step: str, task: Any, /, *args: Any, **kwargs: Any) -> Any:
    """Like `Job.call`: runs the task as a child of the running one, and returns its value."""
    return _parent().call_many(step, [job(task, *args, **kwargs)])[0]


@overload
async def call_async(step: str, task: "Task[Arguments, Coroutine[Any, Any, Result]]", /,
                     *args: Arguments.args, **kwargs: Arguments.kwargs) -> Result:
    ...


@overload
async def call_async(step: str, task: "Task[Arguments, Result]", /,
                     *args: Arguments.args, **kwargs: Arguments.kwargs) -> Result:
    ...


async def call_async(step: str, task: Any, /, *args: Any, **kwargs: Any) -> Any:
    """Like `call`, without blocking the event loop."""
    return (await _parent().call_many_async(step, [job(task, *args, **kwargs)]))[0]


def _parent() -> Job[Any]:
    if (parent := current_job()) is None:
        raise KontikiError("Only a task in `manage.py kontiki_worker` can call another. Elsewhere, use enqueue().")
    return parent
