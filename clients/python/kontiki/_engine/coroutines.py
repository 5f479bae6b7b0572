"""The event loop that all coroutines of a worker share."""
import asyncio
import queue
import threading
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import Any

from .._job import Job
from .journal import logger

CLOSING_SECONDS = 0.5


class Coroutines:
    """Without the application's loop, the first coroutine starts one on a daemon thread. Threads may share this."""

    def __init__(self, loop: asyncio.AbstractEventLoop | None) -> None:
        self._loop = loop
        self._thread: threading.Thread | None = None
        self._starting = threading.Lock()
        self._is_closed = False
        self._tasks: dict[Job[Any], asyncio.Task[None]] = {}

    def run(self, job: Job[Any], function: Callable[[], Awaitable[object]]) -> object:
        """Blocks until the coroutine has really ended, also after `cancel`. Returns or raises as it does."""
        ended: queue.SimpleQueue[object] = queue.SimpleQueue()
        errors: list[BaseException] = []
        results: list[object] = []

        async def guarded() -> None:
            try:
                results.append(await function())
            except BaseException as error:  # SystemExit would end the loop
                errors.append(error)
            ended.put(None)  # the next coroutine may block the loop before this task's callback

        def start() -> None:
            # An eager task factory would run the handler before `cancel` can find it.
            task = self._tasks[job] = asyncio.Task(guarded())
            task.add_done_callback(ended.put)
            if job.aborted.is_set():
                self.cancel(job)

        self._running_loop().call_soon_threadsafe(start)
        ended.get()
        if self._tasks.pop(job).cancelled():  # before its first step
            raise asyncio.CancelledError
        if errors:
            raise errors.pop()  # a variable would form a cycle with the trace, and keep the handler's memory
        return results.pop()

    def cancel(self, job: Job[Any]) -> bool:
        """Returns False if the job has no coroutine."""
        task = self._tasks.get(job)
        if task is not None:
            with suppress(RuntimeError):  # the application has closed its loop
                task.get_loop().call_soon_threadsafe(task.cancel)
        return task is not None

    def close(self) -> None:
        if self._loop is not None and self._thread is not None:
            self._loop.call_soon_threadsafe(self._end)
            self._thread.join(CLOSING_SECONDS)

    def _end(self) -> None:
        self._is_closed = True
        asyncio.get_running_loop().stop()

    def _running_loop(self) -> asyncio.AbstractEventLoop:
        with self._starting:
            if self._loop is None:
                self._loop = asyncio.new_event_loop()
                thread = threading.Thread(target=self._serve, args=(self._loop,), name="kontiki-asyncio", daemon=True)
                thread.start()
                self._thread = thread
            return self._loop

    def _serve(self, loop: asyncio.AbstractEventLoop) -> None:
        with asyncio.Runner(loop_factory=lambda: loop):  # its end cancels the tasks that handlers have left
            while not self._is_closed:
                try:
                    loop.run_forever()
                except (SystemExit, KeyboardInterrupt):
                    logger.exception("A task of a handler has tried to end the event loop")
