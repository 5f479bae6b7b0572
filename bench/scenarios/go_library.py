"""The Go library beside asynq, River and the TypeScript library."""
import json
import re
import subprocess
import tempfile
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any

import machine
from peers import bullmq, postgres, programs
from rig import ROOT, die_with_parent
from scenarios import OURS, Result, Run
from scenarios.job_rates import JOB_BYTES, NODE_SECONDS_MAX, Workers, rate, run_node
from scenarios.library_sides import Place, Sides, library_sides
from scenarios.python_library import NO_LATENCY
from turns import Turn

MODULE = ROOT / "bench/go"
GO_TABLE = "jobs a second in Go"
ASYNQ, RIVER, TYPESCRIPT = "asynq, not flushing", "River", "Kontiki for TypeScript"
FIRST_BACKLOGS = {OURS: 100_000, TYPESCRIPT: 50_000, ASYNQ: 10_000, RIVER: 10_000}
TINY_BACKLOG = 20_000


def build(folder: Path, has_peers: bool) -> Path:
    """Only the peers need downloads."""
    program = folder / "workers"
    subprocess.run(["go", "build", "-buildvcs=false", f"-tags={'peers' if has_peers else ''}", "-o", program],
                   cwd=MODULE, check=True)
    return program


def version_of(module: str) -> str:
    return str(re.findall(rf"/{module} v(\S+)", (MODULE / "go.mod").read_text())[0])


def run_go(program: Path, **options: Any) -> Run:
    """It takes the options of run_node(). The program prints its count of jobs at each end of the time that counts."""
    command = [str(program), json.dumps({"size": JOB_BYTES, **options})]
    if options["kind"] == "fill":
        subprocess.run(command, timeout=NODE_SECONDS_MAX, preexec_fn=die_with_parent, check=True)
        return {"added": options["backlog"]}
    with tempfile.TemporaryFile("w+") as log, subprocess.Popen(
            command, stdout=subprocess.PIPE, stderr=log, text=True, preexec_fn=die_with_parent) as worker:
        assert worker.stdout
        first = worker.stdout.readline()
        with machine.measured(options["watch"]) as run:
            last = worker.stdout.readline()
        in_all = worker.stdout.readline()
        if worker.wait(NODE_SECONDS_MAX) != 0:
            log.seek(0)
            raise RuntimeError(f"the worker of {options['store']} has failed: {log.read()[-1000:]}")
    done = int(last) - int(first)
    # PostgreSQL's children are not watched, so all other CPU time counts as the worker's.
    run["processes"].insert(0, {"cpu_seconds": run["machine"]["cpu_seconds"] - run["processes"][0]["cpu_seconds"]})
    return run | {"consumed": {"messages": done, "messages_in_all": int(in_all), "latency_us": NO_LATENCY,
                               "messages_per_second": done / run["seconds"],
                               "bytes_per_second": JOB_BYTES * done / run["seconds"]}}


def start_peers(sides: Sides, running: ExitStack, folder: Path) -> dict[str, Place]:
    places: dict[str, Place] = {}
    for side, module, server in (ASYNQ, "asynq", "redis-server"), (RIVER, "river", "postgres"):
        if not any(part in side for part in sides.bench.peers):
            continue
        if why := "this run is tiny" if sides.bench.tiny else programs.why_missing(server, True):
            sides.result.leave_out(side, why)
            continue
        peer = running.enter_context(bullmq.SingleRedis(folder / module, False) if side == ASYNQ else postgres.Postgres(
            folder / module, "shared_buffers=1GB", "max_wal_size=8GB", program=programs.path(server)))
        places[side] = {"store": module, "server": peer.servers, "watch": peer.pids}
        sides.result.peers[side.partition(",")[0]] = (
            f"version {version_of(module)}, on {'Redis' if side == ASYNQ else 'PostgreSQL'} "
            f"{programs.version(programs.path(server))}")
    return places


def go_libraries(bench: Any) -> Result:
    """The Go library with default settings, beside asynq on Redis, River on PostgreSQL and the TypeScript library."""
    with library_sides(bench, (), with_other=False) as sides, ExitStack() as running:
        folder = Path(running.enter_context(tempfile.TemporaryDirectory()))
        peers = start_peers(sides, running, folder)
        in_go = partial(run_go, build(folder, bool(peers)))
        for slots in 1, 64:
            turns: dict[str, Turn] = {}
            for side, place in {OURS: sides.servers[OURS], **peers, TYPESCRIPT: sides.servers[OURS]}.items():
                workers = Workers("work", place["server"], place["watch"],
                                  sides.new_queue(side if side in peers else OURS), slots, 1,
                                  TINY_BACKLOG if bench.tiny else FIRST_BACKLOGS[side], more={"store": place["store"]},
                                  run=run_node if side == TYPESCRIPT else in_go)
                turns[side] = partial(workers.turn, bench)
            load = sides.measure(f"concurrency {slots}", turns, rate)
            sides.result.lines[-1].table = GO_TABLE
            ratios = [row for peer in peers for row in load.ratio(OURS, peer, at_least=2)]
            sides.result.rows += sorted(ratios, key=lambda row: row.share)[:1]  # The target is for the faster peer.
            sides.result.rows += load.ratio(OURS, TYPESCRIPT, at_least=1)
    return sides.result
