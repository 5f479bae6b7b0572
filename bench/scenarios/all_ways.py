"""Walks the table of all ways to use a queue. `ways` has its rows and columns."""
import statistics
import sys
import tempfile
import time
from contextlib import ExitStack, closing
from dataclasses import dataclass, field, replace
from itertools import groupby
from pathlib import Path
from typing import Any

import machine
from peers import bullmq
from rig import compile_library, kontiki
from scenarios import Line, Result, Row, Side
from scenarios.backlogs import SMALL_BYTES
from turns import is_quiet
from ways import (BACKLOGS, BULLMQ, COMMANDS, HTTP, KAFKA, PYTHON, SIZES, SQS, TYPESCRIPT, USES, Cell, Place, cells,
                  page)
from ways.drivers import Commands, Driver, KafkaClient, Runner, node_program, python_program
from ways.queues import SHARED_BACKLOG_MIN, Queues

TURNS = 3
OTHERS_SHARE_MAX = 0.25  # The kernel's threads, which flush for the broker, count as others.
TICKS_SECONDS = 0.02  # Linux counts the machine's CPU time in ticks.
TURN_SHARE = 0.01  # of --seconds
FIRST_WARMUP_TURNS = 10  # of a column's first cell, while Node compiles


@dataclass
class Figures:
    """Of one cell. The CPU times are microseconds for each item."""

    rate: Side = field(default_factory=Side)
    server_us: Side = field(default_factory=Side)
    total_us: Side = field(default_factory=Side)


@dataclass
class Walk:
    bench: Any
    queues: Queues
    drivers: dict[str, Driver]
    servers: dict[str, int]  # the process that serves each column
    warm_columns: set[str] = field(default_factory=set)
    bullmq_queues: dict[object, str] = field(default_factory=dict)

    def bullmq_queue(self, cell: Cell, backlog: int) -> str:
        key = backlog if backlog >= SHARED_BACKLOG_MIN else cell
        if key not in self.bullmq_queues:
            name = self.bullmq_queues[key] = f"jobs-{len(self.bullmq_queues)}"
            with self.drivers[BULLMQ].opened(Place("backlog", name, SMALL_BYTES, backlog)) as run:
                if (added := run(0)) != backlog:
                    raise RuntimeError(f"BullMQ has {added} delayed jobs, and not {backlog}")
        return self.bullmq_queues[key]

    def turn(self, cell: Cell, run: Runner, seconds: float, into: Figures, passed: int = 0) -> int:
        """`passed` replaces the number of items: a search counts the jobs that it has passed."""
        def sample() -> tuple[float, float, float]:
            return (time.monotonic(), machine.exact_cpu_seconds(self.servers[cell.column]),
                    self.drivers[cell.column].cpu_seconds())
        with machine.measured([]) as around:
            before = sample()
            done = run(seconds)
            took, server, client = (last - first for first, last in zip(before, sample()))
        if items := passed or done:
            into.rate.add(items / took, is_quiet(around))
            into.server_us.add(1e6 * server / items)
            into.total_us.add(1e6 * (server + client) / items)
        others = around["machine"]["cpu_seconds"] - server - client
        if others > OTHERS_SHARE_MAX * self.bench.cores * took + TICKS_SECONDS:
            into.rate.noise = "other processes took CPU, which lowers the rate more than it raises the CPU time"
        return done

    def measure(self, cell: Cell) -> Figures:
        use, figures, is_ours = USES[cell.row], Figures(), cell.column != BULLMQ
        backlog, count = self.bench.count(BACKLOGS[cell.backlog]), use.counts[list(SIZES).index(cell.size)]
        queue = self.queues.for_cell(cell, backlog) if is_ours else self.bullmq_queue(cell, backlog)
        place = Place(cell.row, queue, SIZES[cell.size], count if count == 1 else self.bench.count(count))
        if cell.row in ("backup", "restore"):
            place = replace(place, count=min(place.count, backlog))
        if is_ours and not use.is_repeated:
            self.queues.prepare(place)
        with self.drivers[cell.column].opened(place) as run:
            if use.is_repeated:
                seconds = TURN_SHARE * self.bench.seconds
                run(seconds * (0.5 if cell.column in self.warm_columns else FIRST_WARMUP_TURNS))
                self.warm_columns.add(cell.column)
                for _ in range(self.bench.repeats(TURNS)):
                    self.turn(cell, run, seconds, figures)
                return figures
            is_search = cell.row in ("key", "text")
            done = self.turn(cell, run, 0, figures, passed=backlog + place.count if is_search else 0)
        if done != (1 if is_search else place.count):
            raise RuntimeError(f"{cell} has handled {done} jobs, of {place.count} prepared ones")
        if is_ours and cell.row in ("redrive", "key", "text"):
            self.queues.cancel_ready(queue)
        return figures


