"""Two builds of the broker that both run and take the load in short turns, so that a noisy machine meets both alike."""
import math
import os
import statistics
from contextlib import ExitStack
from functools import partial
from typing import Any

from field import Field
from peers import NODES
from peers.contenders import KONTIKI, Contender
from rig import kontiki
from scenarios import Result, Row
from scenarios.peers import LOADS
from turns import Turns, take_turns

TURNS = 9
TURN_SECONDS = 1


def rows_of(what: str, unit: str, ours: list[float], others: list[float], other_name: str,
            **target: float) -> list[Row]:
    """The median of the turns' ratios. The range holds the true median with a chance of about 95 % (sign test)."""
    ratios = sorted(our / other for our, other in zip(ours, others) if other)
    if not ratios:  # a tiny turn may take less CPU than Linux counts
        return []
    outside = max(0, math.floor(len(ratios) / 2 - math.sqrt(len(ratios))))
    return [Row(f"{what} (ratio {ratios[outside]:.2f} to {ratios[-1 - outside]:.2f})", statistics.median(ours), unit,
                statistics.median(others), other_name, statistics.median(ratios), **target)]


def other_build(bench: Any) -> Result:
    """The six loads of `peers` beside $KONTIKI_TEST_OTHER, in turns of a second; without it, beside itself."""
    other = Contender(os.environ.get("KONTIKI_TEST_OTHER_NAME", "the other build"), "kafka",
                      lambda: kontiki(NODES, binary=os.environ.get("KONTIKI_TEST_OTHER")))
    seconds = min(TURN_SECONDS, bench.seconds)
    turns, rows = Turns(), []
    with ExitStack() as running:
        field = Field(bench, [KONTIKI, other], running, 0)
        for load in LOADS:
            sides = {f"{load.name}, {one.name}": partial(field.try_run, one, load, seconds) for one in field.contenders}
            for turn in [] if bench.tiny else sides.values():
                turn(is_warm_up=True)
            turns.runs |= take_turns(bench, TURNS, dict(sides)).runs
            ours, others = ([load.rate(run) for run in turns.runs[side]] for side in sides)
            rows += rows_of(f"{load.name}, messages", "1/s", ours, others, other.name, at_least=0.97)
            ours, others = ([load.servers_us(run) for run in turns.runs[side]] for side in sides)
            rows += rows_of(f"{load.name}, CPU of brokers", "us/message", ours, others, other.name, at_most=1.05)
    return turns.add_to(Result(rows))
