"""Sides of a comparison take short turns, so that a noisy machine meets them alike."""
import os
import statistics
from dataclasses import dataclass, field
from typing import Any, Callable, TypeVar

from scenarios import Result, Run, Side, checked

STOLEN_SHARE_MAX = 0.08
TRIES = 3  # of one turn
BEFORE_NUMBER = ", turn "  # in the name of a run

One = TypeVar("One")
Turn = Callable[[], Run]


@dataclass
class Turns:
    """The runs of each side."""

    runs: dict[str, list[Run]] = field(default_factory=dict)

    def median(self, side: str, figure: Callable[[Run], float]) -> float:
        return statistics.median(map(figure, self.runs[side]))

    def add_to(self, result: Result) -> Result:
        for side, runs in self.runs.items():
            result.runs.update({f"{side}{BEFORE_NUMBER}{turn}": run for turn, run in enumerate(runs, 1)})
        result.has_turns = True
        return result


def stolen_share(run: Run) -> float:
    return float(run["machine"]["stolen_seconds"] / (os.sysconf("SC_NPROCESSORS_ONLN") * run["seconds"]))


def is_quiet(run: Run) -> bool:
    return stolen_share(run) <= STOLEN_SHARE_MAX


def side_of(runs: list[Run], figure: Callable[[Run], float], noise: str = "") -> Side:
    return Side(list(map(figure, runs)), list(map(is_quiet, runs)), noise)


def disturbed_sides(runs: dict[str, Run]) -> list[str]:
    """The median turn of all sides can be quiet while that of one side is not."""
    shares: dict[str, list[float]] = {}
    for name, run in runs.items():
        if BEFORE_NUMBER in name:
            shares.setdefault(name.rpartition(BEFORE_NUMBER)[0], []).append(stolen_share(run))
    return [side for side, its in shares.items() if statistics.median(its) > STOLEN_SHARE_MAX]


def quietest(turn: Turn, tries: int) -> Run:
    """Repeats a turn that the hypervisor disturbed."""
    runs = [checked(turn())]
    while not is_quiet(runs[-1]) and len(runs) < tries:
        runs.append(checked(turn()))
    return min(runs, key=stolen_share)


def order_in_round(number: int, sides: list[One]) -> list[One]:
    """Every second round is reversed, since a turn may leave work behind for the next one."""
    return sides[::-1] if number % 2 else sides


def take_turns(bench: Any, rounds: int, sides: dict[str, Turn]) -> Turns:
    turns = Turns({side: [] for side in sides})
    for number in range(bench.repeats(rounds)):
        for side in order_in_round(number, list(sides)):
            turns.runs[side].append(quietest(sides[side], bench.repeats(TRIES)))
    return turns
