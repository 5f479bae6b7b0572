"""The calls that concern one queue."""
import asyncio
import logging
import time
from collections.abc import Iterable
from datetime import timedelta
from typing import Any, Unpack, cast
from urllib.parse import quote

from . import _checks
from ._adder import Adder
from ._errors import CONFLICT, NO_QUEUE, NOT_FOUND, TOPIC_EXISTS, JobFailed, KontikiError, Unavailable, WaitTimeout
from ._new_job import Added, NewJob, job_value, pack_job, pack_jobs
from ._rules import changed_rules
from ._time import Duration, Wait, between, clock
from ._transport import Request, Transport
from ._types import JobInfo, Place, QueueInfo, QueueRules

POLL_SECONDS_FIRST = 0.05
POLL_SECONDS_MAX = 1.0


class Queue:
    """A queue, from `Client.queue`. In a coroutine, use the calls that end with `_async`, or `asyncio.to_thread`.

    Every call can raise `KontikiError`. Its status is 404 if the queue does not exist.
    """

    def __init__(self, transport: Transport, adder: Adder, name: str) -> None:
        self.name = _checks.queue_name(name)
        self._transport = transport
        self._adder = adder
        self._path = f"/api/queues/{name}"

    def __repr__(self) -> str:
        return f"<kontiki.Queue {self.name!r}>"

    def add(
        self,
        name: str,
        data: object = None,
        key: str | None = None,
        delay: Wait | None = None,
        unique_id: str | None = None,
    ) -> Added:
        """Stores a job, and returns once it is on disk. The queue gets one job, also if an answer is lost.

        Args:
            name: Chooses the handler.
            data: Any value that JSON can hold.
            key: The customer or account of the job, for the queue's order, limits and fairness.
            delay: No worker gets the job for so many seconds, or before this time. A past time means now.
            unique_id: The queue drops the job while this id is taken. It needs `unique_until` or `unique_ms`.

        Raises:
            Unavailable: The job may be stored all the same, if the error has `may_have_effect`.
        """
        return self._adder.add(self.name, [pack_job(name, data, key, delay, unique_id)])[0]

    def add_many(self, jobs: Iterable[NewJob]) -> list[Added]:
        """Stores any number of jobs in their order, in requests of up to 1,000. An error says how many are stored."""
        return self._adder.add(self.name, pack_jobs(jobs))

    async def add_async(
        self,
        name: str,
        data: object = None,
        key: str | None = None,
        delay: Wait | None = None,
        unique_id: str | None = None,
    ) -> Added:
        """Like `add`, without blocking the event loop. A cancelled call may still store its job."""
        return (await self._adder.add_async(self.name, [pack_job(name, data, key, delay, unique_id)]))[0]

    async def add_many_async(self, jobs: Iterable[NewJob]) -> list[Added]:
        """Like `add_many`, without blocking the event loop."""
        return await self._adder.add_async(self.name, await asyncio.to_thread(pack_jobs, list(jobs)))

    def ensure(self, **rules: Unpack[QueueRules]) -> None:
        """Creates the queue, or alters only the given rules. Many processes may call it at once."""
        wanted = {rule: _checks.seconds_as_ms(rule, value) if isinstance(value, timedelta) and rule.endswith("_ms")
                  else value for rule, value in rules.items()}
        found = self._call_unless(Request("GET", self._path), NO_QUEUE)
        if found is None:
            if self._call_unless(Request("POST", "/api/queues", dict(wanted, name=self.name)), TOPIC_EXISTS):
                return
            found = self.describe()
        changes = changed_rules(wanted, found)
        try:
            if changes:
                self._transport.call(Request("PATCH", self._path, changes))
        except KontikiError as error:
            if error.status != 403 or list(changes) != ["keep_ms"] or "keep_ms" in found:
                raise
            logging.getLogger("kontiki").warning(
                "keep_ms of the queue %r stays as it is, because this user may neither read nor alter it. "
                "To have it checked, allow describe-configs on the topic.", self.name)

    def describe(self) -> QueueInfo:
        """Returns the queue's rules, and the counts of its jobs."""
        return cast(QueueInfo, self._transport.call(Request("GET", self._path)))

    def pause(self) -> None:
        """Hands out no more jobs, to any worker. Running jobs go on, and new jobs are stored."""
        self._transport.call(Request("POST", f"{self._path}/pause"))

    def resume(self) -> None:
        """Ends a pause."""
        self._transport.call(Request("POST", f"{self._path}/resume"))

    def get(self, id: str) -> JobInfo | None:
        """Returns the newest job with this id, or None. A finished job is known for the queue's `keep_ms`."""
        _checks.text("The id of a job", id)
        job = self._call_unless(self._show(f"id={quote(id, safe='')}"), NOT_FOUND)
        return cast(JobInfo | None, job)

    def cancel(self, id: str) -> bool:
        """Ends the jobs with this id, and returns False if all are unknown or over. It needs the right `delete`.

        The handler of a running job is aborted at the next renewal of its lock.
        """
        _checks.text("The id of a job", id)
        request = Request("POST", f"{self._path}/jobs/cancel", {"ids": [id]}, since="0.3.0")
        return self._call_unless(request, NOT_FOUND, CONFLICT) is not None

    def wait(self, added: Place, timeout: Duration = 60) -> None:
        """Returns when a worker has accepted the job.

        Raises:
            JobFailed: The job has ended in another way.
            WaitTimeout: The job has not ended after `timeout` seconds.
            KontikiError: With status 404 if the queue has forgotten the job.
        """
        if not isinstance(added, Place):
            raise TypeError(f"wait() takes the result of add() or a Place, not {type(added).__name__}.")
        timeout = _checks.seconds("timeout", timeout)
        deadline = clock() + timeout
        request = self._show(f"partition={added.partition}&offset={added.offset}")
        subject = f"The job {added.partition}-{added.offset} of the queue '{self.name}'"
        pause = POLL_SECONDS_FIRST
        while True:
            patience = min(max(deadline - clock(), POLL_SECONDS_MAX), self._transport.timeout)
            try:
                job = self._transport.call(request, patience)
            except Unavailable as error:
                if clock() < deadline:
                    raise
                raise WaitTimeout(f"{subject} was not seen to end within {timeout:g} s. {error}") from error
            if _is_accepted(job, subject):
                return
            left = deadline - clock()
            if left <= 0:
                raise WaitTimeout(f"{subject} is still {job['state']} after {timeout:g} s.")
            time.sleep(min(pause * between(0.5, 1), left))
            pause = min(2 * pause, POLL_SECONDS_MAX)

    def schedule(
        self,
        id: str,
        name: str,
        data: object = None,
        cron: str | None = None,
        zone: str | None = None,
        every: Duration | None = None,
        skip_unfinished: bool = False,
    ) -> None:
        """Creates or replaces a schedule, so an application may call it at each start. A pause stays.

        Args:
            id: Names the schedule in the whole cluster, and is the key of its jobs.
            name: Chooses the handler.
            data: Any value that JSON can hold.
            cron: The times, such as `"30 2 * * *"`.
            zone: The time zone of `cron`, such as `"Europe/Berlin"`. The default is UTC.
            every: The seconds between two jobs, in place of `cron`.
            skip_unfinished: Leaves a time out while the schedule's last job is not finished.
        """
        if (cron is None) == (every is None):
            raise ValueError("Give either cron or every.")
        body = {
            "queue": self.name,
            "value": job_value(name, data),
            "cron": cron,
            "zone": zone,
            "every_ms": None if every is None else _checks.seconds_as_ms("every", every),
            "skip_unfinished": skip_unfinished,
        }
        self._transport.call(Request("PUT", _schedule_path(id), body, since="0.4.0"))

    def unschedule(self, id: str) -> None:
        """Deletes a schedule of this queue. An unknown id is no error, but a schedule of another queue is."""
        request = Request("GET", _schedule_path(id), since="0.3.0")
        schedule = self._call_unless(request, NOT_FOUND)
        if schedule is None:
            return
        if schedule["queue"] != self.name:
            message = f"The schedule '{id}' belongs to the queue '{schedule['queue']}', not to '{self.name}'."
            raise KontikiError(message, 409, CONFLICT)
        self._call_unless(request._replace(method="DELETE"), NOT_FOUND, NO_QUEUE)

    def _show(self, query: str) -> Request:
        return Request("GET", f"{self._path}/job?{query}", since="0.3.0")

    def _call_unless(self, request: Request, *codes: int) -> Any:
        """Returns None in place of an error with one of these codes."""
        try:
            return self._transport.call(request)
        except KontikiError as error:
            if error.code in codes:
                return None
            raise


def _schedule_path(id: str) -> str:
    return "/api/schedules/" + quote(_checks.text("The id of a schedule", id), safe="")


def _is_accepted(job: JobInfo, subject: str) -> bool:
    """Returns False for a job that has not ended. Raises for every end but the acceptance."""
    outcome = "dead" if job["state"] == "dead" else job["outcome"]
    if outcome is None and job["state"] == "finished":
        raise KontikiError(f"{subject} has ended, and the queue has forgotten how.", 404, NOT_FOUND)
    if outcome is not None and outcome != "accepted":
        reason = job["last_error"]
        raise JobFailed(f"{subject} is {outcome}" + (f": {reason}" if reason else "."), outcome, reason)
    return outcome == "accepted"
