"""What one server costs: its memory and CPU while idle, and the disk's bytes for each job."""
import os
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any

import machine
from peers import bullmq, kafka
from peers.contenders import KAFKA
from rig import compile_library, kontiki
from scenarios import MIB, OURS, Line, Result, Side
from scenarios.job_rates import FLUSHING, run_node
from scenarios.share_groups import JavaClient, create_share_group

REDIS, EACH_SECOND = "Redis", "BullMQ, flushing each second"
IDLE_TABLE, DISK_TABLE = "an idle server with one queue", "bytes written for each job"
PACED, BACKLOG = "1,000 jobs a second", "a backlog, added in bulk"
# A Java machine compiles for some time after its start, and a broker gives memory back after ten seconds.
SETTLE_SECONDS = 25
IDLE_TURNS = 3
IDLE_SECONDS = 3
DISK_TURNS = 3
PACED_SECONDS = 3
BACKLOG_JOBS = 30_000
CONCURRENCY = 64
OTHERS_SHARE_MAX = 0.1

# It adds and finishes jobs, and returns their number.
Work = Callable[[], int]


def idle(bench: Any, result: Result, pids: dict[str, int]) -> None:
    bench.settle(SETTLE_SECONDS)
    memory, cpu = ({side: Side() for side in pids} for _ in range(2))
    for number in range(bench.repeats(IDLE_TURNS)):
        with machine.measured(list(pids.values())) as run:
            before = {side: machine.exact_cpu_seconds(pid) for side, pid in pids.items()}
            time.sleep(min(IDLE_SECONDS, bench.seconds))
            used = {side: machine.exact_cpu_seconds(pid) - before[side] for side, pid in pids.items()}
        result.runs[f"idle {number + 1}"] = run
        for side, pid in pids.items():
            memory[side].add(machine.own_memory_bytes(pid) / MIB)
            cpu[side].add(100 * used[side] / run["seconds"])
    result.add_line(Line(IDLE_TABLE, "memory without mapped files, MiB", memory), "MiB")
    result.add_line(Line(IDLE_TABLE, "CPU, % of a core", cpu), "% of a core")


def written(bench: Any, loads: dict[str, Work], server: int) -> dict[str, Side]:
    """The first work does not count, since it creates files and joins groups."""
    sides = {load: Side() for load in loads}
    loads[BACKLOG]()
    os.sync()
    for load, work in loads.items():
        for _ in range(bench.repeats(DISK_TURNS)):
            before, by_process = machine.device_written_bytes(tempfile.gettempdir()), machine.written_by_process()
            jobs = work()
            os.sync()
            total = machine.device_written_bytes(tempfile.gettempdir()) - before
            sides[load].add(total / jobs)
            others = sum(now - by_process.get(pid, 0) for pid, now in machine.written_by_process().items()
                         if pid != server)
            if others > OTHERS_SHARE_MAX * total:
                sides[load].noise = "other processes wrote to the disk"
    return sides


def library_loads(bench: Any, store: str, server: str) -> dict[str, Work]:
    node = partial(run_node, store=store, server=server, queue="jobs", workers=CONCURRENCY, watch=[])

    def paced() -> int:
        run = node(kind="delay", backlog=1e9, warmup=0, seconds=min(PACED_SECONDS, bench.seconds))
        return int(run["consumed"]["messages_in_all"])

    def backlog() -> int:
        return int(node(kind="drain", backlog=node(kind="fill", backlog=bench.count(BACKLOG_JOBS))["added"])["done"])
    return {PACED: paced, BACKLOG: backlog}


def kafka_loads(bench: Any, client: JavaClient, servers: str) -> dict[str, Work]:
    step = partial(client.step, servers, "jobs", 1, 500)

    def backlog() -> int:
        step("fill", BACKLOG_JOBS)
        return int(step("finish", 0)["messages"])
    return {PACED: lambda: step("pace", min(PACED_SECONDS, bench.seconds), 1000)["messages"], BACKLOG: backlog}


def costs(bench: Any) -> Result:
    """An idle server's memory and CPU, and the disk's bytes for each job, beside Redis and Kafka."""
    result = Result(has_turns=True)
    compile_library()
    with kontiki(1) as ours:
        ours.create_queue("jobs")
        disk = {OURS: written(bench, library_loads(bench, "kontiki", ours.brokers[0].http), ours.pids[0])}
    with ExitStack() as running:
        folder = Path(running.enter_context(tempfile.TemporaryDirectory()))
        redis: dict[str, bullmq.SingleRedis] = {}
        if why := bullmq.why_missing(not bench.tiny):
            result.leave_out("BullMQ", why)
        else:
            result.peers |= bullmq.versions()
            redis = {side: running.enter_context(bullmq.SingleRedis(folder / str(number), True, side == EACH_SECOND))
                     for number, side in enumerate((FLUSHING, EACH_SECOND))}
        # An idle Redis writes nothing, but an idle Kafka does. So Kafka starts later.
        disk |= {side: written(bench, library_loads(bench, "redis", one.servers), one.pids[0])
                 for side, one in redis.items()}
        ours = running.enter_context(kontiki(1))
        ours.create_queue("jobs")
        pids = {OURS: ours.pids[0]}
        if redis:
            pids[REDIS], = running.enter_context(bullmq.SingleRedis(folder / "idle", True)).pids
        if why := KAFKA.why_missing(bench.tiny):
            result.leave_out(KAFKA.name, why)
            idle(bench, result, pids)
        else:
            result.peers[KAFKA.name] = f"version {kafka.kafka_version()}, with the heap of its start script, 1 GB"
            peer = running.enter_context(kafka.Kafka(folder / "kafka", 1, share_coordinator_state_topic_min_isr=1))
            create_share_group(peer.servers, "jobs", 1, 1)
            idle(bench, result, pids | {KAFKA.name: peer.pids[0]})
            ours.brokers[0].stop()
            disk[KAFKA.name] = written(bench, kafka_loads(bench, JavaClient(running), peer.servers), peer.pids[0])
    for load in PACED, BACKLOG:
        result.add_line(Line(DISK_TABLE, load, {side: its[load] for side, its in disk.items()}), "bytes/job")
    return result
