"""Sends the adds of a client. Concurrent adds to one queue share requests, and no timer collects them."""
import asyncio
import copy
import math
import os
import threading
from collections import deque
from collections.abc import Container, Iterable, Iterator
from concurrent.futures import Future
from contextlib import contextmanager
from typing import NamedTuple
from weakref import WeakValueDictionary

from ._child_import import refuse_add_at_import
from ._errors import KontikiError, Unavailable, with_sentence
from ._job_batch_homes import JobBatchHomes
from ._last_refusal import LastRefusal
from ._new_job import Added, PackedJob, uses_batches
from ._time import clock
from ._transport import Request, Transport

JOBS_MAX = 1000  # of a request
# A queue with the rule `batches` takes more in one request, so that a flow is stored whole.
JOBS_OF_BATCHES_MAX = 10_000
BYTES_MAX = 900_000  # of a request with several jobs, which then passes a proxy's usual bound of 1 MiB
REQUESTS_MAX = 2  # of a queue
PATIENCE_SECONDS_MAX = 100  # a broker knows a token for two minutes, so a later repeat could store a second job


class Route(NamedTuple):
    path: str
    may_be_stored: str
    not_stored: str


JOBS = Route("/queues/{}/add",
             "The jobs may be stored all the same, now or later. Only a unique id makes a new add safe.",
             "The jobs are not stored.")
EVENTS = Route("/topics/{}/publish", "The event may be stored all the same, now or later.",
               "The event is not stored.")


class Call(NamedTuple):
    """The jobs of one caller. They fit into one request."""

    jobs: list[PackedJob]
    deadline: float
    added: Future[list[Added]]


class Adder:
    """Threads and event loops may share it. It sends the requests of one call one after the other."""

    def __init__(self, transport: Transport, route: Route = JOBS) -> None:
        self.homes = JobBatchHomes()
        self._route = route
        self._transport = transport
        self._lanes: WeakValueDictionary[tuple[int, str], Lane] = WeakValueDictionary()  # only those with work

    def add(self, queue: str, jobs: list[PackedJob]) -> list[Added]:
        refuse_add_at_import(queue)
        all_parts = list(parts(jobs))
        if len(all_parts) > 1 and uses_batches(jobs):
            self._check_ahead(queue, all_parts)
        with _collecting(self._route) as added:
            for part in all_parts:
                added += self._lane(queue).submit(part, may_block=True).result()
        return added

    async def add_async(self, queue: str, jobs: list[PackedJob]) -> list[Added]:
        refuse_add_at_import(queue)
        all_parts = list(parts(jobs))
        if len(all_parts) > 1 and uses_batches(jobs):
            await asyncio.to_thread(self._check_ahead, queue, all_parts)
        with _collecting(self._route) as added:
            for part in all_parts:
                stored = asyncio.wrap_future(self._lane(queue).submit(part, may_block=False))
                added += await stored
        return added

    def _check_ahead(self, queue: str, all_parts: list[list[PackedJob]]) -> None:
        """Lets the broker judge the later requests first. Otherwise the first steps of a refused flow would run."""
        first = len(all_parts[0])
        for part in all_parts[1:]:
            body = '{"dry_run":true,"jobs":[' + ",".join(job.json for job in part) + "]}"
            try:
                self._transport.call(Request("POST", self._route.path.format(queue), body.encode(), has_tokens=True))
            except KontikiError as error:
                if isinstance(error, Unavailable):
                    error.may_have_effect = False
                error.args = (f"No job is stored, because the check of the jobs from {first} on has failed. {error}",)
                raise
            first += len(part)

    def _lane(self, queue: str) -> "Lane":
        name = os.getpid(), queue  # a fork copies a lane's lock and jobs, but not its threads
        return self._lanes.get(name) or self._lanes.setdefault(name, Lane(self._transport, self._route, queue))


