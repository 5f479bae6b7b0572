"""One child process, as its parent sees it."""
import multiprocessing
import os
import select
import signal
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from multiprocessing.connection import Connection
from typing import Any

from .._child_import import CHILD_NAME
from .._errors import Aborted
from .._job import Job
from .._time import clock
from . import child_main
from .handlers import Handlers
from .progress_cell import ProgressCell
from .results_line import answer_questions

POLL_MS = 100
EXIT_POLL_SECONDS = 0.002
SESSION_LOOKS_MAX = 10
NO_FORK_SERVER = 255  # the exit code that multiprocessing gives all children of a fork server that has ended
ORPHAN_EXIT_SECONDS = 0.5  # after SIGKILL; the end of such a child cannot always be seen

# A forked process must not keep these open, or the children would not notice their parent's end.
_parent_ends: set[Connection] = set()


def _close_parent_ends() -> None:
    while _parent_ends:
        _parent_ends.pop().close()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_close_parent_ends)


def _groups_of(session: int) -> set[int]:
    """A program such as `timeout` makes a process group of its own. A system without /proc shows none."""
    groups = set()
    with suppress(OSError):
        for process in map(int, filter(str.isdigit, os.listdir("/proc"))):
            with suppress(ProcessLookupError, PermissionError):
                if os.getsid(process) == session:
                    groups.add(os.getpgid(process))
    return groups


def _kill_session(session: int) -> None:
    """It looks again, because a process may make a new group just before it is killed."""
    killed = {session}
    for _ in range(SESSION_LOOKS_MAX):
        if not (groups := _groups_of(session) - killed):
            return
        for group in groups:
            with suppress(ProcessLookupError, PermissionError):
                os.killpg(group, signal.SIGKILL)
        killed |= groups


class Child:
    """One thread uses it at a time, except for `kill`. Siblings share `lock`, since a start also reaps processes."""

    def __init__(self, start_method: str, lock: threading.Lock, handlers: Handlers, max_memory: int | None) -> None:
        self.jobs = 0
        self.job: Job[Any] | None = None  # the parent's copy of the running one
        self._lock = lock
        # From the child's first question on, a thread owns the line, and closes it.
        self._has_answering_thread = False
        self._has_fork_server = start_method == "forkserver"
        context: Any = multiprocessing.get_context(start_method)
        with lock:
            self.progress = ProgressCell()
            self._pipe, its_pipe = context.Pipe()
            self._its_lifeline, self._lifeline = context.Pipe(duplex=False)
            self._line, its_line = context.Pipe()
            for end in (self._pipe, its_pipe, self._line, its_line):
                os.set_blocking(end.fileno(), True)  # gevent's sockets are not
            _parent_ends.update((self._pipe, self._lifeline, self._line))
            arguments = its_pipe, self._its_lifeline, its_line, self.progress, handlers.rebuild or handlers, max_memory
            self._process = context.Process(target=child_main.main, name=CHILD_NAME, daemon=False, args=arguments)
            with its_pipe, its_line:
                try:
                    self._process.start()
                except BaseException:
                    self._close_pipes()
                    raise
        self._poll = select.poll()
        self._poll.register(self._pipe, select.POLLIN)
        self._poll.register(self._line, select.POLLIN)
        self._pipe_number = self._pipe.fileno()

    def is_alive(self) -> bool:
        with self._lock:
            code = self._process.exitcode
        return self._is_orphan_alive() if self._may_be_orphan(code) else code is None

    def send(self, message: object) -> None:
        with suppress(ConnectionError):  # `receive` notices the child's end
            self._pipe.send(message)

    def receive(self, gives_up: Callable[[], bool]) -> Any:
        """Returns None if the child has ended, or once `gives_up` is true."""
        while self._pipe_number not in (events := dict(self._poll.poll(POLL_MS))):
            if events:
                self._poll.unregister(self._line)
                if not events[self._line.fileno()] & select.POLLHUP:
                    threading.Thread(target=self._answer, name="kontiki-line", daemon=True).start()
                    self._has_answering_thread = True
            if gives_up() or not self.is_alive():  # a process that it has forked may keep the pipe open
                return None
        try:
            return self._pipe.recv()
        except (EOFError, OSError):
            return None

    def abort(self, reason: Aborted, deadline: float) -> None:
        """Raises the reason in the handler, and waits for the handler's end."""
        self.send(reason)
        with suppress(ProcessLookupError):
            os.kill(self._process.pid, signal.SIGUSR1)
        self.receive(lambda: clock() >= deadline)

    def kill(self, *, has_job: bool) -> None:
        """With a job it kills the whole session, so that no program of this try runs beside the next one."""
        for kill in (os.killpg, os.kill):  # a new child has no group yet
            with suppress(ProcessLookupError, PermissionError):  # macOS refuses a group of zombies
                kill(self._process.pid, signal.SIGKILL)
        if has_job:
            _kill_session(self._process.pid)

    def end(self, deadline: float, *, has_job: bool) -> str:
        """Lets the child exit until the deadline, and kills its group. Returns how the child has ended."""
        while clock() < deadline and self.is_alive():
            time.sleep(EXIT_POLL_SECONDS)
        self.kill(has_job=has_job)
        killed_at = clock()
        while self.is_alive():
            with self._lock:
                if self._may_be_orphan(self._process.exitcode) and clock() >= killed_at + ORPHAN_EXIT_SECONDS:
                    break
            time.sleep(EXIT_POLL_SECONDS)
        self.forget()
        code = self._process.exitcode
        if self._may_be_orphan(code):
            return f"exited with {code}, or its exit code was lost with the fork server"
        names = {-number: number.name for number in signal.Signals}
        return f"exited with {code}" if code >= 0 else f"was killed by {names.get(code, f'signal {-code}')}"

    def forget(self) -> None:
        """Sends no signal, because the id of a child that has ended long ago may name another process."""
        with self._lock:
            self._close_pipes()

    def _answer(self) -> None:
        answer_questions(self._line, lambda: self.job)
        with self._lock:
            _parent_ends.discard(self._line)
            self._line.close()

    def _may_be_orphan(self, exit_code: int | None) -> bool:
        """SIGTERM to the worker's process group ends the fork server, and its children run on."""
        return self._has_fork_server and exit_code == NO_FORK_SERVER

    def _is_orphan_alive(self) -> bool:
        """It needs both signs: a zombie keeps its id, and a process that it has forked keeps its pipe."""
        try:
            os.kill(self._process.pid, 0)
        except (ProcessLookupError, PermissionError):
            return False
        return not dict(self._poll.poll(0)).get(self._pipe_number, 0) & select.POLLHUP

    def _close_pipes(self) -> None:
        lines = () if self._has_answering_thread else (self._line,)
        for end in (self._pipe, self._lifeline, self._its_lifeline, *lines):
            _parent_ends.discard(end)
            end.close()
