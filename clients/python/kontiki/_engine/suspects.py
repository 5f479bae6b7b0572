"""Keeps a crash from costing other jobs their last tries.

A suspect is a job in its last try whose previous try has ended without a verdict. It has crashed its worker, or it ran
beside the job that did. So it runs alone.
"""
from collections import deque
from dataclasses import dataclass, field
from functools import partial
from typing import Literal

from .lease import Lease
from .loop import Pool
from .reporter import Reporter
from .routes import Routes

ASKING_SECONDS = 2
SINGLE_TAKES = 3  # a queue hands out old and fresh jobs in turns
REMEMBERED_MAX = 1000  # then the oldest is forgotten


@dataclass
class Suspects:
    pool: Pool
    routes: Routes
    reporter: Reporter
    _asking: set[Lease] = field(default_factory=set)
    _single_takes: int = 0
    _chosen: Lease | None = None  # runs alone, or waits for that
    _given_back: deque[tuple[str, int, int]] = field(default_factory=lambda: deque(maxlen=REMEMBERED_MAX))

    @property
    def limits_takes(self) -> bool:
        """If so, the worker takes one job, and only while it has none."""
        return bool(self._asking or self._single_takes)

    def on_take(self) -> None:
        self._single_takes = max(self._single_takes - 1, 0)

    def on_empty_take(self) -> None:
        self._single_takes = 0

    def judge(self, lease: Lease, *, is_alone: bool) -> Literal["start", "wait", "give back"]:
        """For a last try that is not the first."""
        if lease.is_suspect is None:
            if lease not in self._asking:
                self._asking.add(lease)
                self.pool.spawn(partial(self.routes.last_error, lease, ASKING_SECONDS), partial(self._on_told, lease))
            return "wait"
        if not lease.is_suspect:
            return "start"
        # A crash would also cost a waiting job its try. But a job that is given back goes behind the backlog, and
        # might never find the worker idle. So it waits when it comes for the second time.
        place = lease.job.queue, lease.job.partition, lease.job.offset
        is_vacant = self._chosen is None or self._chosen is lease or self._chosen.is_decided or self._chosen.is_stuck
        if is_alone or (is_vacant and place in self._given_back):
            self._chosen = lease
            return "start" if is_alone else "wait"
        self._given_back.append(place)
        return "give back"

    def _on_told(self, lease: Lease, last_error: str | None) -> None:
        self._asking.remove(lease)
        lease.is_suspect = last_error is None or last_error.endswith("without a verdict")
        if lease.is_suspect:
            self._single_takes = SINGLE_TAKES
            self.reporter.write(partial(self.reporter.journal.suspect, lease))
