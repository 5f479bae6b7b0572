"""Contenders that are all up and take turns with the light client: the loads, the warm-up, and one turn."""
import itertools
import os
import statistics
import tempfile
import time
from contextlib import ExitStack
from dataclasses import dataclass
from typing import Any, Iterator

import machine
import rig
from peers import NODES
from peers.contenders import Contender
from scenarios import Run, checked
from turns import TRIES, quietest

TURN_SECONDS = 2
LEAD_SECONDS = 0.5  # of load before the time of a turn counts
LEVEL_SECONDS = 30
LEVEL_GAIN = 1.05  # a rate that rose by less is level
JAVA_WARM_SECONDS_MIN = 150  # a Java machine's rate rises in steps, with long pauses between them
# Programs in other languages only need to touch their memory and create their files.
OTHERS_WARM_MIXES = 2
DISK_BYTES_MAX = 25e9
REST_BEFORE_READING_SECONDS = 2
REST_SECONDS_MAX = 3
REST_LOOK_SECONDS = 0.2
REST_CORES = 0.25  # all servers together are at rest below this


@dataclass(frozen=True)
class Load:
    """One row of the comparison."""

    name: str
    title: str
    to_kafka: float  # the target, as a ratio of the rates
    partitions: int = 12
    producers: int = 1
    size: int = 1024
    batch: int = 1
    consumers: int = 0
    written_before: int = 0  # messages of each partition; the consumers read them once, after the producers have ended
    to_redis: float | None = None
    has_p99_target: bool = False
    fills_the_disk: bool = False  # the disk's bandwidth has a turn, too

    def applies_to(self, contender: Contender) -> bool:
        """Batches and consumers are Kafka's; the other protocols have none that compare."""
        return contender.is_kafka or (self.batch == 1 and not self.consumers)

    def flow(self, run: Run) -> Run:
        """The part of a run that the load is about."""
        return dict(run["consumed" if self.consumers else "produced"])

    def rate(self, run: Run) -> float:
        return float(self.flow(run)["messages_per_second"])

    def servers_us(self, run: Run) -> float:
        """CPU time for a message. The client is the first of the processes, and the servers that rest are the last."""
        seconds = sum(one["cpu_seconds"] for one in run["processes"][1:1 + NODES])
        messages = self.flow(run)["messages"]
        return float(1e6 * seconds / messages) if messages else 0

    def p99_ms(self, run: Run) -> float:
        return float(self.flow(run)["latency_us"]["p99"] / 1000)


def is_level(rates: list[tuple[float, float]]) -> bool:
    """`rates`: (seconds, rate) in the order of time. Has the rate stopped rising for LEVEL_SECONDS?"""
    earlier = [rate for when, rate in rates if when <= rates[-1][0] - LEVEL_SECONDS]
    return bool(earlier) and max(rate for _, rate in rates) <= LEVEL_GAIN * max(earlier)


