"""A worker's log, and its calls of `on_error`."""
import logging
from collections.abc import Callable
from dataclasses import dataclass, field
from signal import SIGINT
from typing import Any

from .._job import Job, Reject, Retry
from .._log import escape_controls
from .lease import Lease
from .stop import Stop
from .verdict import Verdict

logger = logging.getLogger("kontiki")
logger.addFilter(escape_controls)


@dataclass
class Journal:
    """Each method may block, so the loop calls them through the Reporter."""

    worker: str
    on_error: Callable[[BaseException, Job[Any] | None], object] | None
    listeners: dict[str, list[Callable[..., object]]] = field(default_factory=lambda: {"completed": [], "failed": []})

    def tell(self, event: str, *arguments: object) -> None:
        for listener in self.listeners[event]:
            try:
                listener(*arguments)
            except BaseException:
                logger.exception("A listener for %r has failed", event)

    def started(self, queues: list[str], concurrency: int) -> None:
        logger.info("The worker %s has started: queues %s; concurrency %d.",
                    self.worker, ", ".join(queues), concurrency)

    def stopping(self, stop: Stop, running: int) -> None:
        hint = " Press Ctrl-C again to give them back now." if running and stop.signal == SIGINT else ""
        logger.log(logging.WARNING if running and stop.signal else logging.INFO,
                   "The worker %s is stopping. %d running job(s) get %g s.%s", self.worker, running, stop.grace, hint)

    def stopped(self, failure: Exception | None) -> None:
        if failure is None:
            logger.info("The worker %s has stopped.", self.worker)
        else:  # nobody may be waiting for the thread or the task that raises it
            logger.error("The worker %s has stopped: %s", self.worker, failure)

    def suspect(self, lease: Lease) -> None:
        logger.warning("%s has its last try after a crash. It starts once no other job runs.",
                       subject_of(lease.job))

    def lacks_tries(self, lease: Lease) -> None:
        logger.warning("%s asks for more tries, but its queue or subscription runs each job only once. "
                       "Raise those tries with ensure.", subject_of(lease.job))

    def error(self, error: BaseException, lease: Lease | None = None, verdict: Verdict | None = None) -> None:
        if lease is not None and verdict is not None and verdict.kind in ("release", "reject"):
            self.tell("failed", lease.job, error, verdict.kind == "reject" or lease.has_no_retry)
        is_chosen = isinstance(error, (Reject, Retry))
        if self.on_error is not None and not is_chosen:
            try:
                self.on_error(error, lease.job if lease else None)
            except BaseException:
                logger.exception("on_error has failed")
        elif lease is None:
            logger.warning("%s", error)
        elif verdict is None or verdict.reason is None:
            logger.warning("%s: %r", subject_of(lease.job), str(error))
        else:
            is_dead = verdict.kind == "reject" or lease.has_no_retry
            line, _, trace = verdict.reason.partition("\n")
            logger.log(logging.WARNING if is_chosen and not is_dead else logging.ERROR, "%s %s try %d: %r",
                       subject_of(lease.job), "is dead after" if is_dead else "has failed in", lease.job.attempt, line,
                       exc_info=error if trace else None)


def subject_of(job: Job[Any]) -> str:
    return f"The job {job.id!r} ({job.name!r:.200}) of the queue {job.queue!r}"