def text_of(cell: Cell, figures: Figures) -> str:
    return (f"{','.join(vars(cell).values())}: {statistics.median(figures.rate.values):,.0f}/s, "
            f"server {statistics.median(figures.server_us.values):,.1f} us")


def add_row(result: Result, measured: dict[Cell, Figures]) -> None:
    """The cells have one row, size and backlog."""
    first = next(iter(measured))
    table, load = page.title_of(first), USES[first.row].title
    result.lines += [Line(table, load, {cell.column: its.rate for cell, its in measured.items()}),
                     Line(table + page.CPU, load, {cell.column: its.total_us for cell, its in measured.items()})]
    costs = {cell.column: statistics.median(its.total_us.values) for cell, its in measured.items()}
    best = min((cost for column, cost in costs.items() if column != BULLMQ), default=None)
    for cell, its in measured.items():
        result.rows.append(Row(text_of(cell, its), costs[cell.column], "us/item", best,
                               "the least CPU time in Kontiki's row", at_most=None if cell.column == BULLMQ else 2))


def ways(bench: Any) -> Result:
    """Each use of a queue by each kind of client, with two sizes and two backlogs. --cell chooses single cells."""
    result = Result()
    compile_library()
    chosen = list(cells(bench.cells))
    if any(cell.column == BULLMQ for cell in chosen):
        if why := "this run is tiny" if bench.tiny else bullmq.why_missing(True):
            result.leave_out(BULLMQ, why)
            chosen = [cell for cell in chosen if cell.column != BULLMQ]
        else:
            result.peers |= bullmq.versions()
    for _, of_backlog in groupby(chosen, lambda cell: cell.backlog):
        its = list(of_backlog)
        with ExitStack() as running:
            walk = start(bench, running, {cell.column for cell in its})
            for _, of_row in groupby(its, lambda cell: (cell.row, cell.size)):
                add_row(result, {cell: measure_aloud(walk, cell) for cell in of_row})
    return result


def measure_aloud(walk: Walk, cell: Cell) -> Figures:
    """A walk takes minutes, and a failure of a later cell loses its result."""
    began, figures = time.monotonic(), walk.measure(cell)
    print(f"{text_of(cell, figures)}, in all {statistics.median(figures.total_us.values):,.1f} us "
          f"({time.monotonic() - began:.1f} s)", file=sys.stderr)
    return figures


def start(bench: Any, running: ExitStack, columns: set[str]) -> Walk:
    ours = running.enter_context(kontiki(1))
    folder = Path(running.enter_context(tempfile.TemporaryDirectory()))
    addresses, servers = dict.fromkeys(columns, ours.brokers[0].http), dict.fromkeys(columns, ours.pids[0])
    if BULLMQ in columns:
        redis = running.enter_context(bullmq.SingleRedis(folder / "redis", False))
        addresses[BULLMQ], servers[BULLMQ] = redis.servers, redis.pids[0]
    drivers: dict[str, Driver] = {COMMANDS: Commands(ours, folder), KAFKA: KafkaClient(ours.addresses)}
    for column in columns & {TYPESCRIPT, HTTP, SQS, BULLMQ}:
        drivers[column] = running.enter_context(closing(node_program(column.lower(), addresses[column])))
    if PYTHON in columns:
        drivers[PYTHON] = running.enter_context(closing(python_program(addresses[PYTHON])))
    bench.settle(2)  # The clients start meanwhile, which would disturb the first cells.
    return Walk(bench, Queues(ours), drivers, servers)
