"""The TypeScript library beside BullMQ. Both have their default settings, apart from the concurrency."""
from typing import Any

from scenarios import OURS, Line, Result, Row, Side
from scenarios.job_rates import DEFAULT, FLUSHING, p99_ms, rate, run_node
from scenarios.library_sides import RIVALS, Sides, library_sides

LARGE_BYTES = 30_000
PAUSES = 9


def libraries(bench: Any) -> Result:
    """The TypeScript library beside BullMQ on Redis and on PostgreSQL, with default settings."""
    with library_sides(bench, RIVALS) as sides:
        sides.backlogs("concurrency 1", 1, (DEFAULT, FLUSHING), at_least=3)
        sides.backlogs("concurrency 1, handlers of 1 ms", 1, (DEFAULT,), at_least=1, jobMs=(1, 1))
        sides.backlogs("concurrency 64", 64, RIVALS, at_least=3)
        sides.backlogs("concurrency 64 with results", 64, (DEFAULT,), ("results",))
        sides.backlogs("concurrency 64 with results and five priorities", 64, (DEFAULT,), ("results", "priorities"),
                       at_least=2)
        sides.measure("64 concurrent adds", sides.endless(RIVALS, kind="add", workers=64), rate)
        sides.measure("from add to handler at 1,000 jobs/s", sides.endless(RIVALS, kind="delay", workers=64), p99_ms)
        flushes(sides)
        # It comes last, because the servers write gigabytes.
        sides.backlogs("concurrency 64, jobs of 30 KB", 64, (DEFAULT,), at_least=1, size=LARGE_BYTES)
    return sides.result


def flushes(sides: Sides) -> None:
    load = "from an add to its handler, after a pause of 200 ms"
    for side, place in sides.places(()).items():
        counts = run_node(kind="flushes", backlog=PAUSES, **place)["flushes"]
        sides.result.rows.append(Row(f"{load}, {side} ({min(counts)} to {max(counts)})", sorted(counts)[PAUSES // 2],
                                     "flushes", at_most=1 if side == OURS else None))
        if side == OURS:
            sides.result.lines.append(Line("flushes", load, {OURS: Side(counts, [True] * PAUSES)}))
