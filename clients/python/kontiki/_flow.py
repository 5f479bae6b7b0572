"""Turns the steps of a flow into the members and followers of batches."""
import os
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any, NamedTuple

from . import _checks
from ._flow_marks import AFTER_EMPTY_STEP, BEGINS_FLOW, IS_ON_FAILURE
from ._new_job import Added, NewJob, checked_job

REASON_OF_DEAD_FOLLOWER = "a member of its batch has failed"

Step = NewJob | Iterable[NewJob]
# It gets the words that name a job's place in the flow, and the job as the caller has given it.
Convert = Callable[[str, Any], NewJob]


@dataclass(frozen=True)
class Flow:
    """A flow that the queue has on disk."""

    name: str
    batches: list[str]
    """The batch of each step that has jobs: `NAME/1`, `NAME/2` and so on."""
    jobs: list[Added]
    """The jobs of all steps, in their order."""
    on_failure: Added | None


class Plan(NamedTuple):
    """Each job comes after all that it waits for, so a queue that has only the first jobs starts none early."""

    name: str
    batches: list[str]
    jobs: list[NewJob]

    @property
    def member_count(self) -> int:
        return len(self.jobs) - bool(self.jobs and self.jobs[-1].get("when") == "failed")

    def flow(self, added: list[Added]) -> Flow:
        count = self.member_count
        return Flow(self.name, self.batches, added[:count], added[count] if added[count:] else None)


def plan_flow(steps: Iterable[object], on_failure: object, name: str | None, convert: Convert) -> Plan:
    if not _is_list(steps):
        raise TypeError(f"The steps of a flow must be a list, not {type(steps).__name__}.")
    plan = Plan(os.urandom(16).hex() if name is None else _checks.text("The name of a flow", name), [], [])
    batch_of_id: dict[str, str | None] = {}

    def link(where: str, given: object, batch: str | None, after: str | None, marks: dict[str, str]) -> NewJob:
        job = convert(where, given)
        if marks:
            job["headers"] = _checks.headers(job.get("headers") or {}) | marks
        for field in ("batch", "after", "when"):
            if job.get(field) is not None:
                raise ValueError(f"{where} has the option {field}, but a flow sets batch, after and when itself.")
        if after is not None and job.get("delay") is not None:
            raise ValueError(f"{where} follows another step, so it cannot have a delay. Let it raise Snooze.")
        if (id := job.get("unique_id")) is not None and batch_of_id.setdefault(id, batch) != batch:
            raise ValueError(f"{where} repeats the unique_id {id!r} of an earlier step.")
        job.update({"batch": batch, "after": after})
        return job

    last = None
    marks: dict[str, str] = {}
    for number, step in enumerate(steps, 1):
        if placed := list(_jobs_of(number, step)):
            batch = _checks.batch_name("The name of a flow, with its step's number,",
                                       f"{plan.name}/{len(plan.batches) + 1}")
            for where, given in placed:
                begins = name is not None and not plan.jobs
                plan.jobs.append(link(where, given, batch, last, {BEGINS_FLOW: plan.name} if begins else marks))
            plan.batches.append(last := batch)
        marks = {} if placed or last is None else {AFTER_EMPTY_STEP: "true"}
    if on_failure is not None:
        job = link("on_failure", on_failure, None, last or plan.name, {IS_ON_FAILURE: "true"})
        if last is not None:
            plan.jobs.append({**job, "when": "failed"})
    return plan


def job_of_flow(where: str, given: object) -> NewJob:
    """A `Convert` for the dictionaries of `add_many`."""
    job = checked_job(where, given)
    if job.get("token") is not None:
        raise ValueError(f"{where} has a token. If the queue dropped it for that, the next step would start early. "
                         "Give the flow a name instead, so that the queue refuses a repeat while it runs.")
    return job


def _jobs_of(number: int, step: Any) -> Iterator[tuple[str, object]]:
    if _is_list(step):
        yield from ((f"Job {place} of step {number}", job) for place, job in enumerate(step, 1))
    else:
        yield f"Step {number}", step


def _is_list(value: object) -> bool:
    return isinstance(value, Iterable) and not isinstance(value, (str, bytes, Mapping))
