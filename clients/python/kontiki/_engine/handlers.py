"""Runs the application's functions, and turns their ends into verdicts."""
import asyncio
import inspect
import traceback
from collections.abc import Awaitable, Callable
from typing import Any, NamedTuple

from .._errors import KontikiError
from .._job import Job, Reject, Retry, Snooze
from .verdict import ACCEPT, GIVE_BACK, Verdict, failure, snooze

Report = Callable[[BaseException, Job[Any] | None], None]


class Handler(NamedTuple):
    function: Callable[[Job[Any]], object]
    tries: int | None
    timeout: float

    def is_last_try(self, job: Job[Any]) -> bool:
        return self.tries is not None and job.attempt >= self.tries


class Handlers:
    """The handlers of one worker, by name. `report` is its `on_error`, and never raises."""

    def __init__(self, report: Report) -> None:
        self.report = report
        self._by_name: dict[str | None, Handler] = {}

    def __len__(self) -> int:
        return len(self._by_name)

    def add(self, name: str, handler: Handler) -> None:
        if not isinstance(name, str) or not callable(handler.function):
            raise TypeError("handle() takes the name of the jobs, and then a function.")
        if inspect.isgeneratorfunction(handler.function) or inspect.isasyncgenfunction(handler.function):
            raise TypeError(f"The handler of {name!r} is a generator, so a call would not run it. Remove its yield.")
        if name in self._by_name:
            raise ValueError(f"The name {name!r} has a handler already.")
        self._by_name[name] = handler

    def find(self, job: Job[Any]) -> Handler:
        return self._by_name.get(job.name) or self._by_name.get("*") or Handler(_refuse, None, 60)

    def run(self, handler: Handler, job: Job[Any]) -> Verdict:
        """Blocks until the handler ends."""
        try:
            result = handler.function(job)
            if result is not None and inspect.isawaitable(result):
                asyncio.run(_awaited(result))
        except Reject as reject:
            return failure(reject.reason, is_last=True)
        except Retry as retry:
            return failure("The handler asked for a retry.", is_last=handler.is_last_try(job), wait=retry.wait)
        except Snooze as snoozed:
            return snooze(snoozed.wait)
        except BaseException as error:
            if job.aborted.is_set():
                return GIVE_BACK  # the abort was reported, and has chosen the real verdict
            self.report(error, job)
            return failure(_reason_of(error), is_last=handler.is_last_try(job))
        return ACCEPT


async def _awaited(result: Awaitable[object]) -> None:
    await result


def _refuse(job: Job[Any]) -> None:
    kind = "jobs without a name" if job.name is None else f"the name '{job.name}'"
    raise KontikiError(f"This worker has no handler for {kind}.")


def _reason_of(error: BaseException) -> str:
    trace = traceback.TracebackException.from_exception(error)  # it copes with a __str__ that raises
    message, kind = str(trace), type(error).__name__
    if message and isinstance(error, (KeyError, SystemExit)):  # their message is only a key or a code
        message += f" ({kind})"
    return f"{message or kind}\n{''.join(trace.format())}"
