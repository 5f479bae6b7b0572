"""Lets the running steps of a handler finish before it unwinds."""
import asyncio
import os
import threading
from collections.abc import Callable
from concurrent import futures
from contextvars import copy_context
from typing import TypeVar

# Tasks that were made together with a wait get so many turns of the event loop to begin their steps.
TURNS = 10
ABORT_SECONDS = 0.05
STUCK_POLLS = 20  # of ABORT_SECONDS each
THREADS_MAX = 64  # for the requests of all coroutines. Further requests wait

Result = TypeVar("Result")

_threads: dict[int, futures.ThreadPoolExecutor] = {}  # by process, because a fork copies no thread


async def let_tasks_begin(turns: int = TURNS) -> None:
    for _ in range(turns):
        await asyncio.sleep(0)


class Gate:
    """Counts the running steps of one delivery. No step enters once it is closed. Threads may share it."""

    def __init__(self, aborted: threading.Event) -> None:
        self.is_closed = False
        self._closes_when_idle = False
        self._aborted = aborted
        self._lock = threading.Lock()
        self._running = 0
        # Invariant: it is empty while no step runs.
        self._waiters: list[futures.Future[None]] = []

    def enter(self, is_inner: bool = False) -> bool:
        """The work inside a running step enters also a closed gate."""
        with self._lock:
            may_enter = is_inner or not self.is_closed
            self._running += may_enter
            return may_enter

    def leave(self) -> None:
        with self._lock:
            self._running -= 1
            assert self._running >= 0
            if self._running:
                return
            self.is_closed = self.is_closed or self._closes_when_idle
            waiters, self._waiters = self._waiters, []
        for waiter in waiters:
            if waiter.set_running_or_notify_cancel():
                waiter.set_result(None)

    def close_now(self) -> None:
        self.is_closed = True

    def close(self, may_be_stuck: Callable[[], bool] = lambda: False) -> None:
        """Blocks until no step runs, or until the job is aborted. It never blocks an event loop, which runs steps.

        If the steps seem to wait for the caller for a second, it returns, and the gate closes when they have ended.
        """
        while asyncio._get_running_loop() is None and (idle := self._close_if_idle()):
            stuck = 0
            while not futures.wait([idle], ABORT_SECONDS).done:
                if self._aborted.is_set():
                    return self.close_now()
                if (stuck := stuck + 1 if may_be_stuck() else 0) == STUCK_POLLS:
                    self._closes_when_idle = True
                    self._close_if_idle()
                    return
        self.close_now()

    async def close_async(self, turns: int = TURNS, is_wanted: Callable[[], bool] = lambda: True) -> None:
        while not self._aborted.is_set():
            await let_tasks_begin(turns)
            if not is_wanted():
                await asyncio.sleep(ABORT_SECONDS)
            elif (idle := self._close_if_idle()) is None:
                return
            else:
                await asyncio.wrap_future(idle)
        self.close_now()

    async def on_thread(self, work: Callable[[], Result]) -> Result:
        """For a step that has entered. Its request counts as running also after the caller is cancelled."""
        process = os.getpid()
        pool = _threads.get(process) or _threads.setdefault(
            process, futures.ThreadPoolExecutor(THREADS_MAX, "kontiki-step"))
        context = copy_context()
        done = pool.submit(lambda: context.run(work))
        self.enter(is_inner=True)
        done.add_done_callback(lambda _: self.leave())
        return await asyncio.shield(asyncio.wrap_future(done))

    def _close_if_idle(self) -> futures.Future[None] | None:
        """If a step runs, it returns a future for the next moment without one."""
        with self._lock:
            if not self._running:
                self.is_closed = True
                return None
            self._waiters.append(futures.Future())
            return self._waiters[-1]
