"""Library beside library: TypeScript beside BullMQ, and Python beside Celery. Each side has one server."""
import importlib.metadata
import importlib.util
import os
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any

import machine
from peers import bullmq, postgres
from rig import ROOT, Kontiki, die_with_parent, kontiki, wait_until
from scenarios import OURS, Line, Result, Row, Run, Side
from scenarios.job_rates import DEFAULT, FLUSHING, ROUNDS, Load, Workers, machine_us, p99_ms, rate, run_node
from turns import STOLEN_SHARE_MAX, take_turns

POSTGRES = "BullMQ on PostgreSQL"
STORES = {OURS: "kontiki", FLUSHING: "redis", DEFAULT: "redis", POSTGRES: "postgres"}
FLAGS = {"results": ("--results", "1d"), "priorities": ("--priorities",)}
PYTHON_TABLE = "jobs a second in Python"
# With Redis, Celery's pools of threads and of gevent are much slower than these.
CELERY_POOLS = {"solo": "Celery, solo", "prefork": "Celery, prefork"}
WARMUP_SECONDS = 1.5
TURN_SECONDS = 2


def libraries(bench: Any) -> Result:
    """The TypeScript library beside BullMQ on Redis and on PostgreSQL, and the Python library beside Celery."""
    result = Result()
    subprocess.run([str(ROOT / "tools/libraries.sh"), "compile"], check=True)
    with ExitStack() as running:
        ours = running.enter_context(kontiki(1))
        folder = Path(running.enter_context(tempfile.TemporaryDirectory()))
        servers, pids = {OURS: ours.brokers[0].http}, {OURS: ours.pids}
        if why := "this run is tiny" if bench.tiny else bullmq.why_missing(True):
            result.leave_out("BullMQ and Celery", why)
        else:
            peers = {DEFAULT: bullmq.SingleRedis(folder / "1", False), FLUSHING: bullmq.SingleRedis(folder / "2", True),
                     POSTGRES: postgres.Postgres(folder / "3")}
            result.peers |= bullmq.versions()
            servers |= {side: running.enter_context(peer).servers for side, peer in peers.items()}
            pids |= {side: peer.pids for side, peer in peers.items()}

        def beside(name: str, kind: str, count: int, rival: str, rules: tuple[str, ...] = (), **target: float) -> None:
            wanted = (OURS, rival) if rules else tuple(servers)
            sides = {side: server for side, server in servers.items() if side in wanted}
            typescript_load(bench, result, ours, sides, pids, name, kind, count, rival, rules, **target)
        beside("concurrency 64", "work", 64, DEFAULT, at_least=2.5)
        beside("64 concurrent adds", "add", 64, DEFAULT, at_least=2)
        beside("concurrency 64 with results", "work", 64, DEFAULT, ("results",), at_least=1.5)
        python = partial(python_load, bench, result, servers, folder)
        python("two processes", "kontiki:2", ("prefork:2",), "Celery's prefork with acks_late", at_least=2)
        python("concurrency 16", "kontiki", tuple(CELERY_POOLS), "Celery's best pool", at_least=5)
        beside("from add to handler at 1,000 jobs/s", "delay", 64, FLUSHING, at_most=1)
    return result


def typescript_load(bench: Any, result: Result, ours: Kontiki, servers: dict[str, str], pids: dict[str, list[int]],
                    name: str, kind: str, count: int, rival: str, rules: tuple[str, ...], **target: float) -> None:
    queue = "-".join((kind, str(count), *rules))
    ours.create_queue(queue, *(flag for rule in rules for flag in FLAGS[rule]))

    def endless_turn(side: str) -> Run:
        return run_node(kind=kind, store=STORES[side], server=servers[side], queue=queue, workers=count, backlog=1e9,
                        watch=pids[side], warmup=bench.warmup(WARMUP_SECONDS), seconds=min(TURN_SECONDS, bench.seconds))
    features: dict[str, Any] = dict.fromkeys(rules, True)
    backlog = 4000 if bench.tiny else 20_000
    turns = take_turns(bench, ROUNDS, {
        f"{name}, {side}": partial(endless_turn, side) if kind != "work" else
        partial(Workers(kind, server, pids[side], queue, count, 1, 4000 if side == POSTGRES else backlog,
                        more={"store": STORES[side], **features}).turn, bench)
        for side, server in servers.items()})
    turns.add_to(result)
    load, figure = Load(name, turns), p99_ms if kind == "delay" else rate
    for side in servers:
        if side != OURS:
            result.rows += load.ratio(OURS, side, figure, **(target if side == rival else {}))
        result.rows += load.rows_of(side, (figure, machine_us))
    result.lines.append(load.line(OURS, (DEFAULT, FLUSHING, POSTGRES), figure))


