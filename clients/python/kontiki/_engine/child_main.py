"""The program of a child process, and its messages.

The child sends READY. Then it gets a job's message, and answers with an Answer, until it gets None.
For an abort the parent sends the reason, and then SIGUSR1. An aborted child gets no further job.
Steps and the results of batches have a line of their own.
"""
import os
import pickle
import signal
import sys
import threading
from contextlib import suppress
from functools import partial
from multiprocessing.connection import Connection
from types import FrameType
from typing import Any, NamedTuple

from .._child_import import note_end_of_import
from .._errors import Aborted
from .._job import Job, abort, job_in
from .caller import Caller
from .coroutines import Coroutines
from .handlers import Handlers, Rebuild
from .progress_cell import ProgressCell
from .reasons import summary_of, trace_of
from .results_line import Asking
from .verdict import Verdict

READY = "ready"

_stopped_process: int | None = None
_is_child = False


def is_child() -> bool:
    return _is_child


def note_stop() -> None:
    """A handler's call of `stop` reaches only the child's copy of the worker. So the Answer passes it on."""
    global _stopped_process
    _stopped_process = os.getpid()


class PackedError(NamedTuple):
    """Not every exception can be pickled, and a trace never."""

    pickled: bytes
    summary: str
    trace: str

    @staticmethod
    def of(error: BaseException) -> "PackedError":
        try:
            pickled = pickle.dumps(error)
        except Exception:
            pickled = b""
        return PackedError(pickled, f"{type(error).__name__}: {summary_of(error)}", trace_of(error))

    def unpack(self) -> BaseException:
        note = f"In the child process:\n{self.trace.rstrip()}"
        try:
            error: BaseException = pickle.loads(self.pickled)
            error.add_note(note)
        except Exception:
            error = RuntimeError(self.summary)
            error.add_note(note)
        return error


class Answer(NamedTuple):
    verdict: Verdict
    error: PackedError | None
    is_too_large: bool
    stops_worker: bool


def main(pipe: Connection, lifeline: Connection, line: Connection, progress: ProgressCell, source: Handlers | Rebuild,
         max_memory: int | None) -> None:
    global _is_child
    _is_child = True
    os.setsid()
    _end_with_parent(lifeline)
    _leave_stops_to_parent()
    for end in (pipe, line):
        os.set_inheritable(end.fileno(), False)
    serve = partial(_serve, pipe, Asking(line), progress, max_memory)
    if isinstance(source, Handlers):
        serve(source)
    else:
        source(serve)


def _serve(pipe: Connection, asking: Asking, progress: ProgressCell, max_memory: int | None,
           handlers: Handlers) -> None:
    note_end_of_import()
    caller = Caller(handlers, Coroutines(None), lambda: False)
    job: Job[Any] | None = None

    def on_abort(number: int, frame: FrameType | None) -> None:
        if job is not None and pipe.poll():
            abort(job, reason := pipe.recv())
            if not caller.coroutines.cancel(job):
                raise reason

    signal.signal(signal.SIGUSR1, on_abort)
    try:
        pipe.send(READY)
        while isinstance(order := pipe.recv(), tuple):
            message, is_last_try, keeps_result = order
            errors: list[PackedError] = []
            job = job_in(message, is_last_try)
            job._progress.send = progress.write
            job._members.read, job._hold.link = asking.read_results, asking
            verdict = caller.call(job, keeps_result, lambda: True,
                                  lambda error, _: errors.append(PackedError.of(error)))
            job._progress.send = None  # a thread that the handler has left must not report for the next job
            if job.aborted.is_set():  # the parent kills this process after the answer
                _flush_hooks(handlers)
            job = None
            _flush_output()
            is_too_large = max_memory is not None and _resident_bytes() > max_memory
            pipe.send(Answer(verdict, errors[0] if errors else None, is_too_large, _stopped_process == os.getpid()))
    except (EOFError, ConnectionError, Aborted):  # the parent has gone, or its abort has just missed the handler
        os.killpg(0, signal.SIGKILL)
    _flush_hooks(handlers)
    caller.coroutines.close()


def _flush_hooks(handlers: Handlers) -> None:
    for hook in handlers.hooks:
        hook.flush()


def _end_with_parent(lifeline: Connection) -> None:
    """Only the parent has the other end, and never writes to it."""
    def watch() -> None:
        lifeline.poll(None)
        os.killpg(0, signal.SIGKILL)

    if sys.platform == "linux":  # the kernel kills the group, even while C code holds the interpreter's lock
        import fcntl
        fcntl.fcntl(lifeline, fcntl.F_SETOWN, -os.getpid())
        fcntl.fcntl(lifeline, fcntl.F_SETSIG, signal.SIGKILL)
        fcntl.fcntl(lifeline, fcntl.F_SETFL, os.O_ASYNC)
    else:
        threading.Thread(target=watch, daemon=True).start()


def _leave_stops_to_parent() -> None:
    """systemd sends SIGTERM to all processes. SIG_IGN would also hold for those that a handler starts."""
    process = os.getpid()

    def on_signal(number: int, frame: FrameType | None) -> None:
        if os.getpid() != process:
            signal.signal(number, signal.SIG_DFL)
            signal.raise_signal(number)

    signal.set_wakeup_fd(-1)  # it belongs to the parent's event loop
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, on_signal)


def _flush_output() -> None:
    """A later crash must not lose the output of this job."""
    for stream in (sys.stdout, sys.stderr):
        with suppress(AttributeError, OSError, ValueError):  # a missing or closed stream fails no job
            stream.flush()


def _resident_bytes() -> int:
    import resource
    if sys.platform == "linux":
        with open("/proc/self/statm", "rb") as sizes:
            return int(sizes.read().split()[1]) * resource.getpagesize()
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * (1 if sys.platform == "darwin" else 1024)
