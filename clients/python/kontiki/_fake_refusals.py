"""The members and followers that a broker refuses, for a FakeClient. Jobs have the fields of an add."""
from collections import defaultdict
from collections.abc import Callable, Iterator

from ._fake_batches import Entry, FakeBatches, is_step_of
from ._flow_marks import BEGINS_FLOW


def mistakes_in(jobs: list[Entry], queue: str, batches: FakeBatches, twin_of: Callable[[Entry], Entry | None],
                is_ordered: bool) -> Iterator[tuple[int, str]]:
    """Gives the place and the mistake of each wrong job. `pack_jobs` has checked each job by itself."""
    firsts: dict[str, Entry] = {}
    originals = [twin_of(job) or firsts.setdefault(job["unique_id"], job) if "unique_id" in job else job
                 for job in jobs]
    for place, (job, original) in enumerate(zip(jobs, originals)):
        if "batch" in job and original.get("batch") != job["batch"]:
            yield place, "a job outside of this batch has the same unique id"
    yield from _mistakes_of_flows(jobs, originals, queue, batches)
    joined = {job.get("batch") for job in jobs}
    links = defaultdict[str, set[str]](set)
    for place, (job, original) in enumerate(zip(jobs, originals)):
        if (after := job.get("after")) is None or original is not job:
            continue
        if is_ordered and "key" in job and job.get("keeps_place", True):
            yield place, "in an ordered queue, a later job would overtake a job that has a key and follows a batch"
        if after not in joined and batches.is_empty(queue, after):
            if f"{after}/1" in joined or batches.steps_of(queue, after):
                yield place, "after names a flow, so the job would run at once: name the flow's last step"
            if not job.get("may_be_empty"):
                yield place, f"the batch '{after}' has no members in this queue: add them first, or give may_be_empty"
        if "batch" in job:
            if after in _waiting_for(job["batch"], links, queue, batches):
                yield place, f"the batch '{after}' waits for this job's batch, so both would wait for ever"
            links[after].add(job["batch"])


def _waiting_for(name: str, links: defaultdict[str, set[str]], queue: str, batches: FakeBatches) -> set[str]:
    found, left = set[str](), [name]
    while left:
        name = left.pop()
        further = (links[name] | batches.waiting_for(queue, name)) - found
        found |= further
        left += further
    return found


def _mistakes_of_flows(jobs: list[Entry], originals: list[Entry], queue: str,
                       batches: FakeBatches) -> Iterator[tuple[int, str]]:
    for place, first in enumerate(jobs):
        if (flow := first.get("headers", {}).get(BEGINS_FLOW)) is None:
            continue
        # Only a stored job has an offset.
        are_earlier = {"offset" in original for job, original in zip(jobs[place:], originals[place:])
                       if is_step_of(flow, job["after"] if job.get("when") == "failed" else job.get("batch", ""))}
        if False in are_earlier and batches.is_unfinished(queue, flow):
            yield place, (f"the flow '{flow}' has not ended yet: if this add repeats it, ignore the refusal; "
                          "a new run must wait for its end, or have another name")
        elif len(are_earlier) > 1:
            yield place, f"only some jobs of the flow '{flow}' repeat a unique id, so it would run in part"
