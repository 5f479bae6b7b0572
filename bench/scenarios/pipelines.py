"""Jobs with children in another queue: their rate beside BullMQ's flows, large parents, and parents that wait."""
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any

import machine
from rig import Kontiki, compile_library, kontiki
from scenarios import MIB, OURS, Line, Result, Row, Side
from scenarios.job_rates import DEFAULT, ROUNDS, rate, run_node
from scenarios.library_sides import library_sides
from scenarios.steps import CONCURRENCY, PARKING_SECONDS_MAX, SCRIPT, SETTLE_SECONDS
from turns import Turn

CHILDREN = 10
LARGE_PARENTS = (10_000, 1000)
SMALL_RESULT_BYTES = 10  # A parent keeps 1 MiB of results.
WAITING_PARENTS = 100_000
# Parents and children ask for each other once a minute.
IDLE_SECONDS = 60
SAMPLE_SECONDS = 0.005


def create_queues(servers: Kontiki, queue: str) -> None:
    for name in queue, f"{queue}-children":
        servers.create_queue(name)


def one_parent(children: int) -> tuple[float, float]:
    """Returns the seconds, and the MiB by which a new broker has grown at most."""
    with kontiki(1) as servers, ThreadPoolExecutor(1) as thread:
        create_queues(servers, "jobs")
        before = most = servers.resident_bytes()[0]
        run = thread.submit(run_node, SCRIPT, kind="one pipeline", server=servers.brokers[0].http, queue="jobs",
                            workers=CONCURRENCY, members=children, size=SMALL_RESULT_BYTES)
        while not run.done():
            most = max(most, *servers.resident_bytes())
            time.sleep(SAMPLE_SECONDS)
        return run.result()["seconds"], (most - before) / MIB


def large_parents(bench: Any, result: Result) -> None:
    large, small = map(bench.count, LARGE_PARENTS)
    rounds = [(one_parent(large), one_parent(small)) for _ in range(bench.repeats(ROUNDS))]
    for place, (load, unit) in enumerate((("time", "s"), ("growth of the broker's memory", "MiB"))):
        ours, its = (Side([one[side][place] for one in rounds], [True] * len(rounds)) for side in range(2))
        name = f"with {small:,} children"
        result.lines.append(Line(f"one parent with {large:,} children", f"{load}, {unit}", {OURS: ours, name: its}))
        result.rows.append(Row(f"one parent with {large:,} children: {load}", statistics.median(ours.values), unit,
                               statistics.median(its.values), name, at_most=10 if any(its.values) else None))


def pipelines(bench: Any) -> Result:
    """Parents with ten children in another queue beside BullMQ's flows, and one parent with 10,000 children."""
    with library_sides(bench, (DEFAULT,), with_other=False) as sides:
        for slots in 1, CONCURRENCY:
            turns: dict[str, Turn] = {}
            for side, place in sides.places((DEFAULT,)).items():
                if side == OURS:
                    sides.brokers[OURS].create_queue(f"{place['queue']}-children")
                turns[side] = partial(sides.endless_turn, script=SCRIPT, kind="pipelines", workers=slots,
                                      callers=CONCURRENCY, members=CHILDREN, **place)
            sides.measure(f"parents with ten children, concurrency {slots}", turns, rate, at_least=2)
    large_parents(bench, sides.result)
    return sides.result


def waiting_parents(bench: Any) -> Result:
    """The CPU time of three idle brokers with 100,000 parents, each of which waits for a child without a worker."""
    compile_library()
    count = bench.count(WAITING_PARENTS)
    with kontiki(3) as servers:
        create_queues(servers, "jobs")
        run_node(SCRIPT, PARKING_SECONDS_MAX, kind="parents", server=",".join(one.http for one in servers.brokers),
                 queue="jobs", workers=CONCURRENCY, members=1, backlog=count)
        bench.settle(SETTLE_SECONDS)
        before, seconds = sum(map(machine.exact_cpu_seconds, servers.pids)), bench.warmup(IDLE_SECONDS)
        time.sleep(seconds)
        share = 100 * (sum(map(machine.exact_cpu_seconds, servers.pids)) - before) / seconds
    load = f"{count:,} waiting parents"
    return Result([Row(load, share, "% of a core", at_most=2)],
                  lines=[Line("CPU of three idle brokers, % of a core", load, {OURS: Side([share], [True])})])
