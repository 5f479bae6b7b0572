"""Waits for the end of one job."""
import asyncio
import threading
import time
from collections.abc import Callable
from concurrent import futures
from contextvars import copy_context
from typing import Any, NamedTuple

from . import _checks
from ._errors import NOT_FOUND, CallAborted, GraceEnded, JobFailed, KontikiError, Unavailable, WaitTimeout
from ._job import current_job
from ._time import Duration, clock
from ._types import JobInfo, Place
from ._watcher import End

POLL_SECONDS_MIN = 0.02
POLL_SECONDS_MAX = 1.0
# A wait that lasts so long looks its job up once, because another job may have its place.
CHECK_SECONDS = 10
# A thread cannot block on an end and on an event together, so it reads the event at this pace.
ABORT_SECONDS = 0.05

_open_waits: "set[Waiting]" = set()


def is_awaited(queue: str, place: Place) -> bool:
    """Whether this process waits for the job. Any thread may ask."""
    return any((wait._queue, wait._job) == (queue, place) for wait in _open_waits.copy())


class Source(NamedTuple):
    """The ways in which a queue learns of a job."""

    listen: Callable[[Place], End | None]
    decode: Callable[[dict[str, Any]], JobInfo]
    show: Callable[[Place | str, float], JobInfo]


class Waiting:
    """Each round waits for a broker to report the job's end. Without that report, it looks the job up."""

    def __init__(self, source: Source, queue: str, job: Place | str, timeout: Duration) -> None:
        if not isinstance(job, (Place, str)):
            raise TypeError(f"wait() takes the result of add(), an id or a Place, not {type(job).__name__}.")
        self._source = source
        self._end: End | None = None
        self._queue = queue
        self._job = job
        # The job that a repeat names may have another id beside its unique one.
        self._id: str | None = None if getattr(job, "is_repeat", False) else getattr(job, "id", None)
        self._timeout = _checks.seconds("timeout", timeout)
        self._began = clock()
        self._deadline = self._began + self._timeout
        self._listens_until = min(self._began + CHECK_SECONDS, self._deadline)
        name = repr(job) if isinstance(job, str) else f"{job.partition}-{job.offset}"
        self._subject = f"The job {name} of the queue '{queue}'"

    def __enter__(self) -> "Waiting":
        _open_waits.add(self)
        return self

    def __exit__(self, *exception: object) -> None:
        _open_waits.remove(self)
        if self._end is not None:
            self._end.cancel()

    def result(self, aborted: threading.Event | None) -> Any:
        step = POLL_SECONDS_MAX if aborted is None else ABORT_SECONDS
        while True:
            end = self._listen()
            while end and (left := self._listens_until - clock()) > 0 and not futures.wait([end], min(left, step)).done:
                self._sleep(0, aborted)
            job = self._reported() or self._look_up()
            if (pause := self._judge(job)) is None:
                return job["result"]
            self._sleep(pause, aborted)

    async def result_async(self, threads: futures.Executor) -> Any:
        loop = asyncio.get_running_loop()
        while True:
            if end := self._listen():
                await asyncio.wait([asyncio.wrap_future(end)], timeout=self._listens_until - clock())
            # The application's encoder may block, or use Django's models.
            job = await loop.run_in_executor(threads, copy_context().run, lambda: self._reported() or self._look_up())
            if (pause := self._judge(job)) is None:
                return job["result"]
            await asyncio.sleep(pause)

    def _listen(self) -> End | None:
        job = self._job
        self._end = self._source.listen(job) if isinstance(job, Place) and clock() < self._listens_until else None
        return self._end

    def _reported(self) -> JobInfo | None:
        fields = None if self._end is None or self._end.cancel() else self._end.result()
        return None if fields is None else self._source.decode(fields)

    def _look_up(self) -> JobInfo:
        try:
            return self._source.show(self._job, max(self._deadline - clock(), POLL_SECONDS_MAX))
        except Unavailable as error:
            if clock() < self._deadline:
                raise
            raise WaitTimeout(f"{self._subject} was not seen to end within {self._timeout:g} s. {error}") from error

    def _judge(self, job: JobInfo) -> float | None:
        """Returns the pause before the next round, or None if the job has its result."""
        if self._id is not None and job["id"] not in (None, self._id):
            raise KontikiError(f"{self._subject} is gone. Another job has its place, as in a recreated queue.",
                               404, NOT_FOUND)
        if self._is_accepted(job):
            return None
        was_planned = isinstance(self._job, str) or clock() >= self._listens_until
        self._listens_until = self._deadline
        self._job, self._id = Place(job["partition"], job["offset"]), job["id"]  # a newer job may get the same id
        now = clock()
        if now >= self._deadline:
            raise WaitTimeout(f"{self._subject} is still {job['state']} after {self._timeout:g} s.")
        if was_planned:
            return 0
        return min(max((now - self._began) / 4, POLL_SECONDS_MIN), POLL_SECONDS_MAX, self._deadline - now)

    def _sleep(self, pause: float, aborted: threading.Event | None) -> None:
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
            why = job["result_error"]
            raise KontikiError(f"{self._subject} is accepted, but has no result: {why}")
        return outcome == "accepted"
