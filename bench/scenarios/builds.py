"""Two builds of the broker that both run and take the load in short turns, so that a noisy machine meets both alike."""
import math
import os
import statistics
from functools import partial
from typing import Any, Callable

from rig import kontiki
from scenarios import Result, Row, Run
from scenarios.producing import KIB, PARTITIONS
from scenarios.sides import brokers_us, rate, without_plots
from turns import Turns, take_turns

TURNS = 15
TURN = {"warmup": 0.3, "seconds": 0.7}
FIGURES: dict[str, tuple[str, Callable[[Run], float]]] = {
    "messages": ("1/s", rate),
    "CPU of brokers": ("us/message", brokers_us),
}


def row_of(what: str, unit: str, ours: list[float], others: list[float], other_name: str) -> Row:
    """The median of the turns' ratios. The range holds the true median with a chance of about 95 % (sign test)."""
    ratios = sorted(our / other for our, other in zip(ours, others))
    outside = max(0, math.floor(len(ratios) / 2 - math.sqrt(len(ratios))))
    return Row(f"{what} (ratio {ratios[outside]:.2f} to {ratios[-1 - outside]:.2f})", statistics.median(ours), unit,
               statistics.median(others), other_name, statistics.median(ratios))


def other_build(bench: Any) -> Result:
    """Three brokers beside three of the binary $KONTIKI_OTHER, in turns of a second; without it, beside themselves."""
    many = {"partitions": PARTITIONS, "linger_ms": 5}
    loads = {"one at a time": {"size": KIB, "window": 1, "consumers": 1},
             "100 bytes": {"size": 100, "window": bench.count(200_000), **many},
             "1 KiB with a consumer": {"size": KIB, "window": bench.count(20_000), "consumers": 1, **many}}
    other_name = os.environ.get("KONTIKI_OTHER_NAME", "the other build")
    turns, rows = Turns(), []
    for name, load in loads.items():
        sides = f"{name}, this build", f"{name}, {other_name}"
        with kontiki(3) as ours, kontiki(3, binary=os.environ.get("KONTIKI_OTHER")) as other:
            turns.runs |= take_turns(bench, TURNS, {side: partial(servers.load, **TURN, **load)
                                                    for side, servers in zip(sides, (ours, other))}).runs
        for what, (unit, figure) in FIGURES.items():
            values = [[figure(run) for run in turns.runs[side]] for side in sides]
            rows.append(row_of(f"{name}, {what}", unit, values[0], values[1], other_name))
    return without_plots(turns, rows)
