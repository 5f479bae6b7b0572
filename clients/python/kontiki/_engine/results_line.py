"""A child process reads the results of a batch through its parent, because a client cannot always be pickled."""
import os
import threading
from contextlib import suppress
from multiprocessing.connection import Connection
from typing import Any

from .._batch_results import Get
from .._errors import KontikiError


class Asking:
    """The child's end. The threads of a handler may share it."""

    def __init__(self, line: Connection) -> None:
        self._line = line
        self._lock = threading.Lock()
        self._process = os.getpid()
        self._number = 0

    def read_results(self, queue: str, route: str, query: dict[str, str]) -> Any:
        if os.getpid() != self._process:
            raise KontikiError("A process that a handler has forked cannot read results. Read them before the fork.")
        with self._lock:
            self._number += 1
            self._line.send((self._number, queue, route, query))
            # An exception may have ended an earlier call, whose answer then comes first.
            while (reply := self._line.recv())[0] != self._number:
                pass
        answer = reply[1]
        if isinstance(answer, Exception):
            raise answer
        return answer


def answer_questions(line: Connection, read_results: Get) -> None:
    """Runs on a thread of the parent, until the child has ended."""
    with suppress(EOFError, OSError):
        while True:
            number, queue, route, query = line.recv()
            try:
                answer: object = read_results(queue, route, query)
            except KontikiError as error:
                answer = error
            except Exception as error:
                answer = KontikiError(f"The batches of the queue '{queue}' cannot be read: {error!r}")
            line.send((number, answer))
