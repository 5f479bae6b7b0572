"""A worker's hold on a job."""
import math
from dataclasses import dataclass
from typing import Any

from .._job import Job
from .._time import clock
from .stop import Stop
from .verdict import Verdict


@dataclass(eq=False, slots=True)
class Lease:
    """Lasts until the handler has ended and the broker has answered the verdict."""

    job: Job[Any]
    message: dict[str, Any]  # of the take
    lock_ms: int
    renewed_at: float
    keeps_result: bool = False
    sent_progress: str | None = None
    is_renewing: bool = False
    is_lost: bool = False
    is_prefetched: bool = False
    start_by: float = math.inf  # for a job of the automatic prefetch

    is_last_try: bool = False  # of the queue
    more_tries: int | None = None  # those of its handler, if they outlast the queue's
    is_suspect: bool = False  # see Suspects

    is_running: bool = False  # a runner has it
    started_at: float = math.inf  # when the runner got it
    has_begun: bool = False  # the runner has called the handler
    times_out_at: float = math.inf
    abort_verdict: Verdict | None = None  # replaces the handler's verdict
    lost_at: float = math.inf  # when the handler was aborted for a lost lock
    overdue_at: float = math.inf  # from then on, a handler that still runs is stuck
    reported_stuck_at: float = -math.inf
    is_stuck: bool = False

    is_decided: bool = False  # the Settler has got the one verdict of this lease
    is_settled: bool = False

    @property
    def receipt(self) -> str:
        return str(self.message["receipt"])

    @property
    def has_no_retry(self) -> bool:
        return self.is_last_try and self.more_tries is None

    def lock_used(self, now: float) -> float:
        """From 1 on, the lock may have ended."""
        return (now - self.renewed_at) * 1000 / max(self.lock_ms, 1)

    def begin(self, stop: Stop, timeout: float) -> bool:
        """The handler's thread calls this right before the handler. False means that the job must not start."""
        now = clock()
        if not stop.has_begun and self.abort_verdict is None and self.lock_used(now) < 1 and now < self.start_by:
            self.times_out_at = now + timeout
            self.has_begun = True
        return self.has_begun
