"""The TypeScript library's waits for results, and its option `prefetch`, beside BullMQ."""
from typing import Any

from scenarios import OURS, Result
from scenarios.job_rates import DEFAULT, FLUSHING, p50_ms, p99_ms
from scenarios.library_sides import OTHER, Sides, library_sides


def waits(sides: Sides, name: str, callers: int, job_ms: tuple[int, int], seconds: float) -> None:
    """The figures are the time from an add to its result, without the time of the handler."""
    turns = sides.endless((FLUSHING,), ("results",), kind="wait", workers=callers, seconds=seconds,
                          jobMs=(0, 0) if sides.bench.tiny else job_ms)
    load = sides.measure(name, turns, p50_ms, at_most=1)
    sides.result.rows += load.ratio(OURS, FLUSHING, p99_ms) + load.ratio(OURS, OTHER, p99_ms)
    sides.result.lines.append(load.line(OURS, (FLUSHING,), p99_ms))


def library_speed(bench: Any) -> Result:
    """The TypeScript library beside BullMQ: the time until a result, and the rates with the option prefetch."""
    with library_sides(bench, (DEFAULT, FLUSHING)) as sides:
        waits(sides, "from an add to its result", 1, (0, 0), seconds=1.5)
        waits(sides, "the same for 50 callers, beyond jobs of 1 to 3 s", 50, (1000, 3000), seconds=4)
        sides.backlogs("concurrency 1, prefetch 0", 1, (DEFAULT,), prefetch=0)
        sides.backlogs("concurrency 1, prefetch 32", 1, (DEFAULT,), prefetch=32)
        sides.backlogs("concurrency 64, prefetch 256", 64, (DEFAULT,), prefetch=256)
    return sides.result
