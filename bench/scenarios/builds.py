"""Two builds of the broker that both run and take the load in short turns, so that a noisy machine meets both alike."""
import math
import os
import statistics
from typing import Any, Callable

from rig import Kontiki, kontiki
from scenarios import Result, Row, checked
from scenarios.producing import KIB, PARTITIONS
from scenarios.sides import brokers_us, rate

Run = dict[str, Any]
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


def take_turns(sides: tuple[Kontiki, Kontiki], turns: int, load: Run) -> tuple[list[Run], list[Run]]:
    runs: tuple[list[Run], list[Run]] = ([], [])
    for turn in range(turns):
        for side in (1, 0) if turn % 2 else (0, 1):
            runs[side].append(checked(sides[side].load(**TURN, **load)))
    return runs


def other_build(bench: Any) -> Result:
    """Three brokers beside three of the binary $KONTIKI_OTHER, in turns of a second; without it, beside themselves."""
    many = {"partitions": PARTITIONS, "linger_ms": 5}
    loads = {"one at a time": {"size": KIB, "window": 1, "consumers": 1},
             "100 bytes": {"size": 100, "window": bench.count(200_000), **many},
             "1 KiB with a consumer": {"size": KIB, "window": bench.count(20_000), "consumers": 1, **many}}
    other_name = os.environ.get("KONTIKI_OTHER_NAME", "the other build")
    result = Result()
    for name, load in loads.items():
        with kontiki(3) as ours, kontiki(3, binary=os.environ.get("KONTIKI_OTHER")) as other:
            our_runs, other_runs = take_turns((ours, other), bench.repeats(TURNS), load)
        for what, (unit, figure) in FIGURES.items():
            values = [[figure(run) for run in runs] for runs in (our_runs, other_runs)]
            result.rows.append(row_of(f"{name}, {what}", unit, values[0], values[1], other_name))
        for side, runs in (("this build", our_runs), (other_name, other_runs)):
            result.runs.update({f"{name}, {side}, turn {turn}": run for turn, run in enumerate(runs, 1)})
    result.plotted = {"latency": [], "time": []}
    return result
