"""Runs handlers in child processes."""
import atexit
import math
import multiprocessing
import os
import sys
import threading
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass

from .. import _checks
from .._errors import HandlerCrashed, KontikiError
from .._time import clock
from .child import Child
from .child_main import READY, Answer
from .handlers import Handler, Handlers
from .lease import Lease
from .reporter import Reporter
from .runner import ABORT_SECONDS, Outcome
from .stop import Stop
from .verdict import GIVE_BACK

START_SECONDS = 120
EXIT_SECONDS = 0.8
MEMORY_BYTES_MIN = 1 << 20
SPAWN_HINT = (" Its own error is above. If it has none, check that each handler is a function of a module, "
              'and that run() and all adds are under `if __name__ == "__main__":`.')


@dataclass(frozen=True)
class ProcessOptions:
    count: int
    max_jobs: int | None
    max_memory: int | None
    start_method: str | None

    def __post_init__(self) -> None:
        if not hasattr(os, "killpg"):
            raise ValueError("processes needs process groups, which this system lacks. Use concurrency.")
        _checks.count("processes", self.count)
        if self.max_jobs is not None:
            _checks.count("max_jobs", self.max_jobs)
        if self.max_memory is not None and _checks.count("max_memory", self.max_memory) < MEMORY_BYTES_MIN:
            raise ValueError(f"max_memory counts bytes, so {self.max_memory} is too little for any process.")
        methods = multiprocessing.get_all_start_methods()
        if self.start_method not in (None, *methods):
            raise ValueError(f"start_method must be one of {', '.join(methods)}, not {self.start_method!r}.")


class Children:
    """A Runner. The thread of a slot borrows an idle child, or starts one. So the slots bound the children."""

    abort_seconds = ABORT_SECONDS + 1  # the kill comes first

    def __init__(self, options: ProcessOptions, slots: Callable[[], int], handlers: Handlers, reporter: Reporter,
                 stop: Stop) -> None:
        self._options = options
        self._slots = slots
        self._handlers = handlers
        self._reporter = reporter
        self._stop = stop
        self._parent = os.getpid()
        self._lock = threading.Lock()
        self._all: set[Child] = set()
        self._idle: deque[Child] = deque()

    def open(self) -> None:
        atexit.register(self.close)  # multiprocessing would wait for the children of a worker on a daemon thread
        for child in [self._start() for _ in range(self._slots())]:
            if child is not None and self._becomes_ready(child):
                self._idle.append(child)

    def run(self, handler: Handler, lease: Lease) -> Outcome:
        try:
            child = self._take_idle()
            if child is None and ((child := self._start()) is None or not self._becomes_ready(child)):
                return Outcome(GIVE_BACK)
        except KontikiError as error:
            return Outcome(GIVE_BACK, fatal=error)
        assert child is not None
        if not lease.begin(self._stop, handler.timeout):
            self._idle.append(child)
            return Outcome(GIVE_BACK)
        return self._run_in(child, handler, lease)

    def interrupt(self, lease: Lease) -> None:
        """The thread of the slot watches `aborted`."""

    def close(self) -> None:
        if os.getpid() != self._parent:  # a fork copies the functions of atexit
            return
        atexit.unregister(self.close)
        self._stop.begin()
        self._retire(list(iter(self._take_idle, None)))
        for child in self._all.copy():
            child.kill(has_job=True)

    def _run_in(self, child: Child, handler: Handler, lease: Lease) -> Outcome:
        job = lease.job

        def watch() -> bool:
            job._progress.text = child.progress.read() or job._progress.text
            return job.aborted.is_set()

        child.job = job
        child.progress.write("")
        child.send((lease.message, job.is_last_try, lease.keeps_result))  # pickle cannot nest data as deeply as JSON
        answer: Answer | None = child.receive(watch)
        if job.abort_reason is not None:
            if answer is None:
                child.abort(job.abort_reason, clock() + ABORT_SECONDS)
            self._end(child, has_job=True)
            return Outcome(GIVE_BACK)  # the abort has chosen the real verdict
        if answer is None:
            how = self._end(child, clock() + EXIT_SECONDS, has_job=True)
            crash = HandlerCrashed(f"The handler's process {how}.")
            return Outcome(handler.failure(job, str(crash)), crash)
        if answer.stops_worker:
            self._stop.begin()
        child.job = None
        child.jobs += 1
        lease.times_out_at = math.inf  # the child's exit is no part of the job
        if answer.is_too_large or child.jobs == self._options.max_jobs:
            self._retire([child])
        else:
            self._idle.append(child)
        while len(self._idle) > self._slots() and (surplus := self._take_idle()):
            self._retire([surplus])
        return Outcome(answer.verdict, answer.error.unpack() if answer.error else None)

    def _take_idle(self) -> Child | None:
        while True:
            try:
                child = self._idle.pop()
            except IndexError:
                return None
            if child.is_alive():
                return child
            self._all.discard(child)
            child.forget()

    def _start(self) -> Child | None:
        """Returns None after a stop."""
        if self._stop.has_begun:
            return None
        method = self._start_method()
        try:
            with self._reporter.paused():
                child = Child(method, self._lock, self._handlers, self._options.max_memory)
        except Exception as error:
            if self._stop.has_begun:  # its signal may have ended the fork server
                return None
            raise self._start_failure(f"has not started: {error}") from error
        self._all.add(child)
        return child

    def _start_method(self) -> str:
        monkey = sys.modules.get("gevent.monkey")
        if monkey is not None and monkey.is_module_patched("threading"):
            if self._options.start_method not in (None, "spawn"):
                raise KontikiError("A fork would copy the worker's greenlets. Under gevent, use start_method='spawn'.")
            return "spawn"
        default = multiprocessing.get_start_method(allow_none=True) or multiprocessing.get_all_start_methods()[0]
        # A fork server fails once its socket in the temporary folder is deleted, and a stop must wait for its imports.
        return self._options.start_method or ("spawn" if default == "forkserver" else default)

    def _becomes_ready(self, child: Child) -> bool:
        """Returns False after a stop."""
        deadline = clock() + START_SECONDS
        if child.receive(lambda: self._stop.has_begun or clock() >= deadline) == READY:
            return True
        how = self._end(child, 0 if self._stop.has_begun else clock() + EXIT_SECONDS)
        if self._stop.has_begun:
            return False
        raise self._start_failure(f"{how} at its start" if clock() < deadline else f"needs over {START_SECONDS} s")

    def _start_failure(self, what: str) -> KontikiError:
        return KontikiError(f"A child process {what}.{'' if self._start_method() == 'fork' else SPAWN_HINT}")

    def _retire(self, children: list[Child]) -> None:
        for child in children:
            child.send(None)
        deadline = clock() + EXIT_SECONDS
        for child in children:
            self._end(child, deadline)

    def _end(self, child: Child, deadline: float = 0, *, has_job: bool = False) -> str:
        how = child.end(deadline, has_job=has_job)
        self._all.discard(child)
        return how
