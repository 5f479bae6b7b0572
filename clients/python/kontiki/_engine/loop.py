"""One thread owns a worker's state. Daemon threads run everything that blocks, and post the results to it."""
import queue
import threading
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Any, TypeVar

Result = TypeVar("Result")


class Loop:
    """SimpleQueue does not fit: its `get` waits for ever if a signal or a pause outlasts the rest of the timeout."""

    def __init__(self) -> None:
        self._events: deque[Callable[[], None]] = deque()
        # Each post unlocks it, and each turn locks it again.
        self._quiet = threading.Lock()
        self._quiet.acquire()

    def post(self, event: Callable[[], None]) -> None:
        """Any thread may call it."""
        self._events.append(event)
        if self._quiet.locked():
            # Another thread may have been quicker.
            with suppress(RuntimeError):
                self._quiet.release()

    def turn(self, timeout: float) -> None:
        """Waits for one event, and handles all that have arrived. It may return early without one."""
        self._quiet.acquire(timeout=max(timeout, 0))
        for _ in range(len(self._events)):
            self._events.popleft()()


class Pool:
    """Only the loop's thread may use it. The callers of `spawn` bound the number of threads.

    ThreadPoolExecutor does not fit: Python joins its threads at exit, so a stuck handler would keep the process.
    """

    def __init__(self, loop: Loop, name: str, spares: int = 0) -> None:
        self._loop = loop
        self._name = name
        self._spares = spares
        self._tasks: queue.SimpleQueue[Callable[[], None] | None] = queue.SimpleQueue()
        self._new_threads: queue.SimpleQueue[int | None] = queue.SimpleQueue()
        self._threads = 0
        self._busy = 0
        # Starting a thread waits for it, which takes too long for the loop while handlers compute.
        threading.Thread(target=self._start_threads, name=name, daemon=True).start()

    def spawn(self, work: Callable[[], Result], then: Callable[[Result], None]) -> None:
        """Runs `work` on another thread, and `then` in a later turn. That turn raises an exception of `work`."""
        self._busy += 1
        while self._threads < self._busy + self._spares:
            self._threads += 1
            self._new_threads.put(self._threads)
        self._tasks.put(lambda: self._loop.post(partial(self._finish, then, work())))

    def close(self) -> None:
        """Lets each thread end after its present work."""
        self._new_threads.put(None)
        for _ in range(self._threads):
            self._tasks.put(None)

    def _start_threads(self) -> None:
        for number in iter(self._new_threads.get, None):
            self._do(threading.Thread(target=self._serve, name=f"{self._name}-{number}", daemon=True).start)

    def _serve(self) -> None:
        while task := self._tasks.get():
            self._do(task)
            del task  # an idle thread keeps no job's data

    def _do(self, task: Callable[[], None]) -> None:
        try:
            task()
        except BaseException as error:
            self._loop.post(partial(_raise, error))

    def _finish(self, then: Callable[[Any], None], result: object) -> None:
        self._busy -= 1
        then(result)


def _raise(error: BaseException) -> None:
    raise error
