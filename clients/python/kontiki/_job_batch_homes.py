"""Remembers the queues to which a client has added the members of its newest batches."""
from collections.abc import Iterable

from ._errors import BAD_REQUEST, KontikiError
from ._new_job import PackedJob

# A client knows at least so many of its newest batches, and at most twice as many.
NAMES_MIN = 10_000


class JobBatchHomes:
    """Threads may share it. It has no lock, which a fork could copy while it is held."""

    def __init__(self) -> None:
        self.clear()

    def clear(self) -> None:
        self._newer: dict[str, tuple[str, ...]] = {}
        self._older: dict[str, tuple[str, ...]] = {}

    def note(self, queue: str, jobs: Iterable[PackedJob]) -> dict[str, str]:
        """Notes the members. Returns another queue for each followed batch that has got members only there."""
        followed = set()
        for job in jobs:
            if job.after is not None:
                followed.add(job.after)
            if job.batch is not None and queue not in self._newer.get(job.batch, ()):
                homes = tuple(home for home in self._homes_of(job.batch) if home != queue)
                if len(self._newer) >= NAMES_MIN:
                    self._older, self._newer = self._newer, {}
                self._newer[job.batch] = (*homes, queue)
        return {batch: homes[-1] for batch in followed if (homes := self._homes_of(batch)) and queue not in homes}

    def _homes_of(self, batch: str) -> tuple[str, ...]:
        return self._newer.get(batch) or self._older.get(batch, ())


def refusal_of_stray(batch: str, queue: str, home: str) -> KontikiError:
    return KontikiError(f"The members of the batch {batch!r} are in the queue {home!r}, so a follower in {queue!r} "
                        f"would run at once. Add it to {home!r}. No job is stored.", 400, BAD_REQUEST)
