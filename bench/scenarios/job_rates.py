"""The rate and the cost of small jobs: one broker by HTTP and by SQS, beside BullMQ on one Redis."""
import json
import os
import statistics
import subprocess
import tempfile
from contextlib import ExitStack
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any, Callable

from peers import bullmq
from rig import ROOT, Kontiki, die_with_parent, kontiki
from scenarios import OURS, Line, Result, Row, Run
from turns import Turns, side_of, take_turns

JOB_BYTES = 100
ROUNDS = 3
TURN_SECONDS = 1.2
WARMUP_SECONDS = 0.8  # Node compiles the workers' code meanwhile
NODE_SECONDS_MAX = 300
BACKLOG_SECONDS = 1.3  # the backlog lasts so many times as long as a turn, at the rate of the last turn
BACKLOG_BYTES_MAX = 400_000_000

TWO_CALLS, ONE_CALL, SQS = "take and accept", "next", "SQS"
FLUSHING, DEFAULT = "BullMQ, flushing", "BullMQ, not flushing"
KINDS = {TWO_CALLS: "two calls", ONE_CALL: "one call", SQS: "sqs", FLUSHING: "bullmq", DEFAULT: "bullmq"}


def node_command(script: str, **options: Any) -> list[str]:
    """job_meter.js lists the options."""
    return ["node", str(ROOT / "bench" / script),
            json.dumps({"size": JOB_BYTES, "modules": str(bullmq.MODULES), "tree": str(ROOT), **options})]


def run_node(script: str = "", seconds_max: float = NODE_SECONDS_MAX, **options: Any) -> Run:
    command = node_command(script or ("library_workers.js" if "store" in options else "job_workers.js"), **options)
    done = subprocess.run(command, capture_output=True, text=True, timeout=seconds_max,
                          preexec_fn=die_with_parent, check=False)
    if done.returncode != 0:
        raise RuntimeError(f"the workers of {options['queue']} have failed: {done.stderr.strip()[-1000:]}")
    run: Run = json.loads(done.stdout)
    return run


