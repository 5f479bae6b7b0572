"""Decides what the next take asks for, and how long it waits."""
from collections.abc import Sized

from .journal import Journal
from .prefetch import Prefetch
from .routes import BATCH_MAX, TAKE_WAIT_MS, Ask, Reply
from .settler import Entry

BRIEF_WAIT_MS = 20  # leaves most of their time to the prefetched jobs of the answer
SINGLE_TAKE = Ask(1, 0, TAKE_WAIT_MS)


class Taker:
    """One request that takes jobs is under way at a time, so the jobs arrive in their order."""

    def __init__(self, leases: Sized, prefetch: Prefetch, journal: Journal, *, can_carry: bool) -> None:
        self.ask: Ask | None = None  # of the request that is under way
        self.can_carry = can_carry  # a take of a single queue can carry verdicts
        self._leases = leases
        self._prefetch = prefetch
        self._journal = journal
        self._has_backlog = False  # the last answer has filled the free slots
        self._has_news = False  # a job has ended since the last request

    @property
    def reserved(self) -> int:
        """The number of jobs that may arrive. Any thread may read it."""
        ask = self.ask
        return ask.slots + ask.prefetch if ask else 0

    @property
    def collects_verdicts(self) -> bool:
        """If so, new verdicts wait for the next take. Otherwise they go alone, since a caller may wait for them."""
        return self.can_carry and self.ask is not None and not self.ask.wait_ms

    def plan(self, concurrency: int, carried: list[Entry], now: float, *, is_slow: bool) -> Ask | None:
        """Asks for the free slots and the free room. Returns None if no take is due."""
        free = concurrency - len(self._leases) + len(carried)
        slots, prefetch = self._prefetch.demand(concurrency, free, [one.lease for one in carried], now, is_slow=is_slow)
        slots = min(slots, BATCH_MAX)
        prefetch = min(prefetch, BATCH_MAX - slots)
        if slots:
            return Ask(slots, prefetch, self._wait_ms(prefetch, carries=bool(carried), is_idle=free == concurrency))
        return Ask(0, prefetch) if prefetch and (carried or self._has_news) else None

    def on_ended(self) -> None:
        self._has_news = True

    def on_sent(self, ask: Ask) -> None:
        assert self.ask is None
        self.ask, self._has_news = ask, False

    def on_reply(self, reply: Reply) -> None:
        assert self.ask is not None
        self._prefetch.on_taken(reply, self.ask.slots)
        self._has_backlog = len(reply.taken) >= max(self.ask.slots, 1)
        self.ask = None

    def _wait_ms(self, prefetch: int, *, carries: bool, is_idle: bool) -> int:
        """If the worker is idle, no further verdict can be held up behind the request."""
        may_wait = is_idle or not self._has_backlog
        if prefetch:
            # A wait would also delay the answer to the verdicts, and with it the listeners.
            return BRIEF_WAIT_MS if may_wait and not (carries and self._journal.listeners["completed"]) else 0
        return TAKE_WAIT_MS if not carries and (may_wait or not self.can_carry) else 0
