"""Runs Django's tasks in a worker."""
import inspect
import os
import socket
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from functools import partial
from typing import Any

import django
from asgiref.sync import ThreadSensitiveContext, sync_to_async
from django.apps import apps
from django.core.exceptions import ImproperlyConfigured
from django.db import close_old_connections, connections, reset_queries
from django.tasks import TaskContext, TaskResultStatus, task_backends
from django.tasks.base import TaskError
from django.tasks.signals import task_finished, task_started
from django.utils import timezone, translation

from .._engine.reasons import trace_of
from .._errors import HandlerTimeout
from .._job import Job, Reject, Snooze
from .._tasks.spec import arguments_of
from .._worker import Worker
from . import _declared
from ._backend import Backend
from ._results import CLASS_NOTE, AnyTask, as_enqueued, new_result, time_at, update, worker_ids


class Project:
    """The tasks of one backend, for the worker command."""

    def __init__(self, alias: str, modules: Sequence[str] = ()) -> None:
        if not apps.ready:  # in a child process
            django.setup()
        backend = task_backends[alias]
        if not isinstance(backend, Backend):
            raise ImproperlyConfigured(f"TASKS[{alias!r}] must have the BACKEND 'kontiki.django.Backend'.")
        self.options, self._backend = backend._options, backend
        _check_pooled_connections()
        _declared.discover([*self.options.imports, *modules])
        self._tasks = dict(_declared.TASKS)
        if not self._tasks:
            raise ImproperlyConfigured("The project has no task. Put tasks into an app's tasks.py, or name their "
                                       "modules in the option 'imports'.")
        self.options.check("task", self.options.tasks, ["*", *self._tasks])
        self.modules = sorted({task.func.__module__ for task in self._tasks.values()})
        self._specs = [self.options.spec_of(name, task.queue_name) for name, task in self._tasks.items()]
        for spec in self._specs:
            if spec.cron is not None:
                _check_takes_no_arguments(self._tasks[spec.name])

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
        self._sender, self._job, self._started_at = type(backend), job, time.time()
        self._result = update(
            new_result(as_enqueued(task, backend.alias, job.queue, job.data), job.id, job.data),
            status=TaskResultStatus.RUNNING, enqueued_at=time_at(job.added_at.timestamp()),
            started_at=time_at(self._started_at), last_attempted_at=time_at(self._started_at),
            worker_ids=worker_ids(job.attempt, f"{socket.gethostname()}:{os.getpid()}"))
        context = [TaskContext(task_result=self._result)] if task.takes_context else []
        self.call = partial(task.func, *context, *args, **kwargs)
        task_started.send_robust(self._sender, task_result=self._result)

    def succeed(self, value: object) -> dict[str, object]:
        """Returns the job's result."""
        if self._job.abort_reason is not None:
            self.fail(self._job.abort_reason)
        else:
            self._finish(status=TaskResultStatus.SUCCESSFUL, _return_value=value)
        return {"value": value, "started_at": self._started_at, "finished_at": time.time(),
                "worker": self._result.worker_ids[-1]}

    def fail(self, error: BaseException) -> None:
        """A task that will run again has not finished."""
        error = self._job.abort_reason or error
        # Django cannot import a nested class, such as a model's DoesNotExist.
        kind = next(base for base in type(error).__mro__ if "." not in base.__qualname__)
        path = f"{kind.__module__}.{kind.__qualname__}"
        self._result.errors.append(TaskError(exception_class_path=path, traceback=trace_of(error)))
        error.add_note(CLASS_NOTE + path)
        has_failed = isinstance(error, HandlerTimeout) if self._job.abort_reason else not isinstance(error, Snooze)
        if isinstance(error, Reject) or (has_failed and self._job.is_last_try):
            self._finish(status=TaskResultStatus.FAILED)

    def _finish(self, **fields: object) -> None:
        update(self._result, finished_at=time_at(time.time()), **fields)
        task_finished.send_robust(self._sender, task_result=self._result)


def _run(backend: Backend, task: AnyTask, job: Job[Any]) -> object:
    _drop_stale_connections()
    try:
        attempt = Attempt(backend, task, job)
        try:
            with ExitStack() as wrappers:
                for connection in connections.all():
                    if connection.vendor == "postgresql":
                        wrappers.enter_context(connection.execute_wrapper(partial(_execute, job)))
                value = attempt.call()
        except BaseException as error:
            attempt.fail(error)
            raise
        return attempt.succeed(value)
    finally:
        close_old_connections()
        reset_queries()
        translation.deactivate()  # the next task has the same thread
        timezone.deactivate()


def _execute(job: Job[Any], execute: Callable[..., Any], sql: str, params: Any, many: bool, context: Any) -> Any:
    """An abort interrupts only the client. PostgreSQL would finish the statement, and commit it."""
    try:
        return execute(sql, params, many, context)
    except BaseException as error:
        if error is job.abort_reason:
            context["connection"].connection.cancel()
        raise


async def _run_async(backend: Backend, task: AnyTask, job: Job[Any]) -> object:
    """Like a request under ASGI, each job has its own thread for the database."""
    async with ThreadSensitiveContext():
        try:
            attempt = await sync_to_async(Attempt)(backend, task, job)
            try:
                value = await attempt.call()
            except BaseException as error:
                await sync_to_async(attempt.fail)(error)
                raise
            return await sync_to_async(attempt.succeed)(value)
        finally:
            await sync_to_async(connections.close_all)()


def _check_takes_no_arguments(task: AnyTask) -> None:
    try:
        inspect.signature(task.func, follow_wrapped=False).bind(*[None] * task.takes_context)
    except TypeError as error:
        raise ImproperlyConfigured(f"The task {task.module_path!r} has a cron, and so gets no arguments: "
                                   f"{error}.") from None


def _check_pooled_connections() -> None:
    """A pool hands out the connections that a restart of the database has ended, unless it checks them."""
    for connection in connections.all():
        close_pool = getattr(connection, "close_pool", None)
        given = connection.settings_dict
        if close_pool and given["OPTIONS"].get("pool") and not given["CONN_HEALTH_CHECKS"]:
            given["CONN_HEALTH_CHECKS"] = True
            connection.close()
            close_pool()  # the next one has the check


def _drop_stale_connections() -> None:
    """Without CONN_HEALTH_CHECKS, Django notices a restart of the database only by a failed query."""
    close_old_connections()
    for connection in connections.all(initialized_only=True):
        if connection.connection is not None and not connection.is_usable():
            connection.close()
