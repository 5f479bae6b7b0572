"""The request to stop a worker."""
import math
from signal import SIGINT

from .._time import clock

ECHO_SECONDS = 0.2  # a wrapper may pass on a Ctrl-C that the terminal has sent to both


class Stop:
    """It has no lock, so any thread or signal handler may use it."""

    def __init__(self, grace: float) -> None:
        self.grace = grace
        self.has_begun = False
        self.grace_ends_at = math.inf
        self.signal: int | None = None  # the first
        self._signalled_at = math.inf

    def begin(self) -> None:
        self.grace_ends_at = min(self.grace_ends_at, clock() + self.grace)
        self.has_begun = True

    def end_grace(self) -> None:
        self.grace_ends_at = min(self.grace_ends_at, clock())
        self.has_begun = True

    def on_signal(self, number: int) -> None:
        if self.signal is None:
            self.signal, self._signalled_at = number, clock()
            self.begin()
        elif number == SIGINT and clock() >= self._signalled_at + ECHO_SECONDS:
            self.end_grace()
