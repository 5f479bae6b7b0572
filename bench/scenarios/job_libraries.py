"""Library beside library: TypeScript beside BullMQ, and Python beside Celery. Each side has one server."""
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

from peers import bullmq, postgres
from rig import ROOT, Kontiki, die_with_parent, kontiki, wait_until
from scenarios import Cell, Result, Row, Run
from scenarios.job_rates import DEFAULT, FLUSHING, ROUNDS, Load, Workers, machine_us, p99_ms, rate, run_node
from turns import take_turns

OURS, POSTGRES = "Kontiki", "BullMQ on PostgreSQL"
STORES = {OURS: "kontiki", FLUSHING: "redis", DEFAULT: "redis", POSTGRES: "postgres"}
FLAGS = {"results": ("--results", "1d"), "priorities": ("--priorities",)}
CELERY_POOLS = ("solo", "prefork", "gevent")  # with Redis, the pool of threads rests for seconds after each few jobs
WARMUP_SECONDS = 1.5
TURN_SECONDS = 2
MIB = 1 << 20


def libraries(bench: Any) -> Result:
    """The TypeScript library beside BullMQ, the Python library beside Celery, and a worker's memory."""
    return compare(bench, only_targets=False)


def library_targets(bench: Any) -> Result:
    """The rates of `libraries` that have a target beside BullMQ or Celery's prefork, each beside that rival alone."""
    return compare(bench, only_targets=True)


def compare(bench: Any, only_targets: bool) -> Result:
    result = Result(plotted={"latency": [], "time": []})
    subprocess.run([str(ROOT / "tools/libraries.sh"), "compile"], check=True)
    with ExitStack() as running:
        ours = running.enter_context(kontiki(1))
        folder = Path(running.enter_context(tempfile.TemporaryDirectory()))
        servers, pids = {OURS: ours.brokers[0].http}, {OURS: ours.pids}
        if why := "this run is tiny" if bench.tiny else bullmq.why_missing(True):
            result.leave_out("BullMQ and Celery", why)
        else:
            peers = {FLUSHING: bullmq.SingleRedis(folder / "1", True), DEFAULT: bullmq.SingleRedis(folder / "2", False),
                     POSTGRES: postgres.Postgres(folder / "3")}
            if only_targets:
                del peers[POSTGRES]
            servers |= {side: running.enter_context(peer).servers for side, peer in peers.items()}
            pids |= {side: peer.pids for side, peer in peers.items()}

        def beside(name: str, kind: str, count: int, rival: str, rules: tuple[str, ...] = (), **target: float) -> None:
            wanted = (OURS, rival) if only_targets or rules else tuple(servers)
            sides = {side: server for side, server in servers.items() if side in wanted}
            typescript_load(bench, result, ours, sides, pids, name, kind, count, rival, rules, **target)
        beside("concurrency 64", "work", 64, DEFAULT, at_least=3)
        beside("64 concurrent adds", "add", 64, DEFAULT, at_least=2)
        beside("results of 100 bytes", "work", 64, DEFAULT, ("results",), at_least=1.5)
        python = partial(python_load, bench, result, servers, folder)
        python("two processes", "kontiki:2", ("prefork:2",), "Celery's prefork with acks_late", at_least=2)
        if not only_targets:
            python("concurrency 16", "kontiki", CELERY_POOLS, "Celery's best pool", at_least=5)
            beside("from add to handler at 1,000 jobs/s", "delay", 64, FLUSHING, at_most=1)
            memory(bench, result, ours)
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


def busy_seconds() -> float:
    user, nice, system, _, _, *interrupts = map(int, Path("/proc/stat").read_text().split()[1:8])
    return (user + nice + system + sum(interrupts)) / os.sysconf("SC_CLK_TCK")


def python_turn(pool: str, server: str, jobs: int, tally: Path) -> tuple[float, float]:
    """The jobs a second, and the machine's microseconds for each, behind the first tenth of the jobs."""
    def sample_at(count: int) -> tuple[float, float]:
        wait_until(f"{pool} has done {count} jobs", lambda: tally.stat().st_size >= count or worker.poll(), 120, 0.01)
        if worker.poll():
            raise RuntimeError(f"the worker {pool} has failed: {log.read_text()[-1000:]}")
        return time.monotonic(), busy_seconds()
    tally.touch()
    log = tally.with_suffix(".log")
    with log.open("w") as output:
        worker = subprocess.Popen([sys.executable, "-B", "-P", str(ROOT / "bench/library_worker.py"), pool, server,
                                   tally.name.replace(":", "-"), str(jobs), str(tally)], stdout=output, stderr=output,
                                  preexec_fn=die_with_parent, start_new_session=True)
    try:
        first, last = sample_at(jobs // 10), sample_at(jobs)
    finally:
        if worker.poll() is None:
            os.killpg(worker.pid, signal.SIGKILL)
        worker.wait()
    return 0.9 * jobs / (last[0] - first[0]), 1e6 * (last[1] - first[1]) / (0.9 * jobs)


def python_load(bench: Any, result: Result, servers: dict[str, str], folder: Path,
                name: str, ours: str, pools: tuple[str, ...], rival: str, at_least: float) -> None:
    sides = {ours: (servers[OURS], 500 if bench.tiny else 10_000)}
    if DEFAULT in servers and importlib.util.find_spec("celery"):
        sides |= dict.fromkeys(pools, (servers[DEFAULT], 1500))
    elif DEFAULT in servers:
        result.leave_out("Celery", "it is not installed (./setup.sh bench)")
    rounds = [{pool: python_turn(pool, *its, folder / f"{pool}-{number}") for pool, its in sides.items()}
              for number in range(bench.repeats(ROUNDS))]
    medians = {}
    for pool in sides:
        rates, costs = zip(*(one[pool] for one in rounds))
        medians[pool] = statistics.median(rates)
        result.rows += [Row(f"Python, {pool}: jobs ({min(rates):,.0f} to {max(rates):,.0f})", medians[pool], "1/s",
                            cell=Cell("Python", pool, "jobs", min(rates), max(rates))),
                        Row(f"Python, {pool}: CPU of the machine", statistics.median(costs), "us/job",
                            cell=Cell("Python", pool, "CPU of the machine"))]
    our_rate = medians.pop(ours)
    if medians:
        result.rows.append(Row(f"Python, {name}", our_rate, "1/s", max(medians.values()), rival, at_least=at_least))


def memory(bench: Any, result: Result, ours: Kontiki) -> None:
    jobs = bench.count(1_000_000)
    ours.create_queue("memory")
    place = {"store": "kontiki", "server": ours.brokers[0].http, "queue": "memory", "backlog": jobs}
    run_node(kind="fill", **place)
    early, late = run_node(kind="memory", workers=64, **place)["resident_bytes"]
    result.rows.append(Row(f"a TypeScript worker after {jobs:,} jobs", late / MIB, "MiB", early / MIB,
                           "after a tenth of them", at_most=1.1))
