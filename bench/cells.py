"""The figures of a table's cells, from the rounds that a scenario has kept (`Line` and `Side` in scenarios).

A ratio and its range come from the same rounds, so the ratio always lies inside its range.
"""
import math
import statistics
from dataclasses import dataclass

from scenarios import Side

DISTURBED = "the hypervisor took CPU in most turns"
INCOMPLETE = "a turn gave no figure"


@dataclass
class Spread:
    """The median of some rounds, and the lowest and the highest one."""

    median: float
    low: float
    high: float
    rounds: int


def is_figure(value: float) -> bool:
    """A turn gives 0 if nothing came through, or if it needed less than Linux counts."""
    return 0 < value < math.inf


def spread_of(rounds: list[tuple[float, bool]]) -> Spread | None:
    """Each round has a value, and whether it was quiet. The quiet rounds count, or all if there is none."""
    values = [value for value, is_quiet in rounds if is_quiet] or [value for value, _ in rounds]
    return Spread(statistics.median(values), min(values), max(values), len(values)) if values else None


def figure(side: Side) -> Spread | None:
    return spread_of([(value, is_quiet) for value, is_quiet in zip(side.values, side.quiet) if is_figure(value)])


def ratio(ours: Side, its: Side) -> Spread | None:
    return spread_of([(our / other, our_quiet and other_quiet) for our, other, our_quiet, other_quiet
                      in zip(ours.values, its.values, ours.quiet, its.quiet) if is_figure(our) and is_figure(other)])


def noise(side: Side) -> list[str]:
    """The reasons to doubt the figure."""
    return [*([side.noise] if side.noise else []), *([DISTURBED] if 2 * sum(side.quiet) < len(side.quiet) else []),
            *([] if all(map(is_figure, side.values)) else [INCOMPLETE])]


def ratio_noise(ours: Side, its: Side) -> list[str]:
    has_quiet_round = any(map(all, zip(ours.quiet, its.quiet)))
    return [*noise(ours), *noise(its), *([] if has_quiet_round else [DISTURBED])]
