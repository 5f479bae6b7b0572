"""Enqueues Django's tasks, and reads their results."""
import json
import os
import re
import time
from collections.abc import Callable
from typing import Any, cast

from django.core.checks import CheckMessage
from django.db import transaction
from django.tasks import TaskResult
from django.tasks.backends.base import BaseTaskBackend
from django.tasks.base import TaskError
from django.tasks.exceptions import TaskResultDoesNotExist
from django.tasks.signals import task_enqueued
from django.utils import timezone
from django.utils.json import normalize_json

from .. import _checks
from .._child_import import refuse_add_at_import
from .._client import Client
from .._encoder import bounded_json
from .._errors import NO_QUEUE, KontikiError, is_final
from .._new_job import NewJob
from .._transport import Request
from .._types import JobInfo, Place
from . import _declared, _outbox
from ._committer import committer_of
from ._options import options_of
from ._results import AnyResult, AnyTask, as_enqueued, data_of, level_of, new_result, time_at, update, with_state
from ._system_checks import outbox_errors
from ._using import options_in

ID_BYTES_MAX = 1024
LETTER_PAUSES = 0.01, 0.04, 0.15, 0.3


class Backend(BaseTaskBackend):
    """The inherited `aenqueue` runs on the thread that has the caller's transaction."""

    supports_defer = True
    supports_async_task = True
    supports_get_result = True
    supports_priority = True
    supports_batches = True

    def __init__(self, alias: str, params: dict[str, Any]) -> None:
        super().__init__(alias, params)
        self._options = options_of(alias, self.options)
        if self.queues:
            self._options.check("queue", self.options.get("rules", ()), self.queues)

    @property
    def client(self) -> Client:
        """For the other calls of a queue. The id of a TaskResult is `QUEUE:ID`."""
        return self._options.queues.client

    def check(self, **kwargs: Any) -> list[CheckMessage]:
        return list(outbox_errors(self._options))

    def validate_task(self, task: AnyTask) -> None:
        super().validate_task(task)
        _checks.queue_name(task.queue_name)
        _declared.note(task)

    def enqueue(self, task: AnyTask, args: Any, kwargs: dict[str, Any]) -> "TaskResult[Any, Any]":
        job, result = self._prepare(task, args, kwargs)
        self._enqueue([job], [result])
        return result

    def _prepare(self, task: AnyTask, args: Any, kwargs: dict[str, Any]) -> tuple[NewJob, AnyResult]:
        self.validate_task(task)
        options, encoder = self._options, self.client._extensions.encoder
        token, chosen = os.urandom(16).hex(), options_in(task)
        own_id = chosen.get("unique_id") or chosen.get("id")
        # Bad arguments fail here, before the commit. The copy ignores later changes of the arguments.
        encoded = normalize_json(encoder.encode(data_of(task, args, kwargs, own_id and token)))
        what = f"By the option max_bytes, the arguments of {task.module_path}"
        data = encoder.decode(json.loads(bounded_json(what, encoded, options.max_bytes)))
        job = NewJob(name=task.module_path, data=data, token=token, priority=level_of(task.priority),
                     delay=task.run_after)
        job.update(cast(NewJob, chosen))
        return job, new_result(task, own_id or token, data)

    def _enqueue(self, jobs: list[NewJob], results: list[AnyResult], *, is_flow: bool = False) -> None:
        """The jobs have one queue, and keep their order."""
        options = self._options
        queue = options.queues.queue(results[0].task.queue_name)
        refuse_add_at_import(queue.name)

        def finish() -> None:
            for result in results:
                task_enqueued.send(type(self), task_result=update(result, enqueued_at=timezone.now()))

        def add_at_commit(staged: list[NewJob]) -> None:
            queue.add_staged(staged)
            finish()

        if options.enqueue == "outbox":
            committer = committer_of(options)
            committer.note(_outbox.store(options, queue.name, jobs, is_flow=is_flow))
            _after_commit(options.database, committer.relay)
            _after_commit(options.database, finish)
        elif options.enqueue == "on_commit" and transaction.get_connection(options.database).in_atomic_block:
            # The hooks run now, because the caller's tenant, language and span may be gone at the commit.
            with queue._staging(jobs) as staged:
                pass
            transaction.on_commit(lambda: add_at_commit(staged), options.database)
        else:
            queue.add_many(jobs)
            finish()

    def get_result(self, result_id: str) -> AnyResult:
        queue, id = self._split(result_id)
        # The row comes first, because a relay deletes it only after the add.
        row = _outbox.rows_by_id(self._options, queue, id).last() if self._options.enqueue == "outbox" else None
        job = self._find(queue, id) if row is None or row.claims else None
        if row is not None and job is not None and not _outbox.is_job_of(row.job, job):
            job = None
        text = job.get("value") if job is not None else row and json.loads(row.job)["value"]
        if not text or (job is not None and job["name"] is None):
            raise TaskResultDoesNotExist(result_id)
        value = json.loads(text)
        if value["name"] not in _declared.TASKS:
            _declared.discover(self._options.imports)
        if (task := _declared.TASKS.get(value["name"])) is None:
            raise TaskResultDoesNotExist(f"{result_id} belongs to {value['name']!r}, which is no task of this project.")
        data = self.client._extensions.encoder.decode(value.get("data"))
        result = new_result(as_enqueued(task, self.alias, queue, data), id, data)
        if job is None and row is not None and row.error:
            result.errors.append(TaskError(exception_class_path="kontiki.KontikiError", traceback=row.error))
        if job is not None and with_state(result, job).is_finished and result.finished_at is None:
            update(result, finished_at=time_at(self._death_of(queue, job)))
        return result

    def get_progress(self, result_id: str) -> Any:
        """Returns the newest progress of a running task, or None."""
        job = self._find(*self._split(result_id))
        return None if job is None else job["progress"]

    def cancel(self, result_id: str) -> bool:
        """Ends a task, also one in the outbox. Returns False if it is unknown or over."""
        queue, id = self._split(result_id)
        row = _outbox.withdraw(self._options, queue, id) if self._options.enqueue == "outbox" else None
        # Several jobs may share an id that the caller has chosen.
        is_shared = row is not None and row.token != id
        if (row is not None and not row.claims and not is_shared) or self._find(queue, id) is None:
            return row is not None
        return self.client.queue(queue).cancel(id) or is_shared

    def _split(self, result_id: str) -> tuple[str, str]:
        parts = re.fullmatch(r"([\w.-]{1,249}):([^\ud800-\udfff]+)", str(result_id), re.ASCII)
        if parts is None or len(parts[2].encode()) > ID_BYTES_MAX or (self.queues and parts[1] not in self.queues):
            raise TaskResultDoesNotExist(result_id)
        return parts[1], parts[2]

    def _letter_of(self, name: str, job: JobInfo) -> dict[str, Any] | None:
        """A broker writes the letter a moment after the job's death. A user who may not count letters does not wait."""
        queue = self.client.queue(name)
        if job["letter"] is not None or job["state"] != "dead" or queue._rules().get("dead") is None:
            return job["letter"]
        for pause in LETTER_PAUSES:
            time.sleep(pause)
            if (found := queue._find(Place(job["partition"], job["offset"]))) and found["letter"] is not None:
                return found["letter"]
        return None

    def _death_of(self, queue: str, job: JobInfo) -> float | None:
        """A dead job has ended at the time of its letter. None if there is no letter that this user may read."""
        if (letter := self._letter_of(queue, job)) is None:
            return None
        path = "/api/topics/{topic}/messages?partition={partition}&from={offset}&limit=1".format(**letter)
        try:
            found = self.client._transport.call(Request("GET", path))["messages"]
        except KontikiError as error:
            if is_final(error):
                return None
            raise
        return next((one["timestamp_ms"] / 1000 for one in found if one["offset"] == letter["offset"]), None)

    def _find(self, queue: str, id: str) -> JobInfo | None:
        try:
            return self.client.queue(queue).get(id)
        except KontikiError as error:
            if error.code == NO_QUEUE:
                return None
            raise


def _after_commit(database: str, function: Callable[[], None]) -> None:
    if transaction.get_connection(database).in_atomic_block:
        transaction.on_commit(function, database)
    else:
        function()
