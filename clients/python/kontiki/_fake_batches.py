"""The batches of a FakeClient. Members and followers are the entries of `Memory`."""
import re
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from ._errors import NOT_FOUND, KontikiError
from ._flow import REASON_OF_DEAD_FOLLOWER
from ._types import BatchInfo

Entry = dict[str, Any]


@dataclass(eq=False)
class Batch:
    """Each member is in one of the three tables, by the offset of its first add."""

    unfinished: dict[int, Entry] = field(default_factory=dict)
    accepted: dict[int, Entry] = field(default_factory=dict)
    failed: dict[int, Entry] = field(default_factory=dict)
    followers: list[Entry] = field(default_factory=list)

    @property
    def is_open(self) -> bool:
        return bool(self.unfinished) or any(one["state"] in ("waiting", "ready", "locked") for one in self.followers)


def is_step_of(flow: str, batch: str) -> bool:
    return batch.startswith(f"{flow}/") and re.fullmatch(r"[0-9]+", batch[len(flow) + 1:]) is not None


class FakeBatches:
    """It forgets a batch only when its flow begins anew. `release` gets each follower that may run."""

    def __init__(self, release: Callable[[Entry], None]) -> None:
        self._release = release
        self._batches: dict[tuple[str, str], Batch] = {}
        # These two have the offsets of entries as keys. A member also has the offset of its first add.
        self._joined: dict[int, tuple[Batch, int]] = {}
        self._followed: dict[int, Batch] = {}
        self._changed: deque[Batch] = deque()
        # The followers of these batches wait for an earlier step.
        self._held: list[Batch] = []

    def steps_of(self, queue: str, flow: str) -> list[str]:
        return [name for topic, name in self._batches if topic == queue and is_step_of(flow, name)]

    def is_empty(self, queue: str, name: str) -> bool:
        batch = self._batches.get((queue, name))
        return batch is None or not (batch.unfinished or batch.accepted or batch.failed)

    def is_unfinished(self, queue: str, flow: str) -> bool:
        return any(self._batches[queue, step].is_open for step in self.steps_of(queue, flow))

    def waiting_for(self, queue: str, name: str) -> set[str]:
        """Returns the batches with a member that waits for this one."""
        followers = self._batches.get((queue, name), Batch()).followers
        return {one["batch"] for one in followers if one["why"] == "batch" and one["batch"] is not None}

    def begin(self, queue: str, flow: str) -> None:
        """The flow must have ended."""
        for step in self.steps_of(queue, flow):
            del self._batches[queue, step]

    def repaired_by(self, member: Entry) -> Batch | None:
        """Returns the batch of a member that has returned, unless it has begun anew or will fail again."""
        batch = self._batches.get((member["topic"], member["batch"]))
        if batch is None or batch is not self._joined[member["offset"]][0]:
            return None
        seen, left = {batch}, [batch]
        while left:
            step = left.pop()
            if any(one["state"] == "dead" for one in step.failed.values()):
                return None
            earlier = {self._followed[one["offset"]] for one in step.unfinished.values()
                       if one["after"] and one["when"] == "accepted"} - seen
            seen |= earlier
            left += earlier
        return batch

    def may_return(self, dead: Entry) -> bool:
        """A follower needs its own batch, and not a later one of that name."""
        return dead["after"] is None or self._followed[dead["offset"]] is self._batches.get(
            (dead["topic"], dead["after"]))

    def join(self, entry: Entry, replaced: Entry | None = None) -> None:
        """A redriven job takes the place of its dead predecessor."""
        if entry["batch"] is not None:
            if replaced is None:
                batch, first_add = self._batches.setdefault((entry["topic"], entry["batch"]), Batch()), entry["offset"]
            else:
                batch, first_add = self._joined[replaced["offset"]]
            self._joined[entry["offset"]] = batch, first_add
            batch.failed.pop(first_add, None)
            batch.unfinished[first_add] = entry
        if entry["after"] is not None:
            entry.update(state="waiting", why="batch", when=entry["when"] or "accepted")
            batch = self._batches.setdefault((entry["topic"], entry["after"]), Batch())
            self._followed[entry["offset"]] = batch
            batch.followers.append(entry)
            self._changed.append(batch)

    def end(self, entry: Entry) -> None:
        """The entry has its final state."""
        if entry.get("batch") is not None:
            batch, first_add = self._joined[entry["offset"]]
            ended = batch.accepted if entry["outcome"] == "accepted" else batch.failed
            ended[first_add] = batch.unfinished.pop(first_add)
            self._changed.extend([batch, *self._held])
            self._held.clear()

    def decide(self) -> None:
        """Call it once a request or a try has made all its changes."""
        while self._changed:
            batch = self._changed.popleft()
            if not batch.unfinished:
                self._decide(batch)

    def counts(self, queue: str, name: str) -> BatchInfo:
        batch = self._find(queue, name)
        unfinished, accepted, failed = len(batch.unfinished), len(batch.accepted), len(batch.failed)
        return BatchInfo(name=name, total=unfinished + accepted + failed, unfinished=unfinished, accepted=accepted,
                         failed=failed)

    def results(self, queue: str, name: str) -> list[Entry]:
        return [{**entry, "is_unique": "unique_id" in entry}
                for _, entry in sorted(self._find(queue, name).accepted.items())]

    def _decide(self, batch: Batch) -> None:
        is_early = self._has_unfinished_earlier_step(batch)
        if is_early and batch not in self._held:
            self._held.append(batch)
        for follower in batch.followers:
            if follower["why"] != "batch" or (is_early and follower["when"] != "accepted"):
                continue
            follower["why"] = None
            if follower["when"] in ("ended", "failed" if batch.failed else "accepted"):
                self._release(follower)
                continue
            if batch.failed:
                follower.update(state="dead", last_error=REASON_OF_DEAD_FOLLOWER)
            else:
                follower.update(state="finished", outcome="cancelled")
            self.end(follower)

    def _has_unfinished_earlier_step(self, batch: Batch) -> bool:
        """A member may be cancelled while it still follows an earlier step."""
        seen, left = {batch}, [batch]
        while left:
            earlier = {self._followed[one["offset"]] for one in left.pop().failed.values() if one["after"]} - seen
            if any(step.unfinished for step in earlier):
                return True
            seen |= earlier
            left += earlier
        return False

    def _find(self, queue: str, name: str) -> Batch:
        if (queue, name) not in self._batches:
            raise KontikiError(f"The queue '{queue}' has no batch '{name}'.", 404, NOT_FOUND)
        return self._batches[queue, name]
