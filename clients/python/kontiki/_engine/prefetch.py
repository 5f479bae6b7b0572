"""Holds jobs beyond the slots, so that many jobs share a request and its flush."""
import math
from collections import deque
from collections.abc import Callable

from .lease import Lease

WORK_SECONDS = 0.03  # the held jobs last about this long at the recent rate
HOLD_SECONDS_MAX = 0.2
JOBS_PER_SLOT_MAX = 16
PAUSE_SECONDS = 1  # after a last try
PAUSE_ROUNDS = 3


class Prefetch:
    """A parent holds a few quick jobs by itself, because no handler can crash it. It never holds a last try."""

    def __init__(self) -> None:
        self.room = 0  # for jobs beyond the slots
        self._held: deque[tuple[Lease, float]] = deque()  # each with its deadline
        self._ended = 0  # since the last tick
        self._ticked_at = self._paused_until = -math.inf

    @property
    def is_well_filled(self) -> bool:
        """If so, verdicts may collect until the next tick."""
        return 2 * len(self._held) > self.room > 0

    def on_start(self) -> None:
        """A slot has got a job."""

    def on_accepted(self) -> None:
        self._ended += 1

    def hold(self, lease: Lease, now: float) -> bool:
        """Returns False if the job must be given back."""
        if lease.is_last_try:
            self.room, self._paused_until = 0, now + PAUSE_SECONDS
        else:
            self._held.append((lease, now + HOLD_SECONDS_MAX))
        return not lease.is_last_try

    def pop_all(self) -> list[Lease]:
        return self.pop(len(self._held))

    def pop(self, count: int) -> list[Lease]:
        return [self._held.popleft()[0] for _ in range(min(count, len(self._held)))]

    def tick(self, slots: int, now: float) -> list[Lease]:
        """Returns the jobs that slow ones have held up. They must be given back."""
        per_slot = int(self._ended / (now - self._ticked_at) * WORK_SECONDS / slots)
        if now >= self._paused_until:  # it shrinks by halves, because one slow flush can leave a tick without jobs
            self.room = max(slots * min(per_slot, JOBS_PER_SLOT_MAX), self.room // 2)
        self._ended, self._ticked_at = 0, now
        return self.pop(sum(deadline <= now for _, deadline in self._held))


class ChosenPrefetch(Prefetch):
    """The worker's option `prefetch`: a fixed room, whose jobs wait without a deadline."""

    def __init__(self, size: int, slots: Callable[[], int]) -> None:
        super().__init__()
        self.room = self._size = size
        self._slots = slots
        self._paused_starts = 0

    def hold(self, lease: Lease, now: float) -> bool:
        """A last try goes back to the head of its queue. The room closes until takes for free slots have brought it."""
        if lease.is_last_try:
            self.room, self._paused_starts = 0, self._size + PAUSE_ROUNDS * self._slots()
        else:
            self._held.append((lease, math.inf))
        return not lease.is_last_try

    def on_start(self) -> None:
        self._paused_starts = max(self._paused_starts - 1, 0)
        if not self._paused_starts:
            self.room = self._size

    def tick(self, slots: int, now: float) -> list[Lease]:
        """Returns the jobs that were cancelled, or have lost their locks."""
        lost = [lease for lease, _ in self._held if lease.is_lost]
        if lost:
            self._held = deque(entry for entry in self._held if not entry[0].is_lost)
        return lost
