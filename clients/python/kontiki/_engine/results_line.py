"""A child process reads results and saves steps through its parent, because a client cannot always be pickled."""
import os
import threading
from collections.abc import Callable
from contextlib import suppress
from multiprocessing.connection import Connection
from typing import Any

from .._errors import Aborted, KontikiError
from .._job import Job


class Asking:
    """The child's end, and the Link of its jobs. The threads of a handler may share it."""

    def __init__(self, line: Connection) -> None:
        self._line = line
        self._lock = threading.Lock()
        self._process = os.getpid()
        self._number = 0

    def read_results(self, queue: str, route: str, query: dict[str, str]) -> Any:
        return self._ask("read_results", queue, route, query)

    def send(self, job: Job[Any], route: str, body: dict[str, Any]) -> Any:
        return self._ask("send", job._hold.message["receipt"], route, body)

    def is_stopping(self) -> bool:
        return bool(self._ask("is_stopping"))

    def prefix(self) -> str:
        return str(self._ask("prefix"))

    def _ask(self, *question: object) -> Any:
        if os.getpid() != self._process:
            raise KontikiError("A process that a handler has forked can neither read results nor run steps. "
                               "Do that in the handler's own process.")
        with self._lock:
            self._number += 1
            self._line.send((self._number, *question))
            # An exception may have ended an earlier call, whose answer then comes first.
            while (reply := self._line.recv())[0] != self._number:
                pass
        answer = reply[1]
        if isinstance(answer, BaseException):
            raise answer
        return answer


def answer_questions(line: Connection, running_job: Callable[[], Job[Any] | None]) -> None:
    """Runs on a thread of the parent, until the child has ended."""
    with suppress(EOFError, OSError):
        while True:
            number, *question = line.recv()
            try:
                answer = _answer(running_job(), *question)
            except (KontikiError, Aborted) as error:
                answer = error
            except Exception as error:
                answer = KontikiError(f"The worker's process cannot serve its child: {error!r}")
            line.send((number, answer))


def _answer(job: Job[Any] | None, kind: str, *arguments: Any) -> object:
    if job is None or (kind == "send" and arguments[0] != job._hold.message["receipt"]):
        raise KontikiError("The handler of this job has ended. Let it wait for its threads.")
    if kind == "read_results":
        return job._reader()(*arguments)
    link = job._hold.link
    assert link is not None
    if kind == "send":
        return link.send(job, *arguments[1:])
    return link.is_stopping() if kind == "is_stopping" else link.prefix()
