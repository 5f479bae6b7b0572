"""Aborts handlers, and finds those that do not end."""
import math
from collections.abc import Iterable
from dataclasses import dataclass

from .._errors import Aborted, GraceEnded, HandlerStuck, HandlerTimeout
from .._job import abort
from .handlers import Handlers
from .lease import Lease
from .reporter import Reporter
from .runner import Runner
from .stop import Stop
from .verdict import GIVE_BACK, Verdict

REMINDER_SECONDS = 60


@dataclass
class Watchdog:
    handlers: Handlers
    runner: Runner
    reporter: Reporter
    stop: Stop

    def tick(self, running: Iterable[Lease], now: float) -> None:
        for lease in running:
            if now >= lease.overdue_at:
                lease.is_stuck = True
                lease.overdue_at = now + REMINDER_SECONDS
                if not self.stop.has_begun:
                    message = "The handler runs on after its timeout. It keeps its slot and its job until it ends."
                    self.reporter.report(HandlerStuck(message), lease)
            elif lease.overdue_at == math.inf and now >= min(lease.times_out_at, self.stop.grace_ends_at):
                lease.overdue_at = now + self.runner.abort_seconds
                self._abort_late(lease, now)

    def abort(self, lease: Lease, reason: Aborted, verdict: Verdict = GIVE_BACK) -> None:
        """Only the first abort counts. The verdict frees the job's key, so it waits for the handler's end."""
        if lease.abort_verdict is None and not lease.is_decided:
            lease.abort_verdict = verdict
            abort(lease.job, reason)
            self.runner.interrupt(lease)
            self.reporter.report(reason, lease, verdict)

    def _abort_late(self, lease: Lease, now: float) -> None:
        if now < lease.times_out_at:
            message = "The handler has not ended within the grace of the stop. The job is given back."
            self.abort(lease, GraceEnded(message))
        elif lease.has_begun:
            verdict = self.handlers[lease.job.name].failure(lease.job, "timeout")
            self.abort(lease, HandlerTimeout("The handler has exceeded its timeout."), verdict)
        else:
            self.abort(lease, Aborted("The handler could not start within its timeout. The job is given back."))
