"""Tells what the threads and tasks of a handler do with its waits and errors."""
import asyncio
import sys
import threading
import traceback
from collections.abc import Iterable
from types import FrameType
from typing import Any

POOL = "concurrent.futures.thread"


def is_awaited(task: asyncio.Task[Any] | None) -> bool:
    """False for a task for which nothing waits, such as the loser of `asyncio.wait`."""
    if task is None:
        return True
    parents = getattr(task, "_asyncio_awaited_by", None)
    return bool(getattr(task, "_callbacks", True)) and (not parents or any(map(is_awaited, list(parents))))


def may_have_seen(error: BaseException, thread: int) -> bool:
    """Whether the calling code may have caught an error of that thread. An error that lies in a future is unseen."""
    modules = [_module_of(frame) for frame, _ in traceback.walk_tb(error.__traceback__)]
    if POOL in modules:
        return modules[0] != POOL
    return thread == threading.get_ident()


def waits_for_threads(threads: Iterable[int]) -> bool:
    """True if each of these threads is blocked on another thread, a future or a queue."""
    frames = sys._current_frames()
    return all(_module_of(frames.get(thread)) == "threading" for thread in threads)


def joins_this_thread(thread: int) -> bool:
    frame = sys._current_frames().get(thread)
    return (frame is not None and frame.f_code is threading.Thread.join.__code__
            and frame.f_locals.get("self") is threading.current_thread())


def _module_of(frame: FrameType | None) -> object:
    return None if frame is None else frame.f_globals.get("__name__")
