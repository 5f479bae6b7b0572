"""Passes the loop's reports to the Journal, which may be slow, and so must not run on the loop."""
import math
import threading
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial

from .._errors import KontikiError
from .._time import clock
from .journal import Journal
from .lease import Lease
from .loop import Pool
from .verdict import Verdict

REPEAT_SECONDS = 5
PAUSE_WAIT_SECONDS = 1
WAITING_MAX = 10_000  # then the oldest report is dropped


class Reporter:
    """Only `paused` is for other threads than the loop's."""

    def __init__(self, pool: Pool, journal: Journal) -> None:
        self.is_busy = False
        self.journal = journal
        self._pool = pool
        self._waiting: deque[Callable[[], None]] = deque(maxlen=WAITING_MAX)
        self._writing = threading.Lock()
        self._quiet_until = -math.inf
        self._short_of_tries: set[str] = set()

    def write(self, entry: Callable[[], None]) -> None:
        self._waiting.append(entry)
        if not self.is_busy:
            self._pass_on()

    def report(self, error: BaseException, lease: Lease | None = None, verdict: Verdict | None = None) -> None:
        self.write(partial(self.journal.error, error, lease, verdict))

    def completed(self, lease: Lease) -> None:
        if self.journal.listeners["completed"]:
            self.write(partial(self.journal.tell, "completed", lease.job))

    def lacks_tries(self, lease: Lease) -> None:
        """It warns once for each queue."""
        if lease.job.queue not in self._short_of_tries:
            self._short_of_tries.add(lease.job.queue)
            self.write(partial(self.journal.lacks_tries, lease))

    def report_repeated(self, error: KontikiError) -> None:
        """For a request that will be repeated. An outage gives one report in REPEAT_SECONDS."""
        if clock() >= self._quiet_until:
            self._quiet_until = clock() + REPEAT_SECONDS
            self.report(error)

    @contextmanager
    def paused(self) -> Iterator[None]:
        """A fork during a report would leave the log's file locked in the child for ever."""
        is_paused = self._writing.acquire(timeout=PAUSE_WAIT_SECONDS)
        try:
            yield
        finally:
            if is_paused:
                self._writing.release()

    def _pass_on(self) -> None:
        self.is_busy = bool(self._waiting)
        if self.is_busy:
            self._pool.spawn(partial(self._write_now, self._waiting.popleft()), lambda _: self._pass_on())

    def _write_now(self, entry: Callable[[], None]) -> None:
        with self._writing:
            entry()
