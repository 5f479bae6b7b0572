"""Renews locks, which also sends progress and notices a cancellation."""
from collections import defaultdict
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from functools import partial

from .._errors import NO_QUEUE, KontikiError, is_final
from .lease import Lease
from .loop import Pool
from .reporter import Reporter
from .routes import Reply, Routes, batches

TIMEOUT_SECONDS_MAX = 15
PERIOD_SECONDS_MAX = 4  # a cancelled handler must be aborted within 5 s
PROGRESS_SECONDS = 0.5


@dataclass
class Renewer:
    """A lock is renewed until its verdict is answered, because the verdict may be stuck at a silent broker."""

    pool: Pool
    routes: Routes
    reporter: Reporter
    on_lost: Callable[[Lease, KontikiError], None]

    def tick(self, leases: Iterable[Lease], now: float) -> None:
        """Renews all locks of a queue once one is due. A failed renewal is due at the next tick."""
        groups = defaultdict(list)
        for lease in leases:
            if not (lease.is_renewing or lease.is_lost or lease.is_settled):
                groups[lease.job.queue, lease.lock_ms].append(lease)
        for (_, lock_ms), group in groups.items():
            lock = lock_ms / 1000
            if any(now >= lease.renewed_at + min(lock / 3, _period_of(lease)) for lease in group):
                for batch in batches(group, lambda lease: lease.job._progress.text):
                    self._renew(batch, now, min(lock / 6, TIMEOUT_SECONDS_MAX))

    def _renew(self, leases: list[Lease], now: float, timeout: float) -> None:
        for lease in leases:
            lease.is_renewing = True
            lease.sent_progress = lease.job._progress.text
        self.pool.spawn(partial(self.routes.extend, leases, timeout), partial(self._on_reply, leases, now))

    def _on_reply(self, leases: list[Lease], sent_at: float, reply: Reply) -> None:
        if reply.note is not None:
            self.reporter.report(reply.note)
        for lease in leases:
            lease.is_renewing = False
            error = reply.refused.get(lease.receipt)
            has_ended = lease.lock_used(sent_at) >= 1
            if error is None:
                lease.renewed_at = sent_at
            elif is_final(error) and (error.status == 409 or error.code == NO_QUEUE or has_ended):
                lease.is_lost = True
                self.on_lost(lease, error)
            else:
                lease.sent_progress = None
                self.reporter.report_repeated(error)


def _period_of(lease: Lease) -> float:
    has_news = lease.job._progress.text != lease.sent_progress and not lease.is_decided
    return PROGRESS_SECONDS if has_news else PERIOD_SECONDS_MAX
