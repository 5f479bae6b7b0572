"""Two or more ways to use warm Kontiki brokers, which take short turns, so that a noisy machine meets them alike."""
import statistics
from dataclasses import dataclass
from functools import partial
from typing import Any, Callable

from scenarios import Result, Row, Run, brokers_of, checked, cpu_us_per_message
from scenarios.producing import KIB
from turns import STOLEN_SHARE_MAX, TRIES, stolen_share

WARMING_TURNS = 3
TURN_SECONDS = 1.5
KEPT = {"retention.bytes": 64 << 20, "segment.bytes": 32 << 20}  # the turns write tens of gigabytes

Side = tuple[Callable[..., Run], dict[str, Any]]  # starts a load, and has its options


@dataclass
class Turns:
    """The runs of each side."""

    runs: dict[str, list[Run]]

    def median(self, side: str, figure: Callable[[Run], float]) -> float:
        return statistics.median(map(figure, self.runs[side]))

    def result(self, rows: list[Row]) -> Result:
        named = {f"{side}, turn {turn}": run for side, runs in self.runs.items() for turn, run in enumerate(runs, 1)}
        return Result(rows, named, plotted={"latency": [], "time": []}, has_turns=True)


def quietest(load: Callable[[], Run], tries: int) -> Run:
    runs = [checked(load())]
    while stolen_share(runs[-1]) > STOLEN_SHARE_MAX and len(runs) < tries:
        runs.append(checked(load()))
    return min(runs, key=stolen_share)


def take_turns(bench: Any, counted: int, sides: dict[str, Side]) -> Turns:
    """Messages have 1 KiB. The first turns warm the servers, and are left out."""
    times = {"size": KIB, "warmup": bench.warmup(0.5), "seconds": min(TURN_SECONDS, bench.seconds)}

    def turn(tries: int) -> dict[str, Run]:
        return {side: quietest(partial(load, **times, **options), tries) for side, (load, options) in sides.items()}

    for _ in range(0 if bench.tiny else WARMING_TURNS):
        turn(1)
    turns = [turn(bench.repeats(TRIES)) for _ in range(bench.repeats(counted))]
    return Turns({side: [one[side] for one in turns] for side in sides})


def rate(run: Run) -> float:
    return float(run["produced"]["messages_per_second"])


def brokers_us(run: Run) -> float:
    return float(cpu_us_per_message(run, brokers_of(run)))
