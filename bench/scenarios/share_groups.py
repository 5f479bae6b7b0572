"""Kontiki's queues beside Kafka's share groups, with Kafka's Java client on both sides (ShareLoad.java)."""
import json
import os
import subprocess
import time
from contextlib import ExitStack
from dataclasses import dataclass
from functools import partial
from typing import Any

import machine
import rig
from peers import NODES, kafka
from peers.contenders import KAFKA, KONTIKI
from downloads import java_program  # peers.kafka has put tools/ on the path
from scenarios import Line, Result, Run
from scenarios.builds import rows_of
from turns import side_of, take_turns

PARTITIONS = 3
ROUNDS = 5
# As multiples of --seconds.
TURN = 0.1
KAFKA_WARM_UP = 9
# The client's figure, its unit, and the kind of its target.
RATE, LATENCY = ("messages_per_second", "1/s", "at_least"), ("p99_ms", "ms", "at_most")


@dataclass(frozen=True)
class Load:
    queue: str
    title: str
    consumers: int
    per_poll: int
    target: float  # a ratio to Kafka
    backlog: int = 0  # at the start of a turn, for each of its seconds
    rate: int = 0  # of a load without a backlog


LOADS = [
    Load("sixteen", "16 consumers, one job for each poll", 16, 1, 3, backlog=60_000),
    Load("one", "1 consumer, one job for each poll", 1, 1, 3, backlog=20_000),
    Load("batches", "4 consumers, polls of 500", 4, 500, 2, backlog=1_500_000),
    Load("paced", "from a send to a consumer, at 1,000 a second", 1, 500, 0.5, rate=1000),
]


class JavaClient:
    """ShareLoad.java. It ends with `running`."""

    def __init__(self, running: ExitStack) -> None:
        program = java_program(kafka.class_path(), rig.ROOT / "bench/ShareLoad.java")
        self.process = running.enter_context(subprocess.Popen(
            ["java", "-Xms1G", "-Xmx1G", "-cp", program, "ShareLoad"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            text=True, preexec_fn=rig.die_with_parent))
        running.callback(self.process.kill)

    def step(self, *words: object) -> Run:
        assert self.process.stdout
        print(*words, file=self.process.stdin, flush=True)
        if not (answer := self.process.stdout.readline()):
            raise RuntimeError(f"the Java client ended with code {self.process.wait()}; its error is above")
        return dict(json.loads(answer))


def create_share_group(servers: str, name: str, partitions: int, replicas: int) -> None:
    """Gives Kafka a topic, and a share group of the same name that reads it from its beginning."""
    for line in (f"topic create {name} -p {partitions} -r {replicas}",
                 f"group alter {name} --set share.auto.offset.reset=earliest"):
        code, _, error = rig.Brokers.try_kontiki(*line.split(), "-b", servers)
        if code != 0:
            raise RuntimeError(f"kontiki {line}: exit code {code}: {error}")


class Sides:
    """Both clusters and the client. They end with `running`."""

    def __init__(self, bench: Any, running: ExitStack) -> None:
        self.bench = bench
        self.servers = {one.name: running.enter_context(one.servers()) for one in (KONTIKI, KAFKA)}
        self.client = JavaClient(running)
        self.pids = [self.client.process.pid, *(pid for servers in self.servers.values() for pid in servers.pids)]
        for load in LOADS:
            self.servers[KONTIKI.name].create_queue(load.queue, "-p", str(PARTITIONS))
            create_share_group(self.servers[KAFKA.name].addresses, load.queue, PARTITIONS, NODES)

    def step(self, side: str, load: Load, *words: object) -> Run:
        return self.client.step(self.servers[side].addresses, load.queue, load.consumers, load.per_poll, *words)

    def turn(self, side: str, load: Load) -> Run:
        seconds = TURN * self.bench.seconds
        self.step(side, load, "fill", load.backlog * seconds)
        if not self.bench.tiny:
            os.sync()  # Kafka leaves the backlog to the kernel, which must not write it during a turn
        with machine.measured(self.pids) as run:
            run["consumed"] = self.step(side, load, "pace" if load.rate else "drain", seconds, load.rate)
        return dict(run)

    def warm_up(self, side: str, seconds: float) -> None:
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            for load in LOADS:
                print(f"  warm-up, {side}, {load.title}: {self.turn(side, load)['consumed']}", flush=True)


def share_groups(bench: Any) -> Result:
    """Java's share consumers on a queue, beside the share groups of a warm Kafka 4; three brokers each."""
    result = Result()
    if why := kafka.why_no_kafka():
        result.leave_out(KAFKA.name, why)
        return result
    result.peers[KAFKA.name] = f"version {kafka.kafka_version()}"
    with ExitStack() as running:
        sides = Sides(bench, running)
        sides.warm_up(KAFKA.name, bench.warmup(KAFKA_WARM_UP * bench.seconds))
        sides.warm_up(KONTIKI.name, bench.warmup(1))
        for load in LOADS:
            turns = take_turns(bench, ROUNDS, {f"{load.queue}, {side}": partial(sides.turn, side, load)
                                               for side in sides.servers})
            figure, unit, bound = LATENCY if load.rate else RATE
            ours, theirs = ([run["consumed"][figure] for run in runs] for runs in turns.runs.values())
            result.rows += rows_of(load.title, unit, ours, theirs,
                                   f"Kafka {kafka.kafka_version()}, which does not flush", **{bound: load.target})
            result.lines.append(Line("p99, ms" if load.rate else "jobs a second", load.title, {
                side: side_of(runs, lambda run: run["consumed"][figure])
                for side, runs in zip(sides.servers, turns.runs.values())}))
            turns.add_to(result)
    return result
