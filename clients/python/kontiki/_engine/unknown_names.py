"""Lets jobs without a handler wait for the new workers of a deploy."""
from dataclasses import dataclass, field

from .._errors import UnknownName
from .._time import between
from .lease import Lease
from .reporter import Reporter
from .verdict import Verdict, failure, snooze

NAMES_MAX = 1000  # the jobs of further names fail at once
SNOOZE_SECONDS_MIN = 1
SNOOZE_SECONDS_MAX = 30


@dataclass
class UnknownNames:
    """The wait counts from the first job of a name. A job's age would not do, since a backlog or a delay adds to it."""

    reporter: Reporter
    wait: float
    _seen_at: dict[int, float] = field(default_factory=dict)  # by hash, because a name may be long

    def verdict_for(self, lease: Lease, now: float) -> Verdict:
        name = lease.job.name
        kind = "jobs without a name" if name is None else f"the name '{name}'"
        message = f"This worker has no handler for {kind}."
        if name is not None and self.wait and hash(name) not in self._seen_at and len(self._seen_at) < NAMES_MAX:
            self._seen_at[hash(name)] = now
            advice = "If a subscription does not want such events, give it a handler '*' that does nothing."
            warning = f"{message} Such jobs wait {self.wait:g} s for another worker. {advice}"
            self.reporter.report(UnknownName(warning), lease)
        seen_at = self._seen_at.get(hash(name))
        if seen_at is not None and now < seen_at + self.wait:
            wait = min(max((now - seen_at) / 4, SNOOZE_SECONDS_MIN), SNOOZE_SECONDS_MAX)
            return snooze(wait * between(0.5, 1), message)
        verdict = failure(message, is_last=False)
        self.reporter.report(UnknownName(message), lease, verdict)
        return verdict
