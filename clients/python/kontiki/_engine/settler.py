"""Brings verdicts to a broker."""
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from typing import NamedTuple

from .._errors import KontikiError, is_final
from .._steps.errors import NOT_HOLDER, is_refusal
from .._time import clock
from .._transport import SLOW_LINK_BYTES_PER_SECOND
from .lease import Lease
from .loop import Pool
from .reporter import Reporter
from .routes import Ask, Reply, Routes, batches
from .verdict import GIVE_BACK, Verdict, failure, without_result

REQUESTS_USUAL = 2
SLOW_SECONDS = 0.05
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
    """A verdict goes with the next take, or alone. While REQUESTS_USUAL go alone, further verdicts share a request.

    Each entry has one of the worker's leases, which bounds the lists and the requests.
    """

    pool: Pool
    routes: Routes
    reporter: Reporter
    on_settled: Callable[[list[Lease]], None]
    _new: list[Entry] = field(default_factory=list)
    _failed: list[Entry] = field(default_factory=list)
    _requests: int = 0
    is_slow: bool = False  # the last request with verdicts was slow, or must be repeated

    def add(self, lease: Lease, verdict: Verdict) -> None:
        """Only the first verdict of a lease counts."""
        if not lease.is_decided:
            lease.is_decided = True
            if verdict.kind == "release":
                verdict = verdict._replace(tries=lease.more_tries)
            if verdict.kind == "wait":
                self._send_alone([Entry(lease, verdict)])
            else:
                self._new.append(Entry(lease, verdict))

    def portable(self) -> list[Entry]:
        """Returns the oldest new verdicts that one take can carry. A stuck job's verdict frees no slot."""
        if not self._new or any(entry.lease.is_running for entry in self._new):
            return []
        return next(batches(self._new, Entry.text))

    def send_with_take(self, entries: list[Entry], ask: Ask, then: Callable[[Reply], None]) -> None:
        """The entries come from `portable`."""
        del self._new[:len(entries)]
        self._send(entries, partial(self.routes.settle_and_take, [(one.lease, one.verdict) for one in entries], ask),
                   then)

    def flush(self) -> None:
        if self._new and self._requests < REQUESTS_USUAL:
            entries, self._new = self._new, []
            self._send_alone(entries)

    def tick(self) -> None:
        """Repeats failed verdicts, and lets new ones pass the requests that hang."""
        failed, new, self._failed, self._new = self._failed, self._new, [], []
        self._send_alone(failed)
        self._send_alone(new)

    def _send_alone(self, entries: list[Entry]) -> None:
        groups = defaultdict(list)
        for entry in entries:
            lease, verdict = entry.lease, entry.verdict
            shared = lease.job.queue, verdict.kind, verdict.reason, verdict.wait
            groups[lease if entry.goes_alone or verdict.kind == "wait" else shared].append(entry)
        for group in groups.values():
            for batch in batches(group, Entry.text):
                size = sum(len(entry.verdict.result or "") for entry in batch)
                timeout = max(entry.timeout for entry in batch) + size / SLOW_LINK_BYTES_PER_SECOND
                self._requests += 1
                self._send(batch, partial(self.routes.settle, [(one.lease, one.verdict) for one in batch], timeout),
                           self._on_answered_alone)

    def _on_answered_alone(self, _: Reply) -> None:
        self._requests -= 1

    def _send(self, entries: list[Entry], request: Callable[[], Reply], then: Callable[[Reply], None]) -> None:
        self.pool.spawn(request, partial(self._read, entries, clock(), then))

    def _read(self, entries: list[Entry], sent_at: float, then: Callable[[Reply], None], reply: Reply) -> None:
        then(reply)
        settled = []
        for lease, verdict, timeout, _ in entries:
            error = reply.refused.get(lease.receipt)
            if error is not None and verdict.kind == "wait":
                if is_refusal(error):
                    self.reporter.report(error, lease, rejection := failure(str(error), is_last=True))
                    self._failed.append(Entry(lease, rejection))
                    continue
                if error.code == NOT_HOLDER:  # a cancelled job stays locked until its verdict
                    self._failed.append(Entry(lease, GIVE_BACK))
                    continue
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
        self.is_slow = bool(self._failed) or clock() > sent_at + SLOW_SECONDS
        self.on_settled(settled)

    def _without_result(self, lease: Lease, verdict: Verdict, refusal: KontikiError) -> Verdict | None:
        if verdict.result is None:
            return None
        verdict = without_result(str(refusal))
        self.reporter.report(KontikiError(str(verdict.result_error), refusal.status, refusal.code), lease)
        return verdict
