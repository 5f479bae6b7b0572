"""Relays the outbox's rows right after their commit, so that their jobs need no running worker to reach the queue."""
import math
from functools import cache
from typing import Any
from weakref import WeakKeyDictionary

from django.db import Error as DatabaseError
from django.db import connections

from .._engine.journal import logger
from .._time import clock
from ._options import Options
from ._outbox import Round

PAUSE_SECONDS = 30  # after a failure, so that an outage of the brokers does not slow each request


class Committer:
    """It makes one short attempt on the caller's connection, and leaves all else to the workers. Threads share it."""

    def __init__(self, options: Options) -> None:
        self._options = options
        # The lowest and the highest id that each connection has stored since its last commit.
        self._spans: WeakKeyDictionary[Any, tuple[int, int]] = WeakKeyDictionary()
        self._paused_until = -math.inf

    def note(self, ids: list[int]) -> None:
        database = connections[self._options.database]
        known = [*self._spans.get(database, ()), *ids]
        self._spans[database] = min(known), max(known)

    def relay(self) -> None:
        """The first call after a commit relays all its rows. It raises no failure, because the rows are safe."""
        database = connections[self._options.database]
        span = self._spans.pop(database, None)
        is_uncommitted = not database.in_atomic_block and not database.get_autocommit()
        if span is None or is_uncommitted or clock() < self._paused_until:
            return
        first, last = span
        try:
            while first <= last and (round := Round(self._options, (first, last))).run():
                if round.has_failed:
                    self._paused_until = clock() + PAUSE_SECONDS
                    return
                first = round.last_id + 1
        except Exception as error:
            self._paused_until = clock() + PAUSE_SECONDS
            logger.warning("Committed jobs stay in the outbox until a worker relays them: %s", error,
                           exc_info=not isinstance(error, DatabaseError))


@cache
def committer_of(options: Options) -> Committer:
    return Committer(options)
