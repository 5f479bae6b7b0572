"""The tries, the timeout and the back-off of one job. They travel in its headers."""
import math
import re
from typing import NamedTuple

from . import _checks
from ._time import Duration

TRIES, TIMEOUT, BACKOFF = "kontiki-tries", "kontiki-timeout-ms", "kontiki-backoff-ms"
NUMBER_MAX = 10 ** 15 - 1


class Limits(NamedTuple):
    tries: int | None = None
    timeout: float | None = None
    backoff: float | None = None


def limit_headers(tries: int | None, timeout: Duration | None, backoff: Duration | None) -> dict[str, str]:
    numbers: dict[str, float] = {}
    if tries is not None:
        numbers[TRIES] = _checks.count("tries", tries)
    if timeout is not None:
        numbers[TIMEOUT] = 1000 * _checks.seconds("timeout", timeout, may_be_zero=False)
    if backoff is not None:
        numbers[BACKOFF] = 1000 * _checks.seconds("backoff", backoff)
    return {name: str(math.ceil(min(number, NUMBER_MAX))) for name, number in numbers.items()}


def pop_limits(headers: dict[str, str]) -> Limits | None:
    """Removes them, so that a follow-up job does not inherit them. A malformed one stays an ordinary header."""
    def pop(name: str, least: int) -> int | None:
        text = headers.get(name, "")
        return int(headers.pop(name)) if re.fullmatch(r"[0-9]{1,15}", text) and int(text) >= least else None

    if headers.keys().isdisjoint((TRIES, TIMEOUT, BACKOFF)):
        return None
    tries, timeout_ms, backoff_ms = pop(TRIES, 1), pop(TIMEOUT, 1), pop(BACKOFF, 0)
    return Limits(tries, timeout_ms and timeout_ms / 1000, backoff_ms and backoff_ms / 1000)
