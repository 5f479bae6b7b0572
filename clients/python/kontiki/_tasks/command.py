"""The flags and the life of a worker command."""
import argparse
import logging
import operator
import os
import re
import signal
import sys
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager, nullcontext
from functools import partial
from typing import Any, Protocol

from .._client import Client
from .._engine.handlers import Handlers
from .._engine.journal import logger, subject_of
from .._errors import NO_QUEUE, KontikiError, Unavailable
from .._hooks import Hook
from .._job import Job
from .._time import between, clock
from .._worker import Worker

PROCESSES_USUAL_MAX = 8  # a container often sees all cores of its host

SetUp = Callable[[Callable[[], None]], None]


class Tasks(Protocol):
    @property
    def client(self) -> Client:
        """The worker's client."""

    def _queue_names(self) -> list[str]:
        """The queues that the application names."""

    def declare(self, queues: Sequence[str] | None = None) -> None:
        """Sends the requests that must precede the worker's start."""

    def worker(self, queues: Sequence[str] | None = None, **options: Any) -> Worker:
        """Sends no request."""


class SuccessLog(Hook):
    """The worker itself logs all other outcomes."""

    @contextmanager
    def around_run(self, job: Job[Any]) -> Iterator[None]:
        began = clock()
        yield
        if not job.aborted.is_set():
            logger.info("%s has succeeded in %.3f s.", subject_of(job), clock() - began)


def add_flags(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--queues", type=lambda text: text.split(","), metavar="A,B",
                        help="in strict order, or with weights as a:3,b:1 (default: all, with equal weights)")
    slots = parser.add_mutually_exclusive_group()
    slots.add_argument("--processes", type=int, metavar="N",
                       help=f"child processes (default: one for each core, at most {PROCESSES_USUAL_MAX})")
    slots.add_argument("--threads", type=int, metavar="N", help="run so many jobs at once in this process instead")
    parser.add_argument("--prefetch", type=int, metavar="N",
                        help="lock so many jobs beyond the slots (default: about 20 ms of quick jobs)")
    parser.add_argument("--max-jobs", type=int, metavar="N", help="replace a child after so many jobs")
    parser.add_argument("--max-memory", type=_size, metavar="SIZE",
                        help="replace a child that is larger after a job, such as 500M")
    parser.add_argument("--grace", type=float, default=25, metavar="SECONDS",
                        help="the time that running jobs get after SIGTERM (default: 25)")
    ends = parser.add_mutually_exclusive_group()
    ends.add_argument("--burst", action="store_true", help="exit once no job is ready or running")
    ends.add_argument("--reload", action="store_true",
                      help="for development: restart when a Python file below the current folder changes")
    parser.add_argument("--name", help="the worker's name in the console (default: HOST:PID)")
    parser.add_argument("--log-level", type=str.upper, choices=("INFO", "WARNING", "ERROR"),
                        help="of the loggers kontiki and django.tasks (default: INFO)")


def run(load: Callable[[], Tasks], flags: Mapping[str, Any],
        beside: AbstractContextManager[object] = nullcontext(), set_up: SetUp | None = None) -> None:
    """Each child calls `load` again, within `set_up`. A fork would inherit the parent's connections and threads."""
    names = "queues", "max_jobs", "max_memory", "grace", "name", "burst", "prefetch"
    options = {name: flags[name] for name in names}
    if flags["threads"] is not None:
        options["concurrency"] = flags["threads"]
    else:
        usual = min(os.cpu_count() or 1, PROCESSES_USUAL_MAX)
        options.update(processes=usual if flags["processes"] is None else flags["processes"], start_method="spawn")
    tasks = load()
    worker = _logging_worker(tasks, flags["log_level"], options)
    worker._handlers.rebuild = partial(_rebuild, set_up or operator.call, load, flags["log_level"], options)
    logger.info("Declaring the queues %s.", ", ".join(worker._routes.names))
    _declare(tasks, worker._routes.names)
    with beside:
        worker.run()


def _declare(tasks: Tasks, queues: list[str]) -> None:
    """Waits for a broker, as a worker does."""
    earlier = signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))  # the first process of a container has no default
    try:
        while True:
            try:
                _check_spelling(tasks, queues)
                return tasks.declare(queues)
            except Unavailable as error:
                logger.warning("%s", error)
                time.sleep(between(0.5, 1))
    except KeyboardInterrupt:
        sys.exit(128 + signal.SIGINT)
    finally:
        signal.signal(signal.SIGTERM, earlier)


def _check_spelling(tasks: Tasks, queues: list[str]) -> None:
    """Only a queue that the application names is created. Any other one must exist."""
    known = tasks._queue_names()
    for name in sorted(set(queues) - set(known)):
        try:
            tasks.client.queue(name)._rules()
        except KontikiError as error:
            if error.code != NO_QUEUE:
                raise
            raise ValueError(f"The queue {name!r} does not exist, and the application names only {', '.join(known)}. "
                             "Correct --queues, or name the queue in the option rules.") from None


def _rebuild(set_up: SetUp, load: Callable[[], Tasks], level: str | None, options: dict[str, Any],
             serve: Callable[[Handlers], None]) -> None:
    set_up(lambda: serve(_logging_worker(load(), level, options)._handlers))


def _logging_worker(tasks: Tasks, level: str | None, options: dict[str, Any]) -> Worker:
    if not logger.hasHandlers():
        logging.basicConfig(format="%(asctime)s %(levelname)s %(name)s: %(message)s")
    logger.setLevel(level or logger.level or logging.INFO)
    if level:
        logging.getLogger("django.tasks").setLevel(level)  # it has its own lines for each job
    logger.disabled = False  # dictConfig disables all earlier loggers by default
    worker = tasks.worker(**options)
    worker._handlers.hooks = (SuccessLog(), *worker._handlers.hooks)
    return worker


def _size(text: str) -> int:
    if not (size := re.fullmatch(r"([0-9]+)([KMG])(I?B)?", text.upper())):
        raise argparse.ArgumentTypeError(f"{text!r} is no size. Write it as 500M or 2G.")
    return int(size[1]) << {"K": 10, "M": 20, "G": 30}[size[2]]
