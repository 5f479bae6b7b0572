"""Holds jobs beyond the slots, so that many jobs share a request and its flush."""
import math
from collections import deque
from typing import override

from .handlers import Handlers
from .lease import Lease
from .routes import Reply

WORK_SECONDS = 0.02  # the held jobs last about this long at the recent rate
QUICK_SECONDS_MAX = 0.01
HOLD_SECONDS_MAX = 0.1  # a broker answers a pause, a purge or a cancellation only after this time
JOBS_PER_SLOT_MAX = 64
JOBS_MAX = 512
PAUSE_ROUNDS = 3


class Prefetch:
    """The jobs that wait for a slot, in their order. This class alone is `prefetch=0`, which holds no job."""

    def __init__(self) -> None:
        self._held: deque[Lease] = deque()

    @property
    def due_at(self) -> float:
        """The time by which the oldest job must start."""
        return self._held[0].start_by if self._held else math.inf

    def demand(self, slots: int, free: int, carried: list[Lease], now: float, *, is_slow: bool) -> tuple[int, int]:
        """Returns `max` and `prefetch` for a request that carries the verdicts of these leases.

        `free` is the number of slots less all other leases, so it is negative while jobs are held.
        `is_slow` says that the answers to verdicts take long.
        """
        return max(free, 0), 0

    def hold(self, lease: Lease, slots: int) -> bool:
        """Returns False if the job must be given back."""
        return False

    def is_late(self, lease: Lease, now: float) -> bool:
        return False

    def pop_oldest(self) -> Lease | None:
        return self._held.popleft() if self._held else None

    def pop_all(self) -> list[Lease]:
        held, self._held = self._held, deque()
        return list(held)

    def pop_late(self, now: float) -> list[Lease]:
        """Returns all jobs or none, because a later job must not pass one that is given back."""
        return self.pop_all() if self._held and self.is_late(self._held[0], now) else []

    def pop_lost(self) -> list[Lease]:
        """Returns the jobs that were cancelled, or have lost their locks."""
        lost = [lease for lease in self._held if lease.is_lost]
        if lost:
            self._held = deque(lease for lease in self._held if not lease.is_lost)
        return lost

    def on_taken(self, reply: Reply, count: int) -> None:
        """The first `count` jobs of the reply are for free slots."""

    def on_ended(self, lease: Lease, seconds: float, now: float) -> None:
        """A handler has run for so many seconds."""

    def on_given_back(self, lease: Lease, now: float) -> None:
        """The job has not started."""

    def on_settled(self, leases: list[Lease]) -> None:
        """A broker has answered their verdicts."""


class AutomaticPrefetch(Prefetch):
    """The default. The worker decides how many jobs it holds, and the queue's leader decides which."""

    def __init__(self, handlers: Handlers) -> None:
        super().__init__()
        self._handlers = handlers
        self._is_allowed = False  # by the rules of the queue of the last jobs
        self._quick_ends: deque[float] = deque(maxlen=JOBS_MAX)
        self._ended: set[Lease] = set()  # prefetched jobs that have run, until they are settled
        self._closers: set[Lease] = set()  # last tries and given-back jobs close the room until they are settled
        self._late_until = -math.inf
        # A thread sends the request later. Its jobs must count as older than each give-back since this time.
        self._asked_at = -math.inf

    @override
    def demand(self, slots: int, free: int, carried: list[Lease], now: float, *, is_slow: bool) -> tuple[int, int]:
        """The worker has at most twice the room beyond its slots: once for held jobs, and once for their verdicts."""
        self._asked_at = now
        room = 0 if is_slow else self._room(slots, now)
        free += min(len(self._ended) - sum(lease in self._ended for lease in carried), room)
        return max(free, 0), max(room + min(free, 0), 0)

    @override
    def hold(self, lease: Lease, slots: int) -> bool:
        """A job for a free slot finds none after a lowered concurrency. The leader has not allowed it to wait."""
        if lease.is_prefetched:
            self._held.append(lease)
        return lease.is_prefetched

    @override
    def is_late(self, lease: Lease, now: float) -> bool:
        return lease.start_by <= max(now, self._late_until)

    @override
    def on_taken(self, reply: Reply, count: int) -> None:
        if reply.taken:
            self._is_allowed = reply.allows_prefetch
        for lease in reply.taken:
            if lease.is_last_try:
                self._closers.add(lease)
        for lease in reply.taken[count:]:
            lease.is_prefetched = True
            lease.start_by = self._asked_at + HOLD_SECONDS_MAX

    @override
    def on_ended(self, lease: Lease, seconds: float, now: float) -> None:
        if seconds < QUICK_SECONDS_MAX:
            self._quick_ends.append(now)
        if lease.is_prefetched and not lease.is_settled:
            self._ended.add(lease)

    @override
    def on_given_back(self, lease: Lease, now: float) -> None:
        """The other held jobs are late too, and so are those of the request that is under way."""
        if lease.is_prefetched and not lease.is_settled:
            self._late_until = now + HOLD_SECONDS_MAX
            self._quick_ends.clear()
            self._closers.add(lease)

    @override
    def on_settled(self, leases: list[Lease]) -> None:
        self._ended.difference_update(leases)
        self._closers.difference_update(leases)

    def _room(self, slots: int, now: float) -> int:
        while self._quick_ends and self._quick_ends[0] < now - WORK_SECONDS:
            self._quick_ends.popleft()
        if not self._is_allowed or self._closers or self._handlers.has_few_tries:
            return 0
        return min(len(self._quick_ends), JOBS_PER_SLOT_MAX * slots)


class ChosenPrefetch(Prefetch):
    """A number as the option `prefetch`: a fixed room, whose jobs wait without a deadline."""

    def __init__(self, size: int) -> None:
        super().__init__()
        self._size = size
        self._paused_jobs = 0

    @override
    def demand(self, slots: int, free: int, carried: list[Lease], now: float, *, is_slow: bool) -> tuple[int, int]:
        return max(free + (0 if self._paused_jobs else self._size), 0), 0

    @override
    def hold(self, lease: Lease, slots: int) -> bool:
        """A last try goes back to the head of its queue. The room closes until takes for free slots have brought it."""
        if lease.is_last_try:
            self._paused_jobs = self._size + PAUSE_ROUNDS * slots
        else:
            lease.is_prefetched = True
            self._held.append(lease)
        return not lease.is_last_try

    @override
    def on_ended(self, lease: Lease, seconds: float, now: float) -> None:
        self._paused_jobs = max(self._paused_jobs - 1, 0)


def prefetch_of(option: int | None, handlers: Handlers) -> Prefetch:
    if option is None:
        return AutomaticPrefetch(handlers)
    return ChosenPrefetch(option) if option else Prefetch()
