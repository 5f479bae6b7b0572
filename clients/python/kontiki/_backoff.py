"""The pauses between the attempts of a request."""
from ._errors import KontikiError, Unavailable
from ._time import between

PAUSE_SECONDS_FIRST = 0.1
PAUSE_SECONDS_MAX = 1.0


class Backoff:
    """The pause doubles after each round of all addresses."""

    def __init__(self, addresses: int) -> None:
        self._addresses = addresses
        self.reset()

    def reset(self) -> None:
        self._failures = 0
        self._pause = PAUSE_SECONDS_FIRST

    def after(self, error: KontikiError) -> float:
        pause = self._pause * between(0.5, 1)
        self._failures += 1
        ends_round = self._failures % self._addresses == 0
        if ends_round:
            self._pause = min(2 * self._pause, PAUSE_SECONDS_MAX)
        # A broker that stops answers 503 while the others serve. A quota holds at all of them.
        if isinstance(error, Unavailable) and error.retry_after and (ends_round or error.status == 429):
            return max(pause, error.retry_after * between(1, 1.25))
        return pause
