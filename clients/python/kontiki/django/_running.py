"""Runs Django's tasks in a worker."""
import inspect
import os
import socket
import time
from collections.abc import Sequence
from functools import partial
from typing import Any

import django
from asgiref.sync import sync_to_async
from django.apps import apps
from django.core.exceptions import ImproperlyConfigured
from django.tasks import TaskContext, TaskResultStatus, task_backends
from django.tasks.base import TaskError
from django.tasks.signals import task_finished, task_started
from django.utils import timezone, translation
from django.utils.json import normalize_json

from .._client import Client
from .._encoder import bounded_json
from .._engine.journal import logger, subject_of
from .._engine.reasons import trace_of
from .._engine.verdict import REASON_BYTES_MAX, RESULT_BYTES_MAX
from .._errors import HandlerTimeout, LockLost
from .._job import Job, Snooze, rejects, ungrouped
from .._steps.errors import Suspended
from .._tasks.connections import check_pools, fresh_connections, own_connections
from .._tasks.spec import arguments_of, signature_of
from .._worker import Worker
from . import _declared, _outbox
from ._backend import Backend
from ._results import (
    CLASS_NOTE,
    AnyTask,
    as_enqueued,
    level_of,
    new_result,
    time_at,
    update,
    value_of_member,
    worker_ids,
)


class Project:
    """The tasks of one backend, for the worker command."""

    def __init__(self, alias: str, modules: Sequence[str] = ()) -> None:
        if not apps.ready:  # in a child process
            django.setup()
        backend = task_backends[alias]
        if not isinstance(backend, Backend):
            raise ImproperlyConfigured(f"TASKS[{alias!r}] must have the BACKEND 'kontiki.django.Backend'.")
        self.options, self._backend = backend._options, backend
        check_pools()
        _declared.discover([*self.options.imports, *modules])
        self._tasks = dict(_declared.TASKS)
        if not self._tasks:
            raise ImproperlyConfigured("The project has no task. Put tasks into an app's tasks.py, or name their "
                                       "modules in the option 'imports'.")
        self.options.check("task", self.options.tasks, ["*", *self._tasks])
        self.modules = sorted({task.func.__module__ for task in self._tasks.values()})
        self._specs = [self.options.spec_of(name, task.queue_name, level_of(task.priority))
                       for name, task in self._tasks.items()]
        for spec in self._specs:
            if spec.cron is not None:
                _check_takes_no_arguments(self._tasks[spec.name])

    @property
    def client(self) -> Client:
        return self._backend.client

    def _queue_names(self) -> list[str]:
        return sorted(self._backend.queues or {spec.queue for spec in self._specs} | set(self.options.queues.rules))

    def declare(self, queues: Sequence[str] | None = None) -> None:
        for name in queues or ():
            self.options.queues.prepare(name, self._specs)

    def worker(self, queues: Sequence[str] | None = None, **options: Any) -> Worker:
        names = self._backend.queues or {spec.queue for spec in self._specs}
        worker = Worker(self._backend.client, queues or [f"{name}:1" for name in sorted(names)], **options)
        if self._backend.queues and (unknown := set(worker._routes.names) - names):
            raise ValueError(f"The queue {min(unknown)!r} is not in the backend's QUEUES.")
        for spec in self._specs:
            task = self._tasks[spec.name]
            run: Any = _run_async if inspect.iscoroutinefunction(task.func) else _run
            self.options.queues.handle(worker, spec, partial(run, self._backend, task))
        return worker


