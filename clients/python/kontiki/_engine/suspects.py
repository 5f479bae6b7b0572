"""Keeps a crash from costing other jobs their last tries.

A suspect is a job in its last try whose previous try has ended without a verdict. It has crashed its worker, or it ran
beside the job that did. So it runs alone. For that the process drains: it lets its other jobs end, for a limited time.
The suspect is alone only at its start, because it may be long, or may wait for another job.
"""
from dataclasses import dataclass, field
from typing import Literal

from .._time import between
from .._types import Place
from .._waiting import is_awaited
from .lease import Lease
from .verdict import KEEP_PLACE, Verdict, snooze

SINGLE_TAKES = 3  # a queue hands out old and fresh jobs in turns
REMEMBERED_MAX = 1000  # then the oldest is forgotten
BUSY_REASON = "The job must run alone after a crash, and this worker is busy."
DRAIN_SECONDS_FIRST = 5
DRAIN_SECONDS_MAX = 60
DRAIN_GROWTH = 0.25  # for each second that the suspect has waited


@dataclass
class Suspects:
    _single_takes: int = 0
    _chosen: Lease | None = None  # runs alone
    _first_seen_at: dict[tuple[str, int, int], float] = field(default_factory=dict)  # of those that were given back
    _drain_began_at: float = 0
    _drain_seconds: float = 0

    @property
    def is_draining(self) -> bool:
        """If so, the worker takes one job, and only while the process has none. The other workers take no job."""
        return self._single_takes > 0

    def on_take(self, now: float) -> None:
        """A single take may bring a fresh job before the suspect, so each gets the whole time of a drain."""
        self._drain_began_at = now
        self._single_takes = max(self._single_takes - 1, 0)

    def on_empty_take(self) -> None:
        self._single_takes = 0

    def tick(self, busy_since: float, now: float) -> None:
        """Ends a drain that takes too long. `busy_since` is the start of the oldest running job."""
        if self._chosen is not None and self._chosen.is_running and not self._chosen.is_stuck:
            self._drain_began_at = now
            if now >= self._chosen.started_at + DRAIN_SECONDS_FIRST:
                self._single_takes = 0
        elif now >= min(self._drain_began_at, busy_since) + self._drain_seconds:
            self._single_takes = 0

    def judge(self, lease: Lease, busy_since: float, now: float, *, is_alone: bool,
              has_rival: bool = False) -> Literal["start"] | Verdict:
        """A rival is another suspect that runs in this process."""
        if is_alone:
            self._chosen = lease
            self._drain(DRAIN_SECONDS_FIRST, now)
            return "start"
        seconds = min(DRAIN_SECONDS_FIRST + DRAIN_GROWTH * self._waited(lease, now), DRAIN_SECONDS_MAX)
        if has_rival or now >= busy_since + seconds:
            # A running job may be waiting for this one, and then no drain can succeed.
            if is_awaited(lease.job.queue, Place(lease.job.partition, lease.job.offset)):
                return "start"
            return snooze((DRAIN_SECONDS_FIRST if has_rival else seconds) * between(1, 2), BUSY_REASON)
        if self._chosen is None or self._chosen.is_decided or self._chosen.is_stuck:
            self._drain(seconds, now)
        # A crash would also cost a waiting job its try.
        return KEEP_PLACE

    def _drain(self, seconds: float, now: float) -> None:
        self._single_takes = SINGLE_TAKES
        self._drain_began_at, self._drain_seconds = now, seconds

    def _waited(self, lease: Lease, now: float) -> float:
        """Returns the time since the suspect first came."""
        place = lease.job.queue, lease.job.partition, lease.job.offset
        if place in self._first_seen_at:
            return now - self._first_seen_at[place]
        self._first_seen_at[place] = now
        if len(self._first_seen_at) > REMEMBERED_MAX:
            del self._first_seen_at[next(iter(self._first_seen_at))]
        return 0
