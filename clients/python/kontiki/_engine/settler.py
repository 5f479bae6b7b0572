"""Brings verdicts to a broker."""
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from typing import NamedTuple

from .._errors import KontikiError, is_final
from .._transport import SLOW_LINK_BYTES_PER_SECOND
from .lease import Lease
from .loop import Pool
from .reporter import Reporter
from .routes import Reply, Routes, batches
from .verdict import Verdict, without_result

REQUESTS_USUAL = 2
TIMEOUT_SECONDS_FIRST = 2.0
TIMEOUT_SECONDS_MAX = 16.0  # a broker needs 10 s to say which receipts have no leader


class Entry(NamedTuple):
    lease: Lease
    verdict: Verdict
    timeout: float = TIMEOUT_SECONDS_FIRST
    goes_alone: bool = False

    def text(self) -> str | None:
        return self.verdict.result or self.verdict.result_error or self.verdict.reason


@dataclass
class Settler:
    """Sends a verdict at once. While REQUESTS_USUAL are under way, verdicts collect and share the next request.

    Each entry holds one of the worker's slots, which bounds the lists and the requests.
    """

    pool: Pool
    routes: Routes
    reporter: Reporter
    on_reply: Callable[[list[Lease], list[Lease]], None]  # gets the settled leases, and the new ones
    _new: list[Entry] = field(default_factory=list)
    _failed: list[Entry] = field(default_factory=list)
    _requests: int = 0

    def add(self, lease: Lease, verdict: Verdict) -> None:
        """Only the first verdict of a lease counts."""
        if not lease.is_decided:
            lease.is_decided = True
            self._new.append(Entry(lease, verdict))

    def flush(self, *, may_take: bool) -> None:
        """With `may_take`, the request also refills the slots of its verdicts."""
        if self._new and self._requests < REQUESTS_USUAL:
            self._send_new(may_take)

    def tick(self, *, may_take: bool) -> None:
        """Repeats failed verdicts, and lets new ones pass the requests that hang."""
        failed, self._failed = self._failed, []
        self._send_alone(failed)
        self._send_new(may_take)

    def _send_new(self, may_take: bool) -> None:
        entries, self._new = self._new, []
        if may_take and len(self.routes.names) == 1 and not any(entry.lease.is_running for entry in entries):
            for batch in batches(entries, Entry.text):
                self._send(batch, partial(self.routes.settle_and_take, [(one.lease, one.verdict) for one in batch]))
        else:
            self._send_alone(entries)

    def _send_alone(self, entries: list[Entry]) -> None:
        groups = defaultdict(list)
        for entry in entries:
            lease, verdict = entry.lease, entry.verdict
            shared = lease.job.queue, verdict.kind, verdict.reason, verdict.wait
            groups[lease if entry.goes_alone else shared].append(entry)
        for group in groups.values():
            for batch in batches(group, Entry.text):
                size = sum(len(entry.verdict.result or "") for entry in batch)
                timeout = max(entry.timeout for entry in batch) + size / SLOW_LINK_BYTES_PER_SECOND
                self._send(batch, partial(self.routes.settle, [(one.lease, one.verdict) for one in batch], timeout))

    def _send(self, entries: list[Entry], request: Callable[[], Reply]) -> None:
        self._requests += 1
        self.pool.spawn(request, partial(self._read, entries))

    def _read(self, entries: list[Entry], reply: Reply) -> None:
        self._requests -= 1
        settled = []
        for lease, verdict, timeout, _ in entries:
            error = reply.refused.get(lease.receipt)
            if error is not None and error.status in (400, 413):  # such as by a proxy's bound
                if simpler := verdict if len(entries) > 1 else self._without_result(lease, verdict, error):
                    self._failed.append(Entry(lease, simpler, goes_alone=True))
                    continue
            if error is not None and not is_final(error):
                self.reporter.report_repeated(error)
                self._failed.append(Entry(lease, verdict, min(2 * timeout, TIMEOUT_SECONDS_MAX)))
                continue
            if error is not None and lease.abort_verdict is None:
                self.reporter.report(error, lease)
            if verdict.kind == "accept" and error is None and lease.receipt not in reply.cancelled:
                self.reporter.completed(lease)
            settled.append(lease)
        self.on_reply(settled, reply.taken)

    def _without_result(self, lease: Lease, verdict: Verdict, refusal: KontikiError) -> Verdict | None:
        if verdict.result is None:
            return None
        verdict = without_result(str(refusal))
        self.reporter.report(KontikiError(str(verdict.result_error), refusal.status, refusal.code), lease)
        return verdict
