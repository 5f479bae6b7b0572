"""Calls a handler, and turns its end into a verdict. Threads and child processes both use it."""
import asyncio
from collections.abc import Callable
from contextvars import copy_context
from dataclasses import dataclass
from typing import Any

from .._encoder import Encoder, bounded_json
from .._errors import KontikiError, LockLost
from .._job import Job, Snooze, failed_steps_of, ungrouped
from .._steps.errors import NOT_HOLDER, STEPS_LOST
from .coroutines import Coroutines
from .handlers import Handler, Handlers
from .reasons import reason_of, summary_of
from .verdict import ACCEPT, DROP_RESULT, GIVE_BACK, KEEP_PLACE, RESULT_BYTES_MAX, Verdict, snooze, without_result


class NotBegun(Exception):
    pass


@dataclass
class Caller:
    handlers: Handlers
    coroutines: Coroutines
    is_stopping: Callable[[], bool]

    def call(self, job: Job[Any], keeps_result: bool, begin: Callable[[], bool],
             on_failure: Callable[[BaseException, Verdict], None]) -> Verdict:
        """Blocks until the handler ends. If `begin` returns False, the handler is not called."""
        # The next job of this thread must not see the context variables that this one sets.
        return copy_context().run(self._call, job, keeps_result, begin, on_failure)

    def _call(self, job: Job[Any], keeps_result: bool, begin: Callable[[], bool],
              on_failure: Callable[[BaseException, Verdict], None]) -> Verdict:
        handler = self.handlers.of(job)

        def start() -> Any:
            if not begin():
                raise NotBegun
            if handler.is_async:
                return self.handlers.call_async(handler, job)
            return self.handlers.call(handler, job, lambda awaitable: self.coroutines.run(job, lambda: awaitable))

        try:
            if job._hold.message.get("has_steps"):
                job._hold.steps_of(job)  # it may block, and no handler may start without its steps
            result = self.coroutines.run(job, start) if handler.is_async else start()
        except NotBegun:
            return GIVE_BACK
        except BaseException as error:
            return self._verdict_after(ungrouped(error), handler, job, on_failure)
        if not keeps_result:
            return ACCEPT if result is None else DROP_RESULT
        verdict = acceptance(result, self.handlers.encoder)
        if verdict.result_error is not None:
            on_failure(KontikiError(verdict.result_error), verdict)
        return verdict

    def _verdict_after(self, error: BaseException, handler: Handler, job: Job[Any],
                       on_failure: Callable[[BaseException, Verdict], None]) -> Verdict:
        if isinstance(error, Snooze):
            return snooze(error.wait, error.reason)._replace(failed_steps=failed_steps_of(job, error))
        if job.aborted.is_set():
            return GIVE_BACK  # the abort was reported, and has chosen the real verdict
        if (steps := job._hold.steps) is not None and steps.verdict is not None:
            return Verdict("wait", waits=steps.verdict) if steps.verdict else KEEP_PLACE
        if isinstance(error, LockLost) and error.code in (NOT_HOLDER, STEPS_LOST):
            on_failure(error, GIVE_BACK)
            return GIVE_BACK
        if isinstance(error, asyncio.CancelledError) and self.is_stopping():
            return GIVE_BACK  # asyncio.run cancels all tasks at its end
        verdict = handler.failure(job, reason_of(error), error)._replace(failed_steps=failed_steps_of(job, error))
        on_failure(error, verdict)
        return verdict


def acceptance(result: object, encoder: Encoder) -> Verdict:
    if result is None:
        return ACCEPT
    try:
        return Verdict("accept", result=bounded_json("A result", encoder.encode(result), RESULT_BYTES_MAX))
    except Exception as error:
        return without_result(summary_of(error))
