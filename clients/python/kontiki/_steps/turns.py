"""Hands saved steps to their tasks in the order in which they ended, so that a race keeps its winner."""
import asyncio
import heapq
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from .gate import let_tasks_begin


class Turns:
    """It belongs to one event loop. The handler sees the outcome of each turn before the next one begins."""

    def __init__(self) -> None:
        # Each entry has its rank, and the futures for the beginning and the end of its turn. No two ranks are equal.
        self._waiting: list[tuple[int, asyncio.Future[None], asyncio.Future[None]]] = []
        self._server: asyncio.Task[None] | None = None

    @asynccontextmanager
    async def taken(self, rank: int) -> AsyncIterator[None]:
        loop = asyncio.get_running_loop()
        began, ended = loop.create_future(), loop.create_future()
        heapq.heappush(self._waiting, (rank, began, ended))
        if self._server is None or self._server.done():
            self._server = loop.create_task(self._serve())
        try:
            await began
            yield
        finally:
            if not ended.done():
                ended.set_result(None)

    async def _serve(self) -> None:
        while self._waiting:
            await let_tasks_begin()
            _, began, ended = heapq.heappop(self._waiting)
            if not began.done():
                began.set_result(None)
            await ended
