"""Declares the queues and schedules of an application's tasks."""
import asyncio
import os
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import partial
from typing import Any

from .._client import Client
from .._engine.journal import logger
from .._errors import NO_QUEUE, KontikiError, Unavailable, is_final
from .._job import Job
from .._limits import tries_in
from .._new_job import Added, PackedJob, uses_batches
from .._queue import Queue
from .._worker import Worker
from .schedules import Schedules
from .spec import TaskSpec

DAY_MS = 86_400_000
TRIES_USUAL = 5
TRIES_MAX = 1000  # of a queue
BROKER_DEFAULTS = {"results_ms": 0, "priorities": False, "keep_ms": 60_000}


def default_urls() -> list[str]:
    return [url.strip() for url in (os.environ.get("KONTIKI_URL") or "http://localhost:9094").split(",")]


class QueueOfTasks(Queue):
    """It declares itself before an add, and sets the rule `batches` before the first job that needs it."""

    def __init__(self, queues: "Queues", name: str) -> None:
        client = queues.client
        super().__init__(client._transport, client._adder, name, client._extensions, client._watchers)
        self._queues = queues

    def _store(self, jobs: list[PackedJob]) -> list[Added]:
        with self._queues.noting_refusals(self.name):
            for declare in self._queues.steps_before(self.name, jobs):
                declare()
            return super()._store(jobs)

    async def _store_async(self, jobs: list[PackedJob]) -> list[Added]:
        with self._queues.noting_refusals(self.name):
            for declare in self._queues.steps_before(self.name, jobs):
                await asyncio.to_thread(declare)
            return await super()._store_async(jobs)


class Queues:
    """Each process declares a queue at its first use, never at an import. Threads may share this."""

    def __init__(self, client: Client, rules: Mapping[str, Mapping[str, Any]], **defaults: Any) -> None:
        self.client = client
        self.rules = rules
        self._defaults = {"results_ms": DAY_MS, "priorities": True, **defaults}
        self._schedules: dict[str, Schedules] = {}
        self._declared: set[str] = set()
        self._with_batches: set[str] = set()
        self._most_job_tries: dict[str, int] = {}

    def queue(self, name: str) -> Queue:
        return QueueOfTasks(self, name)

    @contextmanager
    def using(self, name: str) -> Iterator[Queue]:
        self._declare(name)
        with self.noting_refusals(name):
            yield self.queue(name)

    @contextmanager
    def noting_refusals(self, name: str) -> Iterator[None]:
        """A queue that was deleted is declared again at its next use. One that was made anew may lack a rule."""
        try:
            yield
        except KontikiError as error:
            if error.code == NO_QUEUE:
                self._declared.discard(name)
                self._most_job_tries.pop(name, None)
            if error.code == NO_QUEUE or error.status == 400:
                self._with_batches.discard(name)
            raise

    def steps_before(self, name: str, jobs: list[PackedJob]) -> Iterator[Callable[[], None]]:
        """Each of them blocks. Only a queue with flows gets the rule, because it forbids further partitions."""
        if name not in self._declared:
            yield partial(self._declare, name)
        if name not in self._with_batches and uses_batches(jobs):
            yield partial(self._allow_batches, name)
        if (tries := max((tries_in(job.json) for job in jobs), default=0)) > self._most_job_tries.get(name, 0):
            yield partial(self._allow_job_tries, name, tries)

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

    def _declare(self, name: str) -> None:
        if name in self._declared or not self.client._transport.has_rules:
            return
        queue, rules = self.client.queue(name), self.rules.get(name, {})
        queue.ensure(**rules)
        found = queue._rules()
        for rule, value in self._defaults.items():
            is_chosen = rule in rules or found.get(rule, BROKER_DEFAULTS[rule]) != BROKER_DEFAULTS[rule]
            if not is_chosen and not (rule == "priorities" and (found["ordered"] or found["partitions"] > 1)):
                with _warning(f"The queue {name!r} works without {rule}={value}"):
                    queue.ensure(**{rule: value})
        self._declared.add(name)

    def _allow_batches(self, name: str) -> None:
        try:
            self.client.queue(name).ensure(batches=self.rules.get(name, {}).get("batches", True))
        except KontikiError as error:
            error.args = (f"No job is stored, because the queue {name!r} cannot get the setting batches. {error}",)
            if isinstance(error, Unavailable):
                error.may_have_effect = False
            raise
        self._with_batches.add(name)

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

    def _allow_job_tries(self, name: str, wanted: int) -> None:
        """A job's own tries raise the queue's, as those of a task do. The application's rules stay."""
        if self.client._transport.has_rules:
            queue = self.client.queue(name)
            with _warning(f"A job asks for {wanted} tries, but the queue {name!r} keeps its tries"):
                tries = queue._rules()["tries"]
                if tries is not None and tries <= wanted and "tries" not in self.rules.get(name, {}):
                    queue.ensure(tries=(tries := min(wanted + 1, TRIES_MAX)))
                if tries is not None and tries < wanted:
                    logger.warning("A job asks for %d tries, but the queue %r allows only %d.", wanted, name, tries)
        self._most_job_tries[name] = wanted


@contextmanager
def _warning(consequence: str) -> Iterator[None]:
    """For a rule that the application has not asked for. A missing permission or another rule may prevent it."""
    try:
        yield
    except KontikiError as error:
        if not is_final(error):
            raise
        logger.warning("%s: %s", consequence, error)
