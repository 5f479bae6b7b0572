"""The calls that concern one queue."""
import asyncio
import json
import logging
import math
import threading
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from functools import partial
from typing import Any, Literal, Unpack, cast
from urllib.parse import quote, urlencode

from . import _checks
from ._adder import Adder
from ._batch_results import decoded_results, getter_of, read_results
from ._encoder import value_in
from ._errors import CONFLICT, NOT_FOUND, KontikiError, is_final, is_forbidden
from ._flow import Flow, Step, job_of_flow, plan_flow
from ._hooks import Extensions
from ._job_batch_homes import refusal_of_stray
from ._letters import LATE_LETTERS, Action, late_letter, move_letters
from ._new_job import Added, NewJob, PackedJob, checked_jobs, hooked, job_value, pack_jobs
from ._rules import ensure_queue
from ._schedules import delete_schedule, list_schedules, schedule_path
from ._steps.shown import decoded_steps, list_children, send_signal
from ._time import Duration, Wait
from ._transport import Request, Transport
from ._types import BatchInfo, ChildInfo, JobInfo, Place, Priority, QueueChoices, QueueInfo, ScheduleInfo, When, Why
from ._waiting import Source, Waiting
from ._watcher import Watchers

PAGE_JOBS = 500


class Queue:
    """A queue, from `Client.queue`. In a coroutine, use the calls that end with `_async`, or `asyncio.to_thread`.

    Every call can raise `KontikiError`. Its status is 404 if the queue does not exist.
    """

    def __init__(self, transport: Transport, adder: Adder, name: str, extensions: Extensions,
                 watchers: Watchers) -> None:
        self.name = _checks.queue_name(name)
        self._transport = transport
        self._adder = adder
        self._watchers = watchers
        self._encoder, self._hooks = extensions
        self._topic = transport.prefix + name
        self._path = f"/api/queues/{self._topic}"

    def __repr__(self) -> str:
        return f"<kontiki.Queue {self.name!r}>"

    def add(
        self,
        name: str,
        data: object = None,
        key: str | None = None,
        delay: Wait | None = None,
        unique_id: str | None = None,
        *,
        priority: Priority | None = None,
        headers: Mapping[str, str] | None = None,
        id: str | None = None,
        token: str | None = None,
        tries: int | None = None,
        timeout: Duration | None = None,
        backoff: Duration | None = None,
        ttl: Duration | None = None,
        batch: str | None = None,
        after: str | None = None,
        when: When | None = None,
        may_be_empty: bool = False,
        keeps_place: bool = True,
    ) -> Added:
        """Stores a job, and returns once it is on disk. The queue gets one job, also if an answer is lost.

        Args:
            name: Chooses the handler.
            data: Any value that JSON can hold.
            key: The customer or account of the job, for the queue's order, limits and fairness.
            delay: No worker gets the job for so many seconds, or before this time. A past time means now.
            unique_id: The queue drops the job while this id is taken, by default until its job has finished.
            priority: Jobs of a higher level go first.
            headers: The handler gets them as `job.headers`.
            id: Names the job for `get`, `cancel` and `wait`. It drops no repeats.
            token: Replaces the random token. Adds with the same token within two minutes store one job.
            tries: Replaces the handler's and the queue's tries for this job, up to 1,000.
            timeout: Replaces the handler's `timeout`.
            backoff: Replaces the handler's and the queue's wait after a failure.
            ttl: No try starts later than so many seconds after the job is due. The job is then a dead letter.
            batch: Makes the job a member of this batch.
            after: The job waits until no member of this batch is unfinished.
            when: The job then runs if all members were `accepted` (the default), if one has `failed`, or in both
                cases (`ended`).
            may_be_empty: Without it, the queue refuses the job if the batch `after` has no members.
            keeps_place: With False, later jobs of the key pass this delayed job in an ordered queue. Such a queue
                otherwise refuses a key with a delay above 15 minutes.

        Raises:
            Unavailable: The job may be stored all the same, if the error has `may_have_effect`.
        """
        job = NewJob(name=name, data=data, key=key, delay=delay, unique_id=unique_id, priority=priority,
                     headers=headers, id=id, token=token, tries=tries, timeout=timeout, backoff=backoff, ttl=ttl,
                     batch=batch, after=after, when=when, may_be_empty=may_be_empty, keeps_place=keeps_place)
        return self.add_many([job])[0]

    def add_many(self, jobs: Iterable[NewJob]) -> list[Added]:
        """Stores any number of jobs in their order, in requests of up to 900 KB. An error says how many are stored."""
        with hooked(self._hooks, self.name, checked_jobs(jobs, self.name)) as jobs:
            return self._store(pack_jobs(jobs, self._encoder))

    def add_flow(self, steps: Iterable[Step], on_failure: NewJob | None = None, name: str | None = None) -> Flow:
        """Stores jobs that run step by step.

        Up to 900 KB of JSON are stored whole or not at all. A larger flow is checked first, and only an
        outage can cut off its end.

        Args:
            steps: Each is a job or a list of jobs, and runs once all jobs of the step before are accepted.
                An empty step has no results. After a failure, the jobs of the later steps become dead letters.
            on_failure: This job runs after each failure of the flow, also after a redrive. See `Job.failure`.
            name: Step N is the batch `NAME/N`, from 1 on. While a flow of this name is unfinished, the queue refuses
                another, unless all its jobs repeat unique ids. The default is random.
        """
        plan = plan_flow(steps, on_failure, name, job_of_flow)
        return plan.flow(self.add_many(plan.jobs))

    async def add_async(
        self,
        name: str,
        data: object = None,
        key: str | None = None,
        delay: Wait | None = None,
        unique_id: str | None = None,
        *,
        priority: Priority | None = None,
        headers: Mapping[str, str] | None = None,
        id: str | None = None,
        token: str | None = None,
        tries: int | None = None,
        timeout: Duration | None = None,
        backoff: Duration | None = None,
        ttl: Duration | None = None,
        batch: str | None = None,
        after: str | None = None,
        when: When | None = None,
        may_be_empty: bool = False,
        keeps_place: bool = True,
    ) -> Added:
        """Like `add`, without blocking the event loop. A cancelled call may still store its job."""
        job = NewJob(name=name, data=data, key=key, delay=delay, unique_id=unique_id, priority=priority,
                     headers=headers, id=id, token=token, tries=tries, timeout=timeout, backoff=backoff, ttl=ttl,
                     batch=batch, after=after, when=when, may_be_empty=may_be_empty, keeps_place=keeps_place)
        with hooked(self._hooks, self.name, [job]) as jobs:
            return (await self._store_async(pack_jobs(jobs, self._encoder)))[0]

    async def add_many_async(self, jobs: Iterable[NewJob]) -> list[Added]:
        """Like `add_many`, without blocking the event loop."""
        with hooked(self._hooks, self.name, checked_jobs(list(jobs), self.name)) as jobs:
            return await self._store_async(await asyncio.to_thread(pack_jobs, jobs, self._encoder))

    async def add_flow_async(self, steps: Iterable[Step], on_failure: NewJob | None = None,
                             name: str | None = None) -> Flow:
        """Like `add_flow`, without blocking the event loop."""
        plan = plan_flow(steps, on_failure, name, job_of_flow)
        return plan.flow(await self.add_many_async(plan.jobs))

    @contextmanager
    def staging(self, job: NewJob) -> Iterator[NewJob]:
        """For an outbox: runs the hooks around the block, which stores the job with their headers elsewhere."""
        with self._staging([job]) as [staged]:
            yield staged

    def add_staged(self, jobs: Iterable[NewJob]) -> list[Added]:
        """Like `add_many`, for the jobs of `staging`. It runs no hooks."""
        return self._store(pack_jobs(checked_jobs(jobs, self.name), self._encoder))

    def ensure(self, **rules: Unpack[QueueChoices]) -> None:
        """Creates the queue, or alters only the given rules. Many processes may call it at once."""
        ensure_queue(self._transport, self._topic, rules)

    def describe(self) -> QueueInfo:
        """Returns the queue's rules, and the counts of its jobs."""
        return cast(QueueInfo, self._transport.call(Request("GET", self._path)))

    def pause(self) -> None:
        """Hands out no more jobs, to any worker. Running jobs go on, and new jobs are stored."""
        self._transport.call(Request("POST", f"{self._path}/pause"))

    def resume(self) -> None:
        """Ends a pause."""
        self._transport.call(Request("POST", f"{self._path}/resume"))

    def get(self, id: Place | str) -> JobInfo | None:
        """Returns the job that `add` has returned, or the newest one with this id, or None.

        A finished job is known for the queue's `keep_ms`.
        """
        found = self._find(id)
        # In a recreated queue, another job may have the place.
        is_other = found and isinstance(id, Added) and not id.is_repeat and found["id"] not in (None, id.id)
        return None if is_other else found

    def children(self, id: Place | str, step: str,
                 state: Literal["accepted", "failed", "unfinished"] | None = None) -> Iterator[ChildInfo]:
        """Lists the children of an unfinished job's call, and fetches further pages as you iterate."""
        return list_children(self._transport, self._path, id, step, state, self._encoder)

    def signal(self, id: Place | str, name: str, value: object = None) -> None:
        """Stores the value for the job's `wait_for(name)`, also before the job waits. The same value again is no error.

        Raises:
            KontikiError: With status 404, the job is unknown. With 409, it has ended, its wait has timed out, or the
                signal has another value already.
            Unavailable: The job may have got the signal, if the error has `may_have_effect`.
        """
        send_signal(self._transport, self._path, id, name, value, self._encoder)

    async def signal_async(self, id: Place | str, name: str, value: object = None) -> None:
        """Like `signal`, without blocking the event loop."""
        await asyncio.to_thread(self.signal, id, name, value)

    def batch(self, name: str) -> BatchInfo | None:
        """Returns the counts of a batch's members, or None if the batch is unknown or forgotten."""
        path = f"{self._path}/batch?name={quote(_checks.batch_name('The name of a batch', name), safe='')}"
        return cast(BatchInfo | None, self._transport.call_unless(Request("GET", path), NOT_FOUND))

    def batch_results(self, name: str) -> dict[str, Any]:
        """Returns the results of a batch's accepted members, like `Job.results`. It raises for an unknown batch."""
        texts = read_results(getter_of(self._transport), self.name, _checks.batch_name("The name of a batch", name))
        return decoded_results(texts, self._encoder)

    def jobs(self, state: str, *, key: str | None = None, error: str | None = None, batch: str | None = None,
             after: str | None = None, why: Why | None = None, whole: bool = False) -> Iterator[JobInfo]:
        """Lists jobs, and fetches further pages as you iterate. Keys and values are cut at 1 KiB.

        Args:
            state: `ready`, `locked`, `waiting`, `retrying`, `unfinished`, `dead` or `finished`.
            key: Only jobs with this key. It needs the state `waiting`, `retrying` or `unfinished`.
            error: Only waiting or retrying jobs with exactly this last error.
            batch: Only the members of this batch.
            after: Only the followers of this batch.
            why: Only jobs that wait for this reason, such as `batch`. It needs the state `waiting`.
            whole: Reads each cut job by a further request, so that it has its `data` too.
        """
        query = {"state": _checks.text("state", state), "key": key, "error": error, "batch": batch, "after": after,
                 "why": why, "limit": PAGE_JOBS}
        while True:
            given = urlencode({name: value for name, value in query.items() if value is not None}, quote_via=quote)
            page = self._transport.call(Request("GET", f"{self._path}/jobs?{given}", is_search=True))
            if page.get("is_complete") is False:
                logging.getLogger("kontiki").warning("The list of the queue %r may be incomplete. %s", self.name,
                                                     LATE_LETTERS)
            for job in page["jobs"]:
                read = self._find(Place(job["partition"], job["offset"])) if whole and job.get("is_cut") else None
                yield read or self._decoded(job)
            if page["cursor"] is None:
                return
            query["cursor"] = page["cursor"]

    def purge(self) -> int:
        """Deletes the ready, locked and waiting jobs, and returns their number."""
        return int(self._transport.call(Request("POST", f"{self._path}/purge", may_repeat=False))["purged"])

    def redrive(self, *, reason: str | None = None, error_contains: str | None = None, name: str | None = None,
                batch: str | None = None, after: str | None = None, with_expired: bool = False,
                from_start: bool = False) -> int:
        """Makes new jobs of this queue's dead letters, or of those with these fields. Returns their number.

        `reason` is the whole error, and `error_contains` a part of it. `name` is the job's name.
        A letter stays if its `ttl` is over, unless `with_expired` is given, or if an unfinished job has its unique id.
        A job continues at its failed step, unless `from_start` drops its steps.
        """
        topic = self.describe()["dead_letters"] if self._transport.has_rules else f"dlq.{self._topic}"
        if topic is None:
            raise KontikiError(f"The queue '{self.name}' keeps no dead letters. Give it the setting dead_letters.")
        return move_letters(self._transport, topic, "redrive", self._topic, reason=reason,
                            error_contains=error_contains, name=name, batch=batch, after=after,
                            with_expired=with_expired, from_start=from_start)

    def redrive_job(self, job: Place | str, *, with_expired: bool = False, from_start: bool = False) -> bool:
        """Like `redrive` for one job, by its id or place. Returns False if it is not dead, or if its letter stays.

        The later steps of its flow return with it.
        """
        return self._move_letter("redrive", job, with_expired, from_start)

    def drop_job(self, job: Place | str) -> bool:
        """Deletes one dead letter, by its job's id or place. Returns False unless that job is dead."""
        return self._move_letter("drop", job)

    def cancel_ready(self) -> int:
        """Ends the ready jobs, and returns their number. Running and waiting jobs stay."""
        count = 0
        body: dict[str, object] = {"where": {"state": "ready"}}
        request = Request("POST", f"{self._path}/jobs/cancel-all", body, may_repeat=False)
        while True:
            swept = self._transport.call(request)
            count += int(swept["count"])
            if swept["cursor"] is None:
                return count
            body["cursor"] = swept["cursor"]

    def cancel(self, id: Place | str) -> bool:
        """Ends the job that `add` has returned, or all with this id. Returns False if all are unknown or over.

        It needs the right `delete`. The handler of a running job is aborted within 5 seconds.
        """
        body: dict[str, object]
        if not isinstance(id, Place):
            body = {"ids": [_checks.text("The id of a job", id)]}
        elif found := self.get(id):
            body = {"jobs": [{"partition": found["partition"], "offset": found["offset"]}]}
        else:
            return False
        lost = threading.Event()
        request = Request("POST", f"{self._path}/jobs/cancel", body, on_lost_answer=lost.set)
        answer = self._transport.call_unless(request, NOT_FOUND, CONFLICT)
        # The repeat finds nothing to cancel if the request before it has done that.
        if answer is None and lost.is_set():
            found = self.get(id)
            return found is not None and found["outcome"] == "cancelled"
        if answer and "warning" in answer:
            logging.getLogger("kontiki").warning("%s", answer["warning"])
        return answer is not None

    def wait(self, added: Place | str, timeout: Duration = 60, *, aborted: threading.Event | None = None) -> Any:
        """Returns the job's result once it is accepted. It also takes an id.

        Raises:
            Aborted: The event `aborted` is set, such as a handler's `job.aborted`. The job stays in its queue.
            JobFailed: The job has ended in another way.
            Unavailable: An outage has outlasted the client's `timeout`. The job stays, so you may wait again.
            WaitTimeout: The job has not ended after `timeout` seconds.
            KontikiError: The result is not stored. With status 404, the queue has forgotten the job.
        """
        with self._waiting(added, timeout) as waiting:
            return waiting.result(aborted)

    async def wait_async(self, added: Place | str, timeout: Duration = 60) -> Any:
        """Like `wait`, without blocking the event loop. Cancel its task to end it early."""
        with self._waiting(added, timeout) as waiting:
            return await waiting.result_async(self._transport.rooms.poll_threads)

    def schedule(
        self,
        id: str,
        name: str,
        data: object = None,
        cron: str | None = None,
        zone: str | None = None,
        every: Duration | None = None,
        skip_unfinished: bool = False,
        *,
        key: str | None = None,
        priority: Priority | None = None,
    ) -> None:
        """Creates or replaces a schedule, so an application may call it at each start. A pause stays.

        Args:
            id: Names the schedule among all with the client's prefix.
            name: Chooses the handler.
            data: Any value that JSON can hold.
            cron: The times, such as `"30 2 * * *"`.
            zone: The time zone of `cron`, such as `"Europe/Berlin"`. The default is UTC.
            every: The seconds between two jobs, in place of `cron`.
            skip_unfinished: Leaves a time out while the schedule's last job is not finished.
            key: The key of its jobs. The default is the schedule's id, with the prefix.
            priority: The priority of its jobs.
        """
        if (cron is None) == (every is None):
            raise ValueError("Give either cron or every.")
        body = {
            "queue": self._topic,
            "value": job_value(name, data, self._encoder),
            "cron": cron,
            "zone": zone,
            "every_ms": None if every is None else _checks.seconds_as_ms("every", every),
            "skip_unfinished": skip_unfinished,
            "key": None if key is None else _checks.text("key", key),
            "priority": None if priority is None else _checks.priority(priority),
        }
        self._transport.call(Request("PUT", schedule_path(self._transport, id), body))

    def unschedule(self, id: str) -> None:
        """Deletes a schedule of this queue. An unknown id is no error, but a schedule of another queue is."""
        delete_schedule(self._transport, self._topic, id)

    def schedules(self) -> list[ScheduleInfo]:
        """Lists this queue's schedules."""
        return list_schedules(self._transport, self._encoder, self._topic)

    def _declare(self) -> None:
        """The queue of a task creates itself before it gets a child."""

    def _store(self, jobs: list[PackedJob]) -> list[Added]:
        self._check_followers(jobs)
        return self._adder.add(self._topic, jobs)

    async def _store_async(self, jobs: list[PackedJob]) -> list[Added]:
        if strays := self._adder.homes.note(self.name, jobs):
            await asyncio.to_thread(self._refuse_strays, strays)
        return await self._adder.add_async(self._topic, jobs)

    def _check_followers(self, jobs: list[PackedJob]) -> None:
        self._refuse_strays(self._adder.homes.note(self.name, jobs))

    def _refuse_strays(self, strays: dict[str, str]) -> None:
        """This client has added the members of these batches to other queues. Another may have added some here."""
        for name, home in strays.items():
            try:
                counts = self.batch(name)
            except KontikiError as error:
                if not is_final(error):
                    raise
                raise refusal_of_stray(name, self.name, home) from error
            if counts is None or counts["total"] == 0:
                raise refusal_of_stray(name, self.name, home)

    @contextmanager
    def _staging(self, jobs: Iterable[NewJob]) -> Iterator[list[NewJob]]:
        with hooked(self._hooks, self.name, checked_jobs(jobs, self.name)) as jobs:
            self._check_followers(pack_jobs(staged := list(jobs), self._encoder))
            yield staged

    def _rules(self) -> Mapping[str, Any]:
        """Like `describe`, also for a user who may not count the jobs. The list of queues lacks `keep_ms`."""
        try:
            return self.describe()
        except KontikiError as error:
            if is_forbidden(error):
                listed = self._transport.call(Request("GET", f"/api/queues?filter={self._topic}&limit={PAGE_JOBS}"))
                for queue in listed["queues"]:
                    if queue["name"] == self._topic:
                        return dict(queue)
            raise

    def _waiting(self, job: Place | str, timeout: Duration) -> Waiting:
        source = Source(partial(self._watchers.listen, self._topic), self._decoded, partial(self._show, is_poll=True))
        return Waiting(source, self.name, job, timeout)

    def _show(self, job: Place | str, timeout: float = math.inf, *, is_poll: bool = False) -> JobInfo:
        name = f"id={quote(job, safe='')}" if isinstance(job, str) else f"partition={job.partition}&offset={job.offset}"
        request = Request("GET", f"{self._path}/job?{name}", is_poll=is_poll)
        return self._decoded(self._transport.call(request, min(timeout, self._transport.timeout)))

    def _decoded(self, job: dict[str, Any]) -> JobInfo:
        for name in ("result", "progress"):
            job[name] = value_in(job.get(name), self._encoder)
        job["steps"] = decoded_steps(job.get("steps"), self._encoder)
        if job.get("name") is not None:
            # A cut value is no JSON, and a job with bad data must still show. Both lack the field.
            with suppress(Exception):
                job["data"] = self._encoder.decode(json.loads(job["value"]).get("data"))
        return cast(JobInfo, job)

    def _find(self, job: Place | str) -> JobInfo | None:
        try:
            return self._show(job if isinstance(job, Place) else _checks.text("The id of a job", job))
        except KontikiError as error:
            if error.code == NOT_FOUND:
                return None
            raise

    def _move_letter(self, action: Action, job: Place | str, with_expired: bool = False,
                     from_start: bool = False) -> bool:
        found = self._find(job)
        if found is not None and found.get("is_complete") is False:
            raise late_letter(action)
        if found is None or found["state"] != "dead" or (letter := found["letter"]) is None:
            return False
        place = {"partition": letter["partition"], "first": letter["offset"], "last": letter["offset"]}
        return move_letters(self._transport, letter["topic"], action, self._topic, ranges=[place],
                            with_expired=with_expired, from_start=from_start) > 0
