"""Lets the brokers report the ends of a client's jobs. Its requests hold up no other call."""
import math
import os
import threading
import uuid
from concurrent.futures import Future
from contextvars import copy_context
from dataclasses import dataclass, field
from functools import partial
from typing import Any, TypeAlias

from ._time import clock
from ._transport import Request, Transport
from ._types import Place

# Further waits poll.
WATCHES_MAX = 128
JOBS_MAX = 1000
# One request of a watch waits, and the other one replaces it. Each has a thread.
REQUESTS_MAX = 2
HOLD_SECONDS = 5
SILENCE_SECONDS = HOLD_SECONDS + 2
# Waits poll so long after a broker has been too old or too busy for them.
FALLBACK_SECONDS = 10

# It gets the fields of the ended job, or None if the job must be looked up.
End: TypeAlias = Future[dict[str, Any] | None]


@dataclass(eq=False)
class Watch:
    """The waits that share a request."""

    queue: str
    partition: int
    name: str = field(default_factory=lambda: uuid.uuid4().hex)
    # Each offset has at least one end.
    ends: dict[int, set[End]] = field(default_factory=dict)
    threads: int = 0
    # These are the offsets of the newest request.
    asked: list[int] | None = None
    needs_request: bool = False


class Watcher:
    """It serves one process. Threads and event loops may share it."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        # The garbage collector may close a waiting coroutine while its thread has the lock.
        self._lock = threading.RLock()
        self._watches: list[Watch] = []
        self._polls_until = -math.inf

    def listen(self, queue: str, place: Place) -> End | None:
        """Returns None if the caller must poll. The caller cancels an end that it no longer needs."""
        # A wrong offset must not fail the request of other waits.
        if clock() < self._polls_until or type(place.offset) is not int or not 0 <= place.offset < 1 << 63:
            return None
        end: End = Future()
        with self._lock:
            watch = self._watch_for(queue, place.partition)
            if watch is None:
                return None
            if watch.threads < REQUESTS_MAX and not watch.needs_request:
                try:
                    threading.Thread(target=copy_context().run, args=(self._serve, watch), name="kontiki-wait",
                                     daemon=True).start()
                except RuntimeError:
                    # The interpreter is ending, or has too many threads.
                    return None
            watch.ends.setdefault(place.offset, set()).add(end)
            watch.needs_request = True
        end.add_done_callback(partial(self._forget, watch, place.offset))
        return end

    def _watch_for(self, queue: str, partition: int) -> Watch | None:
        for watch in self._watches:
            if (watch.queue, watch.partition) == (queue, partition) and len(watch.ends) < JOBS_MAX:
                return watch
        self._watches = [watch for watch in self._watches if watch.threads or watch.ends]
        if len(self._watches) == WATCHES_MAX:
            return None
        self._watches.append(Watch(queue, partition))
        return self._watches[-1]

    def _forget(self, watch: Watch, offset: int, end: End) -> None:
        with self._lock:
            others = watch.ends.get(offset, set())
            others.discard(end)
            if not others:
                watch.ends.pop(offset, None)

    def _serve(self, watch: Watch) -> None:
        # The thread counts itself, because a KeyboardInterrupt may end `listen` at any point.
        with self._lock:
            watch.threads += 1
            offsets = self._next_request(watch)
        while offsets:
            told = self._ask(watch, offsets)
            with self._lock:
                ends = [(end, job) for offset, job in told.items() for end in watch.ends.pop(offset, ())]
                watch.needs_request |= watch.asked is offsets
                offsets = self._next_request(watch)
            for end, job in ends:
                if end.set_running_or_notify_cancel():
                    end.set_result(job and dict(job))

    def _next_request(self, watch: Watch) -> list[int]:
        """Needs the lock. Without offsets, the thread ends."""
        if watch.threads <= REQUESTS_MAX and watch.needs_request:
            watch.needs_request = False
            if watch.ends:
                watch.asked = list(watch.ends)
                return watch.asked
        watch.threads -= 1
        return []

    def _ask(self, watch: Watch, offsets: list[int]) -> dict[int, dict[str, Any] | None]:
        """After a failure the waits look their jobs up. Those calls have the repeats, and raise an error that lasts."""
        body = {"partition": watch.partition, "offsets": offsets, "watch": watch.name}
        request = Request("POST", f"/queues/{watch.queue}/wait?wait={HOLD_SECONDS}s", body)
        try:
            fields, error = self._transport.attempt(request, SILENCE_SECONDS + self._transport.timeout, SILENCE_SECONDS)
        except Exception:
            return dict.fromkeys(offsets)
        if error is not None and error.status == 429:  # a busy broker begins no wait
            self._polls_until = clock() + FALLBACK_SECONDS
        return dict.fromkeys(fields.get("look_up", offsets)) | {job["offset"]: job for job in fields.get("jobs", ())}


class Watchers:
    """Gives each process its own Watcher, because a fork copies the lock and the waits, but not the threads."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self._by_process: dict[int, Watcher] = {}

    def listen(self, queue: str, place: Place) -> End | None:
        # A FakeClient has no broker.
        if not self._transport.has_rules:
            return None
        process = os.getpid()
        watcher = self._by_process.get(process) or self._by_process.setdefault(process, Watcher(self._transport))
        return watcher.listen(queue, place)
