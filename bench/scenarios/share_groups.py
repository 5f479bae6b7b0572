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
from scenarios import Result, Run
from scenarios.builds import rows_of
from turns import take_turns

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
    Load("paced", "p99 from a send to a consumer, at 1,000 a second", 1, 500, 0.5, rate=1000),
]


class Sides:
    """Both clusters and the client. They end with `running`."""

    def __init__(self, bench: Any, running: ExitStack) -> None:
        self.bench = bench
        program = java_program(kafka.class_path(), rig.ROOT / "bench/ShareLoad.java")
        self.servers = {one.name: running.enter_context(one.servers()) for one in (KONTIKI, KAFKA)}
        self.client = running.enter_context(subprocess.Popen(
            ["java", "-Xms1G", "-Xmx1G", "-cp", program, "ShareLoad"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            text=True, preexec_fn=rig.die_with_parent))
        running.callback(self.client.kill)
        self.pids = [self.client.pid, *(pid for servers in self.servers.values() for pid in servers.pids)]
        for load in LOADS:
            self.command(KONTIKI.name, f"queue create {load.queue} -p {PARTITIONS}")
            self.command(KAFKA.name, f"topic create {load.queue} -p {PARTITIONS} -r {NODES}")
            self.command(KAFKA.name, f"group alter {load.queue} --set share.auto.offset.reset=earliest")

    def command(self, side: str, line: str) -> None:
        self.servers[KONTIKI.name].host.kontiki(*line.split(), "-b", self.servers[side].addresses)

    def step(self, side: str, load: Load, *words: object) -> Run:
        assert self.client.stdout
        print(self.servers[side].addresses, load.queue, load.consumers, load.per_poll, *words, file=self.client.stdin,
              flush=True)
        if not (answer := self.client.stdout.readline()):
            raise RuntimeError(f"the Java client ended with code {self.client.wait()}; its error is above")
        return dict(json.loads(answer))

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
    result = Result(plotted={"latency": [], "time": []})
    if why := kafka.why_no_kafka():
        result.leave_out(KAFKA.name, why)
        return result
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
            turns.add_to(result)
    return result
