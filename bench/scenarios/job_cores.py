"""How the jobs of sixteen queues spread over the threads of one broker, and what they cost."""
import os
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any

from rig import Kontiki, kontiki
from scenarios import Result, Row, Run, checked
from scenarios.job_rates import ROUNDS, TURN_SECONDS, WARMUP_SECONDS, Load, Workers, p99_ms, rate, server_us
from turns import take_turns

QUEUES = 16
CONNECTIONS = 64
OURS = "this build"


def job_cores(bench: Any) -> Result:
    """Sixteen queues and 64 connections: the CPU of each thread, and the cost of a job beside $KONTIKI_OTHER."""
    result = Result(plotted={"latency": [], "time": []})
    binaries = {OURS: os.environ["KONTIKI"]}
    other = os.environ.get("KONTIKI_OTHER_NAME", "the other build")
    if binary := os.environ.get("KONTIKI_OTHER"):
        binaries[other] = binary
    else:
        result.leave_out(other, "KONTIKI_OTHER names no binary")
    for shards in (4,) if bench.tiny else (4, 2):
        with ExitStack() as running:
            brokers = {side: running.enter_context(kontiki(1, "--shards", str(shards), binary=its))
                       for side, its in binaries.items()}
            workers = {side: workers_at(bench, its) for side, its in brokers.items()}
            for name, turn, figures in ((f"{shards} shards", turn_by_thread, (rate, server_us)),
                                        (f"{shards} shards, a producer beside", turn_of_producer, (p99_ms,))):
                load = Load(name, take_turns(bench, ROUNDS, {
                    f"{name}, {side}": partial(turn, bench, brokers[side], workers[side]) for side in brokers}))
                load.turns.add_to(result)
                target = {"at_most": 1.2 if turn is turn_of_producer else 1.0} if shards == 2 else {}
                result.rows += [row for side in brokers for row in load.rows_of(side, figures)]
                result.rows += load.ratio(OURS, other, figures[-1], **target)
                if shards == 4 and turn is turn_by_thread:
                    result.rows += [row for side in brokers for row in spread_rows(load, side)]
    return result


def workers_at(bench: Any, servers: Kontiki) -> Workers:
    for number in range(QUEUES):
        servers.create_queue(f"q{number}")
    servers.create_topic("log")
    return Workers("one call", servers.brokers[0].http, servers.pids, "q", CONNECTIONS, 1,
                   8000 if bench.tiny else 100_000, more={"queues": QUEUES})


def thread_seconds(pid: int) -> dict[str, float]:
    """By name and id. The main thread is the first shard."""
    return {f"{'shard-0' if task.name == str(pid) else (task / 'comm').read_text().strip()} {task.name}":
            int((task / "schedstat").read_text().split()[0]) / 1e9 for task in Path(f"/proc/{pid}/task").iterdir()}


def turn_by_thread(bench: Any, servers: Kontiki, workers: Workers) -> Run:
    workers.fill()
    before = thread_seconds(servers.pids[0])
    run: Run = workers.turn(bench)
    run["threads"] = {name: used - before.get(name, 0) for name, used in thread_seconds(servers.pids[0]).items()}
    return run


def turn_of_producer(bench: Any, servers: Kontiki, workers: Workers) -> Run:
    workers.fill()
    with ThreadPoolExecutor(1) as pool:
        working = pool.submit(workers.turn, bench)
        run: Run = checked(servers.load(topic="log", no_create=True, rate=1000, window=1000, size=100,
                                        warmup=bench.warmup(WARMUP_SECONDS), seconds=min(TURN_SECONDS, bench.seconds)))
        working.result()
    return run


def spread_rows(load: Load, side: str) -> list[Row]:
    """The worst turn counts."""
    def of_shards(run: Run) -> float:
        used = [seconds for name, seconds in run["threads"].items() if name.startswith("shard-")]
        return float(max(used) / min(used))
    shares = load.values(side, lambda run: 100 * max(run["threads"].values()) / sum(run["threads"].values()))
    return [Row(f"{load.name}, {side}: the busiest thread (from {min(shares):.0f})", max(shares), "% of the CPU",
                at_most=100 / 3 if side == OURS else None),
            Row(f"{load.name}, {side}: the busiest shard", max(load.values(side, of_shards)), "times the idlest",
                at_most=2 if side == OURS else None)]