@dataclass
class Workers:
    """One side of a comparison, with a queue of its own that is filled up before each turn."""

    kind: str
    server: str
    watch: list[int]
    queue: str
    count: int
    take: int
    wanted: int  # the backlog at the start of a turn
    backlog: int = 0
    more: dict[str, Any] = field(default_factory=dict)  # options of job_meter.js
    run: Callable[..., Run] = run_node

    def place(self) -> dict[str, Any]:
        return {"server": self.server, "queue": self.queue, **self.more}

    def fill(self) -> None:
        self.wanted = min(self.wanted, BACKLOG_BYTES_MAX // self.more.get("size", JOB_BYTES))
        if self.backlog < self.wanted:
            filling = "fill bullmq" if self.kind == "bullmq" else "fill"
            self.backlog += self.run(kind=filling, backlog=self.wanted - self.backlog, **self.place())["added"]

    def turn(self, bench: Any) -> Run:
        times = {"warmup": bench.warmup(WARMUP_SECONDS), "seconds": min(TURN_SECONDS, bench.seconds)}
        self.fill()
        run = self.run(kind=self.kind, workers=self.count, take=self.take, backlog=self.backlog, watch=self.watch,
                       **times, **self.place())
        if not run["consumed"]["messages"]:
            raise RuntimeError(f"the workers of {self.queue} have done no job")
        self.backlog -= run["consumed"]["messages_in_all"]
        self.wanted = max(self.wanted, int(BACKLOG_SECONDS * sum(times.values()) * rate(run)))
        return run


def rate(run: Run) -> float:
    return float(run["consumed"]["messages_per_second"])


def cpu_us(process: int, run: Run) -> float:
    """For each job. The process 0 has the workers, and 1 is the server."""
    return float(run["processes"][process]["cpu_seconds"] * 1e6 / run["consumed"]["messages"])


def machine_us(run: Run) -> float:
    return float(run["machine"]["cpu_seconds"] * 1e6 / run["consumed"]["messages"])


def p50_ms(run: Run) -> float:
    return float(run["consumed"]["latency_us"]["p50"] / 1000)


def p99_ms(run: Run) -> float:
    return float((run.get("produced") or run["consumed"])["latency_us"]["p99"] / 1000)


server_us, workers_us = partial(cpu_us, 1), partial(cpu_us, 0)
FIGURES: dict[Callable[[Run], float], tuple[str, str]] = {
    rate: ("jobs", "1/s"), server_us: ("CPU of the server", "us/job"), workers_us: ("CPU of the workers", "us/job"),
    machine_us: ("CPU of the machine", "us/job"), p50_ms: ("median", "ms"), p99_ms: ("p99", "ms")}
TABLES: dict[Callable[[Run], float], str] = {
    rate: "jobs a second", server_us: "CPU of the server, us a job", p50_ms: "median time, ms", p99_ms: "p99, ms"}


@dataclass
class Load:
    """The turns of several sides with the same number of workers."""

    name: str
    turns: Turns

    def values(self, side: str, figure: Callable[[Run], float]) -> list[float]:
        return [figure(run) for run in self.turns.runs.get(f"{self.name}, {side}", [])]

    def rows_of(self, side: str,
                figures: tuple[Callable[[Run], float], ...] = (rate, server_us, workers_us)) -> list[Row]:
        rows = []
        for figure in figures:
            what, unit = FIGURES[figure]
            values = self.values(side, figure)
            digits = 0 if min(values) >= 10 else 1
            rows.append(Row(f"{self.name}, {side}: {what} ({min(values):,.{digits}f} to {max(values):,.{digits}f})",
                            statistics.median(values), unit))
        return rows

    def ratio(self, side: str, other: str, figure: Callable[[Run], float] = rate, **target: float) -> list[Row]:
        """No row if the other side was left out. The range is that of the rounds."""
        ours, others = self.values(side, figure), self.values(other, figure)
        if not others or min(others) == 0:
            return []
        ratios = [one / its for one, its in zip(ours, others)]
        what, unit = FIGURES[figure]
        return [Row(f"{self.name}, {side} to {other}: {what} (ratio {min(ratios):.2f} to {max(ratios):.2f})",
                    statistics.median(ours), unit, statistics.median(others), other,
                    statistics.median(ratios), **target)]

    def line(self, ours: str, peers: tuple[str, ...], figure: Callable[[Run], float] = rate, load: str = "") -> Line:
        """For the page. The side `ours` stands in Kontiki's column."""
        runs = {side: self.turns.runs.get(f"{self.name}, {side}") for side in (ours, *peers)}
        return Line(TABLES[figure], load or self.name,
                    {OURS if side == ours else side: side_of(its, figure) for side, its in runs.items() if its})


def measure(bench: Any, result: Result, name: str, sides: dict[str, Workers]) -> Load:
    turns = take_turns(bench, ROUNDS, {f"{name}, {side}": partial(workers.turn, bench)
                                       for side, workers in sides.items()})
    turns.add_to(result)
    load = Load(name, turns)
    result.rows += [row for side in sides for row in load.rows_of(side)]
    return load


def workers_at(servers: Kontiki, side: str, count: int, take: int, backlog: int) -> Workers:
    queue = f"{KINDS[side].replace(' ', '-')}-{count}"
    servers.create_queue(queue)
    return Workers(KINDS[side], servers.brokers[0].http, servers.pids, queue, count, take, backlog)


def jobs(bench: Any) -> Result:
    """Jobs of 100 bytes from a backlog, at one broker: by HTTP and SQS beside BullMQ and $KONTIKI_TEST_OTHER."""
    result = Result()
    with ExitStack() as running:
        servers = running.enter_context(kontiki(1))
        folder = Path(running.enter_context(tempfile.TemporaryDirectory()))
        redis: dict[str, bullmq.SingleRedis] = {}
        if why := bullmq.why_missing(not bench.tiny):
            result.leave_out("BullMQ", why)
        else:
            result.peers |= bullmq.versions()
            redis = {side: running.enter_context(bullmq.SingleRedis(folder / str(number), side == FLUSHING))
                     for number, side in enumerate((FLUSHING, DEFAULT))}

        def beside_bullmq(count: int, sides: list[str], backlog: int) -> Load:
            workers = {side: workers_at(servers, side, count, 1, 2 * backlog)
                       for side in sides if side not in (FLUSHING, DEFAULT)}
            workers |= {side: Workers("bullmq", peer.servers, peer.pids, f"jobs-{count}", count, 1, backlog)
                        for side, peer in redis.items() if side in sides}
            return measure(bench, result, f"{count} worker{'s' if count > 1 else ''}", workers)

        # A turn ends early when its backlog does, so that of a tiny run is larger than its counts.
        one = beside_bullmq(1, [TWO_CALLS, ONE_CALL, FLUSHING, DEFAULT], 1000 if bench.tiny else 5000)
        many = beside_bullmq(64, [TWO_CALLS, ONE_CALL, SQS, FLUSHING, DEFAULT], 3000 if bench.tiny else 25_000)

        other_name = os.environ.get("KONTIKI_TEST_OTHER_NAME", "the other build")
        backlog = 50_000 if bench.tiny else 700_000
        sides = {TWO_CALLS: workers_at(servers, TWO_CALLS, 8, 500, backlog),
                 ONE_CALL: workers_at(servers, ONE_CALL, 8, 500, backlog)}
        beside_other = []
        if binary := os.environ.get("KONTIKI_TEST_OTHER"):
            other = running.enter_context(kontiki(1, binary=binary))
            sides[other_name] = workers_at(other, TWO_CALLS, 8, 500, backlog)
            single = {side: workers_at(build, ONE_CALL, 32, 1, 6000 if bench.tiny else 50_000)
                      for side, build in ((ONE_CALL, servers), (other_name, other))}
            beside_other = measure(bench, result, "32 workers", single).ratio(ONE_CALL, other_name, at_least=0.97)
        large = measure(bench, result, "8 workers, takes of 500", sides)

    result.rows[:0] = [*one.ratio(ONE_CALL, FLUSHING, at_least=1.2), *one.ratio(TWO_CALLS, FLUSHING),
                       *many.ratio(TWO_CALLS, FLUSHING, at_least=1.5), *many.ratio(ONE_CALL, FLUSHING),
                       *many.ratio(TWO_CALLS, DEFAULT), *many.ratio(ONE_CALL, DEFAULT, at_least=1.5),
                       *many.ratio(SQS, TWO_CALLS, server_us, at_most=1.5),
                       *large.ratio(TWO_CALLS, other_name, at_least=0.97), *beside_other]
    figures: tuple[Callable[[Run], float], ...] = rate, server_us
    for load, ways in (one, (TWO_CALLS, ONE_CALL)), (many, (TWO_CALLS, ONE_CALL, SQS)), (large, (TWO_CALLS, ONE_CALL)):
        result.lines += [load.line(way, (DEFAULT, FLUSHING), figure, f"{load.name}, {way}")
                         for way in ways for figure in figures]
    return result
