"""Leaves the jobs without a handler to other workers: those of another service, or the new ones of a deploy."""
import math
import time
from dataclasses import dataclass, field

from .._errors import UnknownName
from .._time import between
from .lease import Lease
from .reporter import Reporter
from .verdict import Verdict, failure, snooze

NAMES_MAX = 1000  # that are reported in one period
REPORT_SECONDS = 900
SNOOZE_SECONDS_MIN = 1
SNOOZE_SECONDS_MAX = 30
AGE_PER_SNOOZE = 20


@dataclass
class UnknownNames:
    """A worker cannot know the handlers of the others, so it fails no job for its name. It reports the name instead."""

    reporter: Reporter
    _reported: set[int] = field(default_factory=set)  # by hash, because a name may be long
    _period_ends: float = -math.inf

    def verdict_for(self, lease: Lease, now: float) -> Verdict:
        name = lease.job.name
        if name is None:
            message = "This worker has no handler for jobs without a name."
            verdict = failure(message, is_last=False)
            self.reporter.report(UnknownName(message), lease, verdict)
            return verdict
        message = f"This worker has no handler for the name '{name}'."
        if now >= self._period_ends:
            self._reported, self._period_ends = set(), now + REPORT_SECONDS
        if hash(name) not in self._reported and len(self._reported) < NAMES_MAX:
            self._reported.add(hash(name))
            advice = "If a subscription does not want such events, give it a handler '*' that does nothing."
            self.reporter.report(UnknownName(f"{message} Such jobs wait for a worker that has one. {advice}"), lease)
        # A new job soon reaches the right worker, and an old one costs little.
        wait = (time.time() - lease.job.added_at.timestamp()) / AGE_PER_SNOOZE
        return snooze(min(max(wait, SNOOZE_SECONDS_MIN), SNOOZE_SECONDS_MAX) * between(0.5, 1), message)
