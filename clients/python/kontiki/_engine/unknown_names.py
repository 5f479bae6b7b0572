"""Leaves the jobs without a handler to other workers: those of another service, or the new ones of a deploy."""
import math
import time
from dataclasses import dataclass, field

from .._errors import UnknownName
from .._time import between
from .lease import Lease
from .reporter import Reporter
from .verdict import Verdict, failure, snooze

NAMES_MAX = 1000  # that are reported in one period. With a limited wait, the jobs of further names fail at once
SUBSCRIPTION_WAIT_SECONDS = 900
REPORT_SECONDS = 900
SNOOZE_SECONDS_MIN = 1
SNOOZE_SECONDS_MAX = 30
AGE_PER_SNOOZE = 20


@dataclass
class UnknownNames:
    """A limited wait counts from the first job of a name, since a backlog or a delay adds to a job's age."""

    reporter: Reporter
    wait: float
    # Both have the hashes of names, because a name may be long.
    _seen_at: dict[int, float] = field(default_factory=dict)
    _reported: set[int] = field(default_factory=set)
    _period_ends: float = -math.inf

    def verdict_for(self, lease: Lease, now: float) -> Verdict:
        name = lease.job.name
        kind = "jobs without a name" if name is None else f"the name '{name}'"
        message = f"This worker has no handler for {kind}."
        if name is None or not self._may_wait(hash(name), now):
            verdict = failure(message, is_last=False)
            self.reporter.report(UnknownName(message), lease, verdict)
            return verdict
        if now >= self._period_ends:
            self._reported, self._period_ends = set(), now + REPORT_SECONDS
        if hash(name) not in self._reported and len(self._reported) < NAMES_MAX:
            self._reported.add(hash(name))
            time_limit = "" if self.wait == math.inf else f" {self.wait:g} s"
            advice = "If a subscription does not want such events, give it a handler '*' that does nothing."
            warning = f"{message} Such jobs wait{time_limit} for another worker. {advice}"
            self.reporter.report(UnknownName(warning), lease)
        # A new job soon reaches the right worker, and an old one costs little.
        wait = (time.time() - lease.job.added_at.timestamp()) / AGE_PER_SNOOZE
        return snooze(min(max(wait, SNOOZE_SECONDS_MIN), SNOOZE_SECONDS_MAX) * between(0.5, 1), message)

    def _may_wait(self, name: int, now: float) -> bool:
        if self.wait == math.inf:
            return True
        if len(self._seen_at) < NAMES_MAX:
            self._seen_at.setdefault(name, now)
        return now < self._seen_at.get(name, -math.inf) + self.wait


def default_wait(is_subscription: bool) -> float:
    """Several services may share a queue, and no worker knows the handlers of the others. A subscription has one."""
    return SUBSCRIPTION_WAIT_SECONDS if is_subscription else math.inf
