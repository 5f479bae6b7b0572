"""The rules of a FakeClient's queues. It refuses the adds and the changes that a broker refuses."""
from collections.abc import Mapping, Sequence
from typing import Any

from ._errors import BAD_REQUEST, KontikiError, error_in
from ._limits import pop_limits

OWN_TRIES_MAX = 1000
IN_PLACE_MS_MAX = 900_000
DROPPED_RESULT = ("The queue has dropped the job's result, because its results_ms was 0. With a longer time, it keeps "
                  "those of later jobs.")
# Each feature has its name, its rule, and the value that its first use gives that rule.
FEATURES: dict[str, tuple[str, object]] = {
    "priorities": ("priorities", True), "unique ids": ("unique_until", "finished"), "batches": ("batches", True)}


class FakeRules:
    def __init__(self) -> None:
        self._chosen: dict[str, dict[str, Any]] = {}
        self._by_first_use: dict[str, dict[str, Any]] = {}

    def of(self, queue: str) -> dict[str, Any]:
        """Has only the rules that are set."""
        return self._by_first_use.get(queue, {}) | self._chosen.get(queue, {})

    def queues(self) -> set[str]:
        return set(self._chosen)

    def forget_first_uses(self) -> None:
        self._by_first_use.clear()

    def ensure(self, queue: str, wanted: Mapping[str, Any]) -> None:
        change = dict(wanted)
        if change.get("unique_ms"):
            change.setdefault("unique_until", None)
        rules = self.of(queue) | change
        if rules.get("unique_ms") and _has_until(rules):
            raise _refusal("unique_ms and unique_until exclude each other: set the first to 0, or the second to None.")
        if rules.get("priorities") and rules.get("ordered"):
            raise _refusal("priorities and ordered exclude each other: turn one off.")
        for feature in FEATURES:
            if _has(rules, feature) and rules.get("partitions", 1) > 1:
                raise _refusal(f"A queue with {feature} needs one partition.")
        self._chosen.setdefault(queue, {}).update(change)

    def check(self, queue: str, jobs: Sequence[Mapping[str, Any]]) -> None:
        rules = self.of(queue)
        for place, job in enumerate(jobs):
            objections = [_objection_to_tries(rules, job), _objection_to_delay(rules, job),
                          *(_objection_to(rules, one) for one in _features_of(job))]
            if objection := next(filter(None, objections), None):
                raise _refusal(f"Job {place} is refused, because {objection}.")

    def note_stored(self, queue: str, job: Mapping[str, Any]) -> None:
        for feature in _features_of(job):
            if not _has(self.of(queue), feature):
                self._by_first_use.setdefault(queue, {}).update([FEATURES[feature]])


def _refusal(message: str) -> KontikiError:
    return error_in({"error_code": BAD_REQUEST, "message": message})


def _features_of(job: Mapping[str, Any]) -> list[str]:
    asked = job.get("priority", "normal") != "normal", "unique_id" in job, "batch" in job or "after" in job
    return [feature for feature, is_asked in zip(FEATURES, asked, strict=True) if is_asked]


def _has_until(rules: Mapping[str, Any]) -> bool:
    return rules.get("unique_until") not in (None, "off")


def _has(rules: Mapping[str, Any], feature: str) -> bool:
    return bool(rules.get("unique_ms") or _has_until(rules) if feature == "unique ids" else rules.get(feature))


def _objection_to(rules: Mapping[str, Any], feature: str) -> str | None:
    if _has(rules, feature):
        return None
    rule, value = FEATURES[feature]
    if (partitions := rules.get("partitions", 1)) > 1:
        return f"{feature} need a queue of one partition, and this one has {partitions}: use another queue"
    if rules.get("ordered") and feature != "unique ids":
        return f"{feature} would break the order of keys in this ordered queue: use another queue"
    if rule in rules or (feature == "unique ids" and "unique_ms" in rules):
        spelled = f'"{value}"' if isinstance(value, str) else value
        return f"{feature} are turned off in this queue: call ensure({rule}={spelled})"
    return None


def _objection_to_delay(rules: Mapping[str, Any], job: Mapping[str, Any]) -> str | None:
    is_long = int(job.get("delay", "0").removesuffix("ms")) > IN_PLACE_MS_MAX
    if is_long and rules.get("ordered") and "key" in job and job.get("keeps_place", True):
        return ("the queue is ordered, and a job keeps its place through a delay of at most 15 minutes: shorten the "
                "delay, drop the key, or let later jobs of the key pass with keeps_place=False")
    return None


def _objection_to_tries(rules: Mapping[str, Any], job: Mapping[str, Any]) -> str | None:
    limits, usual = pop_limits(dict(job.get("headers", {}))), rules.get("tries", 5)
    tries = limits.tries or 0 if limits else 0
    if usual is None or tries <= usual:
        return None
    if usual == 1:
        return (f"the job asks for {tries} tries, but this queue runs each job only once: raise its tries with "
                "ensure(tries=...)")
    if tries > OWN_TRIES_MAX:
        return f"the job asks for {tries} tries: ask for {OWN_TRIES_MAX} at most, or call ensure(tries=None)"
    return None