class Field:
    """The servers of all contenders. They end with `running`."""

    def __init__(self, bench: Any, contenders: list[Contender], running: ExitStack, repeat_seconds: float) -> None:
        self.bench = bench
        self.contenders = contenders
        self.repeat_seconds = repeat_seconds  # left for repeated turns
        starts = dict.fromkeys(one.servers for one in self.contenders)
        self.servers = {start: running.enter_context(start()) for start in starts}
        self.pids = [pid for servers in self.servers.values() for pid in servers.pids]
        self.numbers = itertools.count()
        self.topics: dict[tuple[Contender, Load], str] = {}

    def warm(self, loads: list[Load], seconds_max: float) -> Iterator[tuple[Contender, float, bool]]:
        """Gives each contender a mix of the loads. Yields it when it is done: after how long, and is its rate level?"""
        begin = time.monotonic()
        rates: dict[Contender, list[tuple[float, float]]] = {one: [] for one in self.contenders}
        java_seconds = 0.0
        while rates:
            for one in list(rates):
                mix_begin = time.monotonic()
                runs = {load: self.try_run(one, load, 2 if one.is_kafka else 0.4, is_warm_up=True)
                        for load in loads if load.applies_to(one)}
                now = time.monotonic()
                java_seconds += now - mix_begin if one.is_java else 0
                mix = [max(1, load.flow(run)["messages_per_second"]) for load, run in runs.items()]
                rates[one].append((now, statistics.geometric_mean(mix)))
                print(f"  warm-up, {now - begin:3.0f} s: {one.name} {rates[one][-1][1]:,.0f}/s", flush=True)
                level = (is_level(rates[one]) and java_seconds >= JAVA_WARM_SECONDS_MIN if one.is_java
                         else len(rates[one]) >= OTHERS_WARM_MIXES)
                if level or now - begin > seconds_max:
                    del rates[one]
                    yield one, now - begin, level

    def turn(self, contender: Contender, load: Load) -> Run:
        """A disturbed turn is repeated as long as time for repeats is left."""
        ends: list[float] = []

        def one_try() -> Run:
            run = self.try_run(contender, load, min(TURN_SECONDS, self.bench.seconds))
            ends.append(time.monotonic())
            return run

        run = quietest(one_try, self.bench.repeats(TRIES) if self.repeat_seconds > 0 else 1)
        self.repeat_seconds -= ends[-1] - ends[0]
        return run

    def try_run(self, contender: Contender, load: Load, seconds: float, is_warm_up: bool = False) -> Run:
        """The light client ends when a leader changes, which a pause of the machine can cause."""
        for _ in range(TRIES - 1):
            try:
                return self.run(contender, load, seconds, is_warm_up)
            except RuntimeError as error:
                print(f"  {load.name}, {contender.name}: again, after {error}", flush=True)
        return self.run(contender, load, seconds, is_warm_up)

    def run(self, contender: Contender, load: Load, seconds: float, is_warm_up: bool) -> Run:
        servers = self.servers[contender.servers]
        common = {"topic": self.topic(servers, contender, load), "no_create": True, "set": contender.set,
                  "partitions": load.partitions, "size": load.size,
                  "watch": list(dict.fromkeys([*servers.pids, *self.pids]))}  # idle contenders are no noise
        producing = {"producers": min(load.producers, self.bench.count(load.producers)), "batch": load.batch}
        if not is_warm_up:
            self.rest()
        if load.written_before:
            count = self.bench.count(load.written_before) // (10 if is_warm_up else 1)
            checked(servers.light(**common, **producing, messages=count, warmup=0, seconds=60))
            if not is_warm_up:
                # Kafka has answered, but has left its writes to the kernel. They must not meet the reading.
                self.rest()
                self.bench.settle(REST_BEFORE_READING_SECONDS)
            # With a thread for each core, the client is not the limit.
            # A warm-up reads again and again, so that Java compiles this path.
            run = servers.light(**common, producers=0, consumers=load.consumers, threads=self.bench.cores, behind=count,
                                once=not is_warm_up, warmup=0, seconds=seconds if is_warm_up else 60)
        else:
            run = servers.light(**common, **producing, consumers=load.consumers, seconds=seconds,
                                warmup=0 if is_warm_up else self.bench.warmup(LEAD_SECONDS))
        if (used := machine.disk_bytes(tempfile.gettempdir())) > DISK_BYTES_MAX:
            raise OSError(f"the servers' data has grown to {used / 1e9:.0f} GB; use fewer --seconds")
        if contender.is_kafka and load.batch * load.size > 10_000:  # such a load writes gigabytes
            self.command(servers, "delete", "--yes", self.topics.pop((contender, load)))
        return dict(run if is_warm_up else checked(run))

    def topic(self, servers: rig.Servers, contender: Contender, load: Load) -> str:
        """Returns when each partition has taken a message: Kafka's followers begin to fetch up to a second late."""
        if (contender, load) not in self.topics:
            name = f"{load.name}{next(self.numbers)}"
            if contender.is_kafka:
                self.command(servers, "create", name, "-p", str(load.partitions), "-r", str(servers.replicas),
                             *rig.flags({"config": contender.topic_settings}))
            checked(servers.light(topic=name, no_create=True, set=contender.set, partitions=load.partitions,
                                  producers=load.partitions, messages=1, warmup=0))
            self.topics[contender, load] = name
        return self.topics[contender, load]

    @staticmethod
    def command(servers: rig.Servers, *words: str) -> str:
        code, out, error = rig.Brokers.try_kontiki("topic", *words, "-b", servers.addresses)
        if code != 0:
            raise RuntimeError(f"kontiki topic {' '.join(words)}: exit code {code}: {error}")
        return str(out)

    def rest(self) -> None:
        """Waits until the work that the turn before left behind is done: removals, compilation, writing back."""
        if self.bench.tiny:
            return
        deadline = time.monotonic() + REST_SECONDS_MAX
        while time.monotonic() < deadline:
            before = machine.cpu_seconds(self.pids)
            time.sleep(REST_LOOK_SECONDS)
            if machine.cpu_seconds(self.pids) - before < REST_CORES * REST_LOOK_SECONDS:
                break
        os.sync()
