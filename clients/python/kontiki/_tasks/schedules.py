"""Keeps the schedules of a queue in line with the `cron` of its tasks. docs/design/libraries.md has the reasons."""
import json
import re
import time
import zlib
from collections.abc import Sequence
from typing import Any, NamedTuple

from .._engine.journal import logger
from .._errors import KontikiError, is_forbidden
from .._listing import listed
from .._queue import Queue
from .spec import TaskSpec

LEASE_SECONDS_MIN = 300
LEASE_SECONDS_MAX = 7200
ABANDONED_SECONDS = 86_400

Row = dict[str, Any]


class Lease(NamedTuple):
    """It shows that a worker still declares the schedule. It is stored in the data of the schedule's jobs."""

    declared_until: int  # in seconds since 1970
    declared_as: int  # a checksum of the schedule's options
    is_kept: int  # 1 if a running worker has written it, which shows that the application's workers may renew it


class Schedules:
    """Two versions of an application may run together. The schedules end up as the remaining version has them."""

    def __init__(self, queue: Queue, tasks: Sequence[TaskSpec]) -> None:
        self._queue = queue
        self._refused: set[str] = set()  # this user may not delete them
        self._unrenewable: set[str] = set()  # this user may not change them
        self._prefix = f"task.{queue.name}."
        self._known = {self._prefix + re.sub(r"[^A-Za-z0-9._]", lambda odd: f"-{ord(odd[0]):x}-", task.name): task
                       for task in tasks}
        self._wanted = {id: task for id, task in self._known.items()
                        if task.cron is not None and task.queue == queue.name}

    def declare(self) -> None:
        """For the start of a worker. A removed `cron` ends at once."""
        for id, row in self._renew(is_running=False).items():
            if id in self._known:
                self._delete(id, row, "its task has no cron in this worker")
            elif (lease := self._lease_of(row)) is None or not lease.is_kept:
                logger.warning("The schedule %s has no task here. To end it: kontiki schedule delete %s",
                               row["name"], row["name"])

    def keep(self) -> None:
        """A running worker calls it each minute. It deletes no schedule that another worker still declares."""
        for id, row in self._renew(is_running=True).items():
            lease = self._lease_of(row)
            if id in self._known and (lease is None or time.time() > lease.declared_until):
                self._delete(id, row, "its task has no cron in this worker")
            elif lease is not None and lease.is_kept and time.time() > lease.declared_until + ABANDONED_SECONDS:
                self._delete(id, row, "no worker has declared it for a day")

    def _renew(self, *, is_running: bool) -> dict[str, Row]:
        """Stores each wanted schedule that is missing, different, or half through its lease. Returns the others."""
        rows = self._rows()
        for id, task in self._wanted.items():
            row, now = rows.pop(id, None), time.time()
            options: Row = {"cron": task.cron, "zone": task.zone, "skip_unfinished": task.skip_unfinished,
                            "priority": task.priority}
            age = 0 if row is None else now - row["created_ms"] / 1000
            seconds = min(max(age, LEASE_SECONDS_MIN), LEASE_SECONDS_MAX)
            lease = Lease(round(now + seconds), zlib.crc32(json.dumps(options).encode()), int(is_running))
            held = None if row is None else self._lease_of(row)
            if (held is not None and held.declared_as == lease.declared_as and held.is_kept >= lease.is_kept
                    and held.declared_until > now + seconds / 2):
                continue
            if id in self._unrenewable and row is not None and _runs_as(row, task):
                continue
            try:
                self._queue.schedule(id, task.name, {"options": lease._asdict()}, **options)
            except KontikiError as error:
                # This user may not change it. It runs as wanted, and only its lease stays old.
                if is_forbidden(error) and row is not None and _runs_as(row, task):
                    self._unrenewable.add(id)
                    continue
                error.args = (f"The task {task.name!r} cannot be scheduled. {error}",)
                raise
        return rows

    def _lease_of(self, row: Row) -> Lease | None:
        """A schedule from a command, or from a library before 0.8, has none. Its value may have any form."""
        try:
            options = self._queue._encoder.decode(json.loads(row["value"])["data"])["options"]
            return Lease(*(int(options[name]) for name in Lease._fields))
        except Exception:
            return None

    def _delete(self, id: str, row: Row, reason: str) -> None:
        """A paused schedule stays. It adds no jobs, and would come back without its pause."""
        if row["paused"]:
            return
        try:
            self._queue.unschedule(id)
        except KontikiError as error:
            if not is_forbidden(error):
                raise
            if id not in self._refused:
                logger.warning("The schedule %s goes on, although %s. %s", row["name"], reason, error)
            self._refused.add(id)
        else:
            logger.warning("The schedule %s is deleted, because %s.", row["name"], reason)

    def _rows(self) -> dict[str, Row]:
        """Returns the schedules of tasks, by id."""
        transport = self._queue._transport
        return {row["name"].removeprefix(transport.prefix): row
                for row in listed(transport, "schedules", queue=self._queue._topic)
                if row["name"].startswith(transport.prefix + self._prefix)}


def _runs_as(row: Row, task: TaskSpec) -> bool:
    shown = row["cron"], row["zone"].casefold(), row["skip_unfinished"], row["priority"]
    return shown == (task.cron, (task.zone or "UTC").casefold(), task.skip_unfinished, task.priority or "normal")
