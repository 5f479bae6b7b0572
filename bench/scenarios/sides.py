"""Two or more ways to use Kontiki brokers, which are warmed first and then take turns."""
from functools import partial
from typing import Any, Callable

from scenarios import KIB, Run, brokers_of, checked, cpu_us_per_message
from turns import Turn, Turns, take_turns

WARMING_TURNS = 3
TURN_SECONDS = 1.5
KEPT = {"retention.bytes": 64 << 20, "segment.bytes": 32 << 20}  # the turns write tens of gigabytes

Side = tuple[Callable[..., Run], dict[str, Any]]  # starts a load, and has its options


def warm_turns(bench: Any, rounds: int, sides: dict[str, Side]) -> Turns:
    """Messages have 1 KiB. The first turns warm the servers, and are left out."""
    times = {"size": KIB, "warmup": bench.warmup(0.5), "seconds": min(TURN_SECONDS, bench.seconds)}
    loads: dict[str, Turn] = {side: partial(load, **times, **options) for side, (load, options) in sides.items()}
    for _ in range(0 if bench.tiny else WARMING_TURNS):
        for turn in loads.values():
            checked(turn())
    return take_turns(bench, rounds, loads)


def rate(run: Run) -> float:
    return float(run["produced"]["messages_per_second"])


def brokers_us(run: Run) -> float:
    return float(cpu_us_per_message(run, brokers_of(run)))
