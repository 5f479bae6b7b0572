"""Calls a handler, and turns its end into a verdict. Threads and child processes both use it."""
import asyncio
import inspect
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Any, cast

from .._job import Job, Reject, Retry, Snooze
from .coroutines import Coroutines
from .handlers import Handler
from .reasons import reason_of
from .verdict import ACCEPT, GIVE_BACK, Verdict, failure, snooze


class NotBegun(Exception):
    pass


@dataclass
class Caller:
    coroutines: Coroutines
    is_stopping: Callable[[], bool]

    def call(self, handler: Handler, job: Job[Any], begin: Callable[[], bool],
             on_failure: Callable[[BaseException, Verdict], None]) -> Verdict:
        """Blocks until the handler ends. If `begin` returns False, the handler is not called."""
        def start() -> Any:
            if not begin():
                raise NotBegun
            return handler.function(job)

        try:
            if inspect.iscoroutinefunction(handler.function):
                self.coroutines.run(job, start)
            elif (result := start()) is not None and inspect.isawaitable(result):
                self.coroutines.run(job, lambda: cast(Awaitable[object], result))
        except NotBegun:
            return GIVE_BACK
        except Snooze as snoozed:
            return snooze(snoozed.wait)
        except BaseException as error:
            if job.aborted.is_set():
                return GIVE_BACK  # the abort was reported, and has chosen the real verdict
            if isinstance(error, asyncio.CancelledError) and self.is_stopping():
                return GIVE_BACK  # asyncio.run cancels all tasks at its end
            verdict = failure(reason_of(error), is_last=isinstance(error, Reject) or handler.is_last_try(job),
                              wait=error.wait if isinstance(error, Retry) else None)
            on_failure(error, verdict)
            return verdict
        return ACCEPT