def busy_seconds() -> float:
    user, nice, system, _, _, *interrupts = map(int, Path("/proc/stat").read_text().split()[1:8])
    return (user + nice + system + sum(interrupts)) / os.sysconf("SC_CLK_TCK")


def python_turn(pool: str, server: str, jobs: int, tally: Path) -> tuple[float, float, bool]:
    """The jobs a second behind the first tenth, the machine's microseconds for each, and whether it was quiet."""
    def sample_at(count: int) -> tuple[float, float]:
        wait_until(f"{pool} has done {count} jobs", lambda: tally.stat().st_size >= count or worker.poll(), 120, 0.01)
        if worker.poll():
            raise RuntimeError(f"the worker {pool} has failed: {log.read_text()[-1000:]}")
        return time.monotonic(), busy_seconds()
    tally.touch()
    log = tally.with_suffix(".log")
    python = "python3" if pool.startswith("kontiki") else sys.executable  # Celery is Debian's
    with log.open("w") as output:
        worker = subprocess.Popen([python, "-B", "-P", str(ROOT / "bench/library_worker.py"), pool, server,
                                   tally.name.replace(":", "-"), str(jobs), str(tally)], stdout=output, stderr=output,
                                  preexec_fn=die_with_parent, start_new_session=True)
    try:
        first, ticks = sample_at(jobs // 10), machine.cpu_ticks()
        last, is_quiet = sample_at(jobs), machine.stolen_share(ticks) <= STOLEN_SHARE_MAX
    finally:
        if worker.poll() is None:
            os.killpg(worker.pid, signal.SIGKILL)
        worker.wait()
    return 0.9 * jobs / (last[0] - first[0]), 1e6 * (last[1] - first[1]) / (0.9 * jobs), is_quiet


def python_load(bench: Any, result: Result, servers: dict[str, str], folder: Path,
                name: str, ours: str, pools: tuple[str, ...], rival: str, at_least: float) -> None:
    sides = {ours: (servers[OURS], 500 if bench.tiny else 10_000)}
    if DEFAULT in servers and importlib.util.find_spec("celery"):
        sides |= dict.fromkeys(pools, (servers[DEFAULT], 1500))
        result.peers["Celery"] = f"version {importlib.metadata.version('celery')} on Redis, which does not flush"
    elif DEFAULT in servers:
        result.leave_out("Celery", "it is not installed (./setup.sh bench)")
    rounds = [{pool: python_turn(pool, *its, folder / f"{pool}-{number}") for pool, its in sides.items()}
              for number in range(bench.repeats(ROUNDS))]
    medians, line = {}, Line(PYTHON_TABLE, name, {})
    for pool in sides:
        rates, costs, quiet = zip(*(one[pool] for one in rounds))
        medians[pool] = statistics.median(rates)
        line.sides[CELERY_POOLS.get(pool.partition(":")[0], OURS)] = Side(list(rates), list(quiet))
        result.rows += [Row(f"Python, {pool}: jobs ({min(rates):,.0f} to {max(rates):,.0f})", medians[pool], "1/s"),
                        Row(f"Python, {pool}: CPU of the machine", statistics.median(costs), "us/job")]
    result.lines.append(line)
    our_rate = medians.pop(ours)
    if medians:
        result.rows.append(Row(f"Python, {name}", our_rate, "1/s", max(medians.values()), rival, at_least=at_least))