class Lane:
    """The adds to one queue. While REQUESTS_MAX are under way, calls collect. Their deadlines bound them."""

    def __init__(self, transport: Transport, route: Route, queue: str) -> None:
        self._transport = transport
        self._queue = queue
        self._path = route.path.format(queue)
        self._patience = min(transport.timeout, PATIENCE_SECONDS_MAX)
        self._refusal = LastRefusal()
        self._lock = threading.Lock()
        self._waiting: deque[Call] = deque()
        self._requests = 0
        self._keys: set[str] = set()  # under way. A later job of such a key waits, so that it cannot overtake

    def submit(self, jobs: list[PackedJob], *, may_block: bool) -> Future[list[Added]]:
        with self._lock:
            call = Call(jobs, clock() + self._patience, Future())
            self._waiting.append(call)
            calls = self._begin_request()
        # The caller's thread sends only its own jobs, so its KeyboardInterrupt fails no other add.
        if may_block and calls and calls[0] is call:
            try:
                self._send([call])
            finally:
                self._start_thread(self._end_request(calls))
        else:
            self._start_thread(calls)
        return call.added

    def _begin_request(self) -> list[Call]:
        """Needs the lock. Returns no calls if none may go now."""
        if self._requests == REQUESTS_MAX:
            return []
        count = _count_fitting((call.jobs for call in self._waiting), self._keys)
        calls = [self._waiting.popleft() for _ in range(count)]
        self._requests += bool(calls)
        self._keys |= _keys_of(calls)
        return calls

    def _end_request(self, calls: list[Call]) -> list[Call]:
        """Returns the calls of the next request."""
        with self._lock:
            self._requests -= 1
            self._keys -= _keys_of(calls)
            return self._begin_request()

    def _start_thread(self, calls: list[Call]) -> None:
        if not calls:
            return
        try:
            threading.Thread(target=self._drain, args=(calls,), name="kontiki-add", daemon=True).start()
        except RuntimeError:  # the interpreter is ending, or has too many threads
            self._drain(calls)

    def _drain(self, calls: list[Call]) -> None:
        while calls:
            self._send([call for call in calls if call.added.set_running_or_notify_cancel()])
            calls = self._end_request(calls)

    def _send(self, calls: list[Call]) -> None:
        """Gives each call its result or its error."""
        was_sent = False
        while calls:
            try:
                return self._request(calls)
            except Exception as error:
                if isinstance(error, KontikiError) and error.status in (400, 413) and len(calls) > 1:
                    # One bad job must not fail the adds of other callers.
                    self._send(calls[:len(calls) // 2])
                    calls = calls[len(calls) // 2:]
                    continue
                if isinstance(error, Unavailable):
                    was_sent = error.may_have_effect = was_sent or error.may_have_effect
                fails_until = clock() if isinstance(error, Unavailable) else math.inf
                while calls and calls[0].deadline <= fails_until:
                    own = copy.copy(error).with_traceback(error.__traceback__)  # each caller adds its own trace
                    own.__cause__ = error.__cause__
                    calls.pop(0).added.set_exception(own)

    def _request(self, calls: list[Call]) -> None:
        if clock() >= calls[0].deadline:
            failure = Unavailable(f"Earlier adds have held this one up for {self._patience:g} s.")
            failure = self._refusal.explain(failure, calls[0].deadline - self._patience)
            failure.may_have_effect = False
            raise failure
        body = '{"jobs":[' + ",".join(job.json for call in calls for job in call.jobs) + "]}"
        request = Request("POST", self._path, body.encode(), has_tokens=True)
        places = self._transport.call(request, self._patience, calls[0].deadline, self._refusal)["jobs"]
        pairs = list(zip((job for call in calls for job in call.jobs), places, strict=True))
        added = iter([Added(place["partition"], place["offset"], job.id, place["is_repeat"]) for job, place in pairs])
        for call in calls:
            call.added.set_result([next(added) for _ in call.jobs])


@contextmanager
def _collecting(route: Route) -> Iterator[list[Added]]:
    added: list[Added] = []
    try:
        yield added
    except KontikiError as error:
        if isinstance(error, Unavailable):
            unsent = "The other jobs are not stored." if added else route.not_stored
            error.args = (with_sentence(error, route.may_be_stored if error.may_have_effect else unsent),)
            error.may_have_effect |= bool(added)
        if added:
            error.args = (f"The first {len(added)} jobs are stored, and the next request has failed. {error}",)
        raise


def parts(jobs: list[PackedJob]) -> Iterator[list[PackedJob]]:
    first, jobs_max = 0, JOBS_OF_BATCHES_MAX if len(jobs) > JOBS_MAX and uses_batches(jobs) else JOBS_MAX
    while first < len(jobs):
        count = _count_fitting(([job] for job in jobs[first:first + jobs_max]), jobs_max=jobs_max)
        yield jobs[first:first + count]
        first += count


def _count_fitting(lists: Iterable[list[PackedJob]], keys: Container[str | None] = (), jobs_max: int = JOBS_MAX) -> int:
    """The number of first lists that fit into one request, and that have none of the keys."""
    count = job_count = size = 0
    for jobs in lists:
        for job in jobs:
            job_count += 1
            size += len(job.json)
            if job.key in keys or (count and (job_count > jobs_max or size > BYTES_MAX)):
                return count
        count += 1
    return count


def _keys_of(calls: list[Call]) -> set[str]:
    return {job.key for call in calls for job in call.jobs if job.key is not None}
