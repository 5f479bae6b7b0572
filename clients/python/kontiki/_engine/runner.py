"""The places where handlers run: `Threads` here, and `Children`."""
import asyncio
from functools import partial
from typing import NamedTuple, Protocol

from .._errors import KontikiError
from .caller import Caller
from .coroutines import Coroutines
from .handlers import Handler, Handlers
from .journal import Journal
from .lease import Lease
from .stop import Stop
from .verdict import Verdict

ABORT_SECONDS = 2.0  # for an aborted handler to end


class Outcome(NamedTuple):
    verdict: Verdict
    error: BaseException | None = None  # unless it is reported already
    fatal: KontikiError | None = None  # ends the worker


class Runner(Protocol):
    abort_seconds: float  # a handler that outlasts its timeout by this is stuck

    def open(self) -> None:
        """Blocks until jobs can run."""

    def run(self, handler: Handler, lease: Lease) -> Outcome:
        """Blocks the thread of a slot until the handler has ended."""

    def interrupt(self, lease: Lease) -> None:
        """The job has been aborted."""

    def close(self) -> None:
        """Ends all that can be ended."""


class Threads:
    abort_seconds = ABORT_SECONDS

    def __init__(self, handlers: Handlers, journal: Journal, stop: Stop,
                 event_loop: asyncio.AbstractEventLoop | None) -> None:
        self._journal = journal
        self._stop = stop
        self._caller = Caller(handlers, Coroutines(event_loop), lambda: stop.has_begun)

    def open(self) -> None:
        """Threads start when they are needed."""

    def run(self, handler: Handler, lease: Lease) -> Outcome:
        begin = partial(lease.begin, self._stop, handler.timeout)
        return Outcome(self._caller.call(lease.job, lease.keeps_result, begin,
                                         lambda error, verdict: self._journal.error(error, lease, verdict)))

    def interrupt(self, lease: Lease) -> None:
        self._caller.coroutines.cancel(lease.job)

    def close(self) -> None:
        self._caller.coroutines.close()
