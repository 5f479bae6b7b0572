"""The batches of a FakeClient. Members and followers are the entries of `Memory`."""
from collections import deque
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Any

from ._errors import NOT_FOUND, KontikiError
from ._flow import REASON_OF_DEAD_FOLLOWER
from ._types import BatchInfo

Entry = dict[str, Any]


@dataclass
class Batch:
    """Each member is in one of the three tables, by its offset."""

    unfinished: dict[int, Entry] = field(default_factory=dict)
    accepted: dict[int, Entry] = field(default_factory=dict)
    failed: dict[int, Entry] = field(default_factory=dict)
    followers: list[Entry] = field(default_factory=list)


class FakeBatches:
    """It forgets no batch. `release` gets each follower that may run."""

    def __init__(self, release: Callable[[Entry], None]) -> None:
        self._release = release
        self._batches: dict[tuple[str, str], Batch] = {}
        self._changed: deque[Batch] = deque()

    def join(self, entry: Entry, replaced: Entry | None = None) -> None:
        """A redriven job replaces its dead predecessor."""
        if entry["batch"] is not None:
            batch = self._batches.setdefault((entry["topic"], entry["batch"]), Batch())
            batch.unfinished[entry["offset"]] = entry
            if replaced is not None:
                del batch.failed[replaced["offset"]]
        if entry["after"] is not None:
            entry.update(state="waiting", why="batch", when=entry["when"] or "accepted")
            batch = self._batches.setdefault((entry["topic"], entry["after"]), Batch())
            batch.followers.append(entry)
            self._changed.append(batch)

    def end(self, entry: Entry) -> None:
        """The entry has its final state."""
        if entry.get("batch") is not None:
            batch = self._batches[entry["topic"], entry["batch"]]
            ended = batch.accepted if entry["outcome"] == "accepted" else batch.failed
            ended[entry["offset"]] = batch.unfinished.pop(entry["offset"])
            self._changed.append(batch)

    def decide(self) -> None:
        """Call it once a request or a try has made all its changes."""
        while self._changed:
            batch = self._changed.popleft()
            if not batch.unfinished:
                followers, batch.followers = batch.followers, []
                self._decide((one for one in followers if one["state"] == "waiting"), bool(batch.failed))

    def counts(self, queue: str, name: str) -> BatchInfo:
        batch = self._find(queue, name)
        unfinished, accepted, failed = len(batch.unfinished), len(batch.accepted), len(batch.failed)
        return BatchInfo(name=name, total=unfinished + accepted + failed, unfinished=unfinished, accepted=accepted,
                         failed=failed)

    def results(self, queue: str, name: str) -> list[Entry]:
        return [entry for _, entry in sorted(self._find(queue, name).accepted.items())]

    def _decide(self, followers: Iterable[Entry], has_failed: bool) -> None:
        for follower in followers:
            follower["why"] = None
            if follower["when"] in ("ended", "failed" if has_failed else "accepted"):
                self._release(follower)
                continue
            if has_failed:
                follower.update(state="dead", last_error=REASON_OF_DEAD_FOLLOWER)
            else:
                follower.update(state="finished", outcome="cancelled")
            self.end(follower)

    def _find(self, queue: str, name: str) -> Batch:
        if (queue, name) not in self._batches:
            raise KontikiError(f"The queue '{queue}' has no batch '{name}'.", 404, NOT_FOUND)
        return self._batches[queue, name]
