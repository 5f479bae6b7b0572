"""Waits for the end of one job."""
import threading
import time
from collections.abc import Callable
from typing import Any

from . import _checks
from ._errors import NOT_FOUND, CallAborted, GraceEnded, JobFailed, KontikiError, Unavailable, WaitTimeout
from ._job import current_job
from ._time import Duration, clock
from ._types import JobInfo, Place

POLL_SECONDS_MIN = 0.02
POLL_SECONDS_MAX = 1.0

_open_waits: "set[Waiting]" = set()


def is_awaited(queue: str, place: Place) -> bool:
    """Whether this process waits for the job. Any thread may ask."""
    return any((wait._queue, wait._job) == (queue, place) for wait in tuple(_open_waits))


class Waiting:
    """The caller sleeps between the polls, so that threads and coroutines share this class."""

    def __init__(self, show: Callable[[Place | str, float], JobInfo], queue: str, job: Place | str,
                 timeout: Duration) -> None:
        if not isinstance(job, (Place, str)):
            raise TypeError(f"wait() takes the result of add(), an id or a Place, not {type(job).__name__}.")
        self.result: Any = None
        self._show = show
        self._queue = queue
        self._job = job
        # The job that a repeat names may have another id beside its unique one.
        self._id: str | None = None if getattr(job, "is_repeat", False) else getattr(job, "id", None)
        self._timeout = _checks.seconds("timeout", timeout)
        self._began = clock()
        name = repr(job) if isinstance(job, str) else f"{job.partition}-{job.offset}"
        self._subject = f"The job {name} of the queue '{queue}'"

    def __enter__(self) -> "Waiting":
        _open_waits.add(self)
        return self

    def __exit__(self, *exception: object) -> None:
        _open_waits.remove(self)

    def poll(self) -> float | None:
        """Returns the pause before the next poll, or None once `result` is set."""
        deadline = self._began + self._timeout
        try:
            job = self._show(self._job, max(deadline - clock(), POLL_SECONDS_MAX))
        except Unavailable as error:
            if clock() < deadline:
                raise
            raise WaitTimeout(f"{self._subject} was not seen to end within {self._timeout:g} s. {error}") from error
        if self._id is not None and job["id"] not in (None, self._id):
            raise KontikiError(f"{self._subject} is gone. Another job has its place, as in a recreated queue.",
                               404, NOT_FOUND)
        if self._is_accepted(job):
            self.result = job["result"]
            return None
        self._job, self._id = Place(job["partition"], job["offset"]), job["id"]  # a newer job may get the same id
        now = clock()
        if now >= deadline:
            raise WaitTimeout(f"{self._subject} is still {job['state']} after {self._timeout:g} s.")
        return min(max((now - self._began) / 4, POLL_SECONDS_MIN), POLL_SECONDS_MAX, deadline - now)

    def sleep(self, pause: float, aborted: threading.Event | None) -> None:
        if aborted is None:
            time.sleep(pause)
        elif aborted.wait(pause):
            job = current_job()
            ends_grace = job is not None and job.aborted is aborted and isinstance(job.abort_reason, GraceEnded)
            kind = GraceEnded if ends_grace else CallAborted
            raise kind(f"{self._subject} has not ended, and the wait is aborted.")

    def _is_accepted(self, job: JobInfo) -> bool:
        """Returns False for a job that has not ended. Raises for every end without a result."""
        outcome = "dead" if job["state"] == "dead" else job["outcome"]
        if outcome is None and job["state"] == "finished":
            raise KontikiError(f"{self._subject} has ended, and the queue has forgotten how.", 404, NOT_FOUND)
        if outcome is not None and outcome != "accepted":
            reason = job["last_error"]
            raise JobFailed(f"{self._subject} is {outcome}" + (f": {reason}" if reason else "."), outcome, reason)
        if job["result_error"] is not None:
            raise KontikiError(f"{self._subject} is accepted, but has no result: {job['result_error']}")
        return outcome == "accepted"