class Attempt:
    """One try, with Django's signals. Django logs the exception of a receiver, and the task is not affected."""

    def __init__(self, backend: Backend, task: AnyTask, job: Job[Any]) -> None:
        args, kwargs = arguments_of(job)
        job._members.unwrap = value_of_member
        self._sender, self._job, self._started_at = type(backend), job, time.time()
        self._encoder = backend.client._extensions.encoder
        self._result = update(
            new_result(as_enqueued(task, backend.alias, job.queue, job.data), job.id, job.data),
            status=TaskResultStatus.RUNNING, enqueued_at=time_at(job.added_at.timestamp()),
            started_at=time_at(self._started_at), last_attempted_at=time_at(self._started_at),
            worker_ids=worker_ids(job.attempt, f"{socket.gethostname()}:{os.getpid()}"))
        context = [TaskContext(task_result=self._result)] if task.takes_context else []
        self.call = partial(task.func, *context, *args, **kwargs)
        task_started.send_robust(self._sender, task_result=self._result)

    def succeed(self, value: object) -> dict[str, object]:
        """Returns the job's result. A value that cannot be stored fails the task, but does not make it run again."""
        result: dict[str, object] = {"started_at": self._started_at, "finished_at": time.time(),
                                     "worker": self._result.worker_ids[-1]}
        if self._job.abort_reason is not None:
            self.fail(self._job.abort_reason)
            return result
        try:
            encoded = normalize_json(self._encoder.encode(value))
            bounded_json("A task's result", {**result, "value": encoded}, RESULT_BYTES_MAX)
            value = self._encoder.decode(encoded)
        except Exception as error:
            logger.error("%s has returned a value that cannot be stored: %s", subject_of(self._job), error)
            noted = self._note(error)
            self._finish(status=TaskResultStatus.FAILED)
            return {**result, "error": noted.exception_class_path, "traceback": noted.traceback[-REASON_BYTES_MAX:]}
        self._finish(status=TaskResultStatus.SUCCESSFUL, _return_value=value)
        return {"value": value, **result}

    def fail(self, error: BaseException) -> None:
        """A task that will run again has not finished."""
        error = self._job.abort_reason or ungrouped(error)
        error.add_note(CLASS_NOTE + self._note(error).exception_class_path)
        has_failed = (isinstance(error, HandlerTimeout) if self._job.abort_reason
                      else not isinstance(error, (LockLost, Snooze, Suspended)))
        if rejects(error) or (has_failed and self._job.is_last_try):
            self._finish(status=TaskResultStatus.FAILED)

    def _note(self, error: BaseException) -> TaskError:
        # Django cannot import a nested class, such as a model's DoesNotExist.
        kind = next(base for base in type(error).__mro__ if "." not in base.__qualname__)
        noted = TaskError(exception_class_path=f"{kind.__module__}.{kind.__qualname__}", traceback=trace_of(error))
        self._result.errors.append(noted)
        return noted

    def _finish(self, **fields: object) -> None:
        update(self._result, finished_at=time_at(time.time()), **fields)
        task_finished.send_robust(self._sender, task_result=self._result)


def _run(backend: Backend, task: AnyTask, job: Job[Any]) -> object:
    try:
        with fresh_connections(job):
            attempt = Attempt(backend, task, job)
            try:
                with job._hold:
                    value = attempt.call()
                _outbox.await_own_members(job)
            except BaseException as error:
                attempt.fail(error)
                raise
            return attempt.succeed(value)
    finally:
        translation.deactivate()  # the next task has the same thread
        timezone.deactivate()


async def _run_async(backend: Backend, task: AnyTask, job: Job[Any]) -> object:
    async with own_connections(job):
        attempt = await sync_to_async(Attempt)(backend, task, job)
        try:
            async with job._hold:
                value = await attempt.call()
            if job.batch is not None:
                await sync_to_async(_outbox.await_own_members)(job)
        except BaseException as error:
            await sync_to_async(attempt.fail)(error)
            raise
        return await sync_to_async(attempt.succeed)(value)


def _check_takes_no_arguments(task: AnyTask) -> None:
    try:
        signature_of(task.func).bind(*[None] * task.takes_context)
    except TypeError as error:
        raise ImproperlyConfigured(f"The task {task.module_path!r} has a cron, and so gets no arguments: "
                                   f"{error}.") from None
