"""Jobs with steps: their rate beside DBOS and Temporal, the time of a signal, and the memory of sleeping jobs."""
import tempfile
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any

from peers import postgres, programs, workflows
from rig import compile_library, kontiki
from scenarios import MIB, OURS, Line, Result, Row, Side
from scenarios.job_rates import p50_ms, rate, run_node
from scenarios.library_sides import Sides, library_sides
from turns import Turn

SCRIPT = "step_workers.js"
CONCURRENCY = 64
DBOS, TEMPORAL, LOCAL = "DBOS", "Temporal", "Temporal, local activities"
ADD = "from an add"
DBOS_CONNECTIONS = 20
PEER_WARMUP_SECONDS = 2.5
TURN_SECONDS = 3  # A job of Temporal takes about a second.
SLEEPERS = 1_000_000
PARKING_SECONDS_MAX = 900
# A broker gives unused memory back after ten seconds.
SETTLE_SECONDS = 15


def peer_turns(sides: Sides, running: ExitStack, options: dict[str, Any]) -> dict[str, Turn]:
    folder = Path(running.enter_context(tempfile.TemporaryDirectory()))
    turn = partial(sides.endless_turn, warmup=PEER_WARMUP_SECONDS, modules=str(workflows.MODULES), folder=str(folder),
                   **options)
    turns: dict[str, Turn] = {}
    for name, program in (DBOS, "postgres"), (TEMPORAL, "temporal"):
        if not any(part in name for part in sides.bench.peers):
            continue
        if why := "this run is tiny" if sides.bench.tiny else workflows.why_missing(program):
            sides.result.leave_out(name, why)
        elif name == DBOS:
            database = running.enter_context(postgres.Postgres(
                folder / program, "shared_buffers=1GB", "max_wal_size=8GB", program=programs.path(program)))
            turns[DBOS] = partial(turn, kind="dbos", server=database.servers, watch=database.pids, queue="jobs",
                                  connections=DBOS_CONNECTIONS)
            sides.result.peers[DBOS] = workflows.dbos_version()
        else:
            peer = running.enter_context(workflows.Temporal(folder / program))
            turns |= {side: partial(turn, kind=kind, server=peer.servers, watch=peer.pids, queue=side)
                      for side, kind in ((TEMPORAL, "temporal"), (LOCAL, "temporal, local"))}
            sides.result.peers[TEMPORAL] = workflows.temporal_version()
    return turns


def steps(bench: Any) -> Result:
    """Jobs of five steps beside DBOS and Temporal, and the time from a signal to its handler."""
    with library_sides(bench, (), with_other=False) as sides:
        options: dict[str, Any] = {"script": SCRIPT, "workers": CONCURRENCY, "callers": CONCURRENCY,
                                   "seconds": TURN_SECONDS}
        with ExitStack() as running:
            turns = sides.endless((), kind="steps", **options) | peer_turns(sides, running, options)
            load = sides.measure("jobs of five steps, concurrency 64", turns, rate)
        ratios = [row for side in turns if side != OURS for row in load.ratio(OURS, side, at_least=3)]
        sides.result.rows += sorted(ratios, key=lambda row: row.share)[:1]  # The target is for the fastest peer.
        turns = sides.endless((), script=SCRIPT, kind="signals", workers=1)
        turns[ADD] = sides.endless((), kind="start", workers=1)[OURS]
        sides.measure("from a signal to the handler", turns, p50_ms, at_most=1)
    return sides.result


def sleepers(bench: Any) -> Result:
    """The memory of a broker with a million sleeping jobs, beside one with a million delayed jobs."""
    compile_library()
    count, memory = bench.count(SLEEPERS), {}
    for kind in "sleepers", "delayed":
        with kontiki(1) as servers:
            servers.create_queue("jobs")
            run_node(SCRIPT, PARKING_SECONDS_MAX, kind=kind, server=servers.brokers[0].http, queue="jobs",
                     workers=4 * CONCURRENCY, backlog=count)
            bench.settle(SETTLE_SECONDS)
            memory[kind] = servers.resident_bytes()[0] / MIB
    load = f"{count:,} sleeping jobs"
    return Result([Row(load, memory["sleepers"], "MiB", memory["delayed"], "delayed jobs", at_most=2)],
                  lines=[Line("a broker's memory, MiB", load, {OURS: Side([memory["sleepers"]], [True]),
                                                               "delayed jobs": Side([memory["delayed"]], [True])})])
