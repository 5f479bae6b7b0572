"""Declares the queues and schedules of an application's tasks."""
import asyncio
import os
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import Any

from .._client import Client
from .._engine.journal import logger
from .._errors import NO_QUEUE, KontikiError, is_final
from .._job import Job
from .._new_job import Added, PackedJob
from .._queue import Queue
from .._worker import Worker
from .schedules import Schedules
from .spec import TaskSpec

DAY_MS = 86_400_000
TRIES_USUAL = 5
TRIES_MAX = 1000  # of a queue
KEEP_MS_USUAL = 60_000


def default_urls() -> list[str]:
    return [url.strip() for url in (os.environ.get("KONTIKI_URL") or "http://localhost:9094").split(",")]


class QueueOfTasks(Queue):
    """It declares itself before an add."""

    def __init__(self, queues: "Queues", name: str) -> None:
        client = queues.client
        super().__init__(client._transport, client._adder, name, client._extensions, client._watchers)
        self._queues = queues

    def _declare(self) -> None:
        self._queues.declare(self.name)

    def _store(self, jobs: list[PackedJob]) -> list[Added]:
        with self._queues.noting_refusals(self.name):
            self._queues.declare(self.name)
            return super()._store(jobs)

    async def _store_async(self, jobs: list[PackedJob]) -> list[Added]:
        with self._queues.noting_refusals(self.name):
            if not self._queues.is_declared(self.name):
                await asyncio.to_thread(self._queues.declare, self.name)
            return await super()._store_async(jobs)


class Queues:
    """Each process declares a queue at its first use, never at an import. Threads may share this."""

    def __init__(self, client: Client, rules: Mapping[str, Mapping[str, Any]], keep_ms: int | None = None) -> None:
        """A queue gets `keep_ms` unless somebody has chosen another time."""
        self.client = client
        self.rules = rules
        self._keep_ms = keep_ms
        self._schedules: dict[str, Schedules] = {}
        self._declared: set[str] = set()

    def queue(self, name: str) -> Queue:
        return QueueOfTasks(self, name)

    @contextmanager
    def using(self, name: str) -> Iterator[Queue]:
        self.declare(name)
        with self.noting_refusals(name):
            yield self.queue(name)

    @contextmanager
    def noting_refusals(self, name: str) -> Iterator[None]:
        """A queue that was deleted is declared again at its next use."""
        try:
            yield
        except KontikiError as error:
            if error.code == NO_QUEUE:
                self._declared.discard(name)
            raise

    def is_declared(self, name: str) -> bool:
        return name in self._declared

    def handle(self, worker: Worker, task: TaskSpec, function: Callable[[Job[Any]], object]) -> None:
        worker.handle(task.name, function, self._tries_of(task), task.timeout, backoff=task.backoff)
        worker._options.upkeep = self.keep_schedules

    def prepare(self, name: str, tasks: Sequence[TaskSpec]) -> None:
        """Declares all that a worker of the queue needs."""
        with self.using(name) as queue:
            if self.client._transport.has_rules:
                self._allow_tries(queue, tasks)
                schedules = Schedules(queue, tasks)
                schedules.declare()
                self._schedules[name] = schedules

    def keep_schedules(self) -> None:
        for name, schedules in self._schedules.copy().items():
            try:
                schedules.keep()
            except KontikiError as error:
                logger.warning("The schedules of the queue %r are checked again in a minute. %s", name, error)

    def declare(self, name: str) -> None:
        """It blocks, unless the queue is declared already."""
        if name in self._declared:
            return
        queue, rules = self.client.queue(name), self.rules.get(name, {})
        queue.ensure(**rules)
        if (self._keep_ms is not None and "keep_ms" not in rules and self.client._transport.has_rules
                and queue._rules().get("keep_ms", KEEP_MS_USUAL) == KEEP_MS_USUAL):
            with _warning(f"The queue {name!r} works without keep_ms={self._keep_ms}"):
                queue.ensure(keep_ms=self._keep_ms)
        self._declared.add(name)

    def _tries_of(self, task: TaskSpec) -> int | None:
        return task.tries or (None if "tries" in self.rules.get(task.queue, {}) else TRIES_USUAL)

    def _allow_tries(self, queue: Queue, tasks: Sequence[TaskSpec]) -> None:
        """The queue gets a spare try, so that the death of a worker costs no task its last one.

        All tasks count, because `using` can send each to this queue.
        """
        most = max((self._tries_of(task) or 0 for task in tasks), default=0)
        if "tries" not in self.rules.get(queue.name, {}) and (queue._rules()["tries"] or TRIES_MAX) <= most:
            with _warning(f"The queue {queue.name!r} keeps its tries"):
                queue.ensure(tries=min(most + 1, TRIES_MAX))
        tries = queue._rules()["tries"]
        for task in tasks:
            if task.queue == queue.name and tries is not None and (task.tries or 0) > tries:
                raise KontikiError(f"The task {task.name!r} has {task.tries} tries, but the queue {queue.name!r} "
                                   f"allows only {tries}. Raise the queue's tries.")


@contextmanager
def _warning(consequence: str) -> Iterator[None]:
    """For a rule that the application has not asked for. A missing permission or another rule may prevent it."""
    try:
        yield
    except KontikiError as error:
        if not is_final(error):
            raise
        logger.warning("%s: %s", consequence, error)
