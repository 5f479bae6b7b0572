"""Helpers of the scenarios with large queues."""
from typing import Any

from rig import Kontiki
from scenarios import Run, checked

SMALL_BYTES = 100
FILL_SECONDS_MAX = 300
TURN_SECONDS = 2
# This is the default of max.poll.records.
BATCH = 500


def done_per_second(run: Run) -> float:
    return float(run["consumed"]["messages_per_second"])


def short(bench: Any) -> dict[str, float]:
    return {"warmup": bench.warmup(0.5), "seconds": min(TURN_SECONDS, bench.seconds)}


def fill(servers: Kontiki, queue: str, count: int, size: int, **options: Any) -> None:
    checked(servers.load(topic=queue, no_create=True, size=size, messages=count, window=100_000, linger_ms=5, warmup=0,
                         seconds=FILL_SECONDS_MAX, **options))
