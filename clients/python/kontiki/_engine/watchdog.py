"""Aborts handlers, and finds those that do not end."""
import math
from collections.abc import Iterable
from dataclasses import dataclass

from .._errors import Aborted, CallAborted, GraceEnded, HandlerStuck, HandlerTimeout, LockLost
from .._job import abort
from .handlers import Handlers
from .lease import Lease
from .reporter import Reporter
from .runner import Runner
from .stop import Stop
from .verdict import GIVE_BACK, Verdict

LOST_NOTICE_SECONDS = 10
LOST_TIMEOUT_SECONDS = 300
REMINDER_SECONDS = 60


@dataclass
class Watchdog:
    handlers: Handlers
    runner: Runner
    reporter: Reporter
    stop: Stop

    def tick(self, running: Iterable[Lease], now: float) -> None:
        for lease in running:
            due_at = min(lease.times_out_at, lease.lost_at + LOST_TIMEOUT_SECONDS, self.stop.grace_ends_at)
            if now >= lease.overdue_at:
                lease.is_stuck = True
            elif lease.overdue_at == math.inf and now >= due_at:
                lease.overdue_at = now + self.runner.abort_seconds
                self._abort_late(lease, now)
            if lease.is_stuck or now >= lease.lost_at + LOST_NOTICE_SECONDS:
                self._remind(lease, now)

    def on_lost(self, lease: Lease, reason: LockLost, now: float) -> None:
        """A sound handler may ignore this abort. So it is reported soon, but gets minutes before it is stuck."""
        self.abort(lease, reason)
        if lease.has_begun:
            lease.lost_at = now

    def abort(self, lease: Lease, reason: Aborted, verdict: Verdict = GIVE_BACK) -> None:
        """Only the first abort counts. The verdict frees the job's key, so it waits for the handler's end."""
        if lease.abort_verdict is None and not lease.is_decided:
            lease.abort_verdict = verdict
            abort(lease.job, reason)
            self.runner.interrupt(lease)
            self.reporter.report(reason, lease, verdict)

    def _remind(self, lease: Lease, now: float) -> None:
        if now >= lease.reported_stuck_at + REMINDER_SECONDS and not self.stop.has_begun:
            lease.reported_stuck_at = now
            message = "The handler still runs after its abort, and keeps its slot. Let it watch job.aborted."
            self.reporter.report(HandlerStuck(message), lease)

    def _abort_late(self, lease: Lease, now: float) -> None:
        if now < lease.times_out_at:
            message = "The handler has not ended within the grace of the stop. The job is given back."
            self.abort(lease, GraceEnded(message))
        elif lease.has_begun:
            verdict = self.handlers.of(lease.job).failure(lease.job, "timeout")
            self.abort(lease, HandlerTimeout("The handler has exceeded its timeout."), verdict)
        else:
            self.abort(lease, CallAborted("The handler could not start within its timeout. The job is given back."))
