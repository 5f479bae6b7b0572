"""Kontiki beside warm peers: six loads of the light client, in turns. bench/peers/README.md has the method."""
import time
from contextlib import ExitStack
from typing import Any, Callable, Iterator

import cells
import machine
from bare_work import append_bytes_per_second
from field import TURN_SECONDS, Field, Load
from peers import NODES, programs
from peers.contenders import FLUSHING_KAFKA, KAFKA, KONTIKI, NATS, REDIS, VALKEY, Contender
from peers.kafka import kafka_version
from scenarios import Line, Result, Row, Run, Side, available
from turns import STOLEN_SHARE_MAX, order_in_round, side_of, stolen_share

LOADS = [
    Load("large_batches", "batches of 250 KiB, 12 partitions, 24 connections", 2, producers=24, batch=250,
         fills_the_disk=True),
    Load("small_batches", "batches of 16 KB, which is Java's default; 96 connections", 1.5, producers=96, batch=15,
         has_p99_target=True, fills_the_disk=True),
    Load("connections", "1,000 connections, each with one message of 100 bytes under way", 2.5, producers=1000,
         size=100, to_redis=1.8),
    Load("one_at_a_time", "one message of 100 bytes at a time", 1.2, partitions=1, size=100, has_p99_target=True),
    Load("fan_out", "100 consumers of one partition, live", 2.5, partitions=1, size=100, batch=10, consumers=100),
    Load("recent_read", "12 consumers read the 740 MB of the last seconds", 1.1, producers=12, batch=250, consumers=12,
         written_before=60_000),
]
PEERS = [KAFKA, FLUSHING_KAFKA, REDIS, VALKEY, NATS]
ROUNDS_MAX = 15
# These are shares of the scenario's time.
WARM_SHARE_MAX = 0.5
REPEAT_SHARE_MAX = 0.1
BARE = "the disk's limit"
RATE, P99, CPU = "messages a second", "p99 of a request, ms", "CPU of the three servers, us a message"

Turns = dict[tuple[Load, Contender], list[Run]]
DiskTurns = dict[Load, Side]


def take_rounds(bench: Any, field: Field, loads: list[Load], deadline: float) -> tuple[Turns, DiskTurns]:
    """Takes one round, and more as long as they end before the deadline."""
    turns: Turns = {}
    disk: DiskTurns = {}
    for number in range(bench.repeats(ROUNDS_MAX)):
        begin, repeat_seconds = time.monotonic(), field.repeat_seconds
        for load in loads:
            for one in order_in_round(number, [one for one in field.contenders if load.applies_to(one)]):
                run = field.turn(one, load)
                turns.setdefault((load, one), []).append(run)
                flow = load.flow(run)
                print(f"  round {number + 1}, {load.name}, {one.name}: {flow['messages_per_second']:,.0f}/s, p99 "
                      f"{flow['latency_us']['p99'] / 1000:.1f} ms, hypervisor {stolen_share(run):.0%}", flush=True)
            if load.fills_the_disk:
                field.rest()
                ticks = machine.cpu_ticks()
                appended = append_bytes_per_second(NODES, min(TURN_SECONDS, bench.seconds),
                                                   load.producers * load.batch * load.size)
                disk.setdefault(load, Side()).add(appended / NODES / load.size,
                                                  machine.stolen_share(ticks) <= STOLEN_SHARE_MAX)
        now = time.monotonic()
        without_repeats = now - begin - (repeat_seconds - field.repeat_seconds)
        if now + without_repeats > deadline:
            break
        field.repeat_seconds = min(field.repeat_seconds, deadline - now - without_repeats)
    return turns, disk


def warm_up(field: Field, loads: list[Load], seconds_max: float, result: Result) -> dict[Contender, str]:
    """Returns the reason for each contender that is not warm."""
    cold = {}
    for one, took, is_level in field.warm(loads, seconds_max):
        if one.is_java:
            result.peers[one.name] += f", after a warm-up of {took:.0f} s"
        if not is_level:
            cold[one] = f"the warm-up of {one.name} ended before its rate was level, and needs more --minutes"
    return cold


def rows_of(load: Load, lines: dict[str, Line]) -> Iterator[Row]:
    def beside(what: str, table: str, unit: str, name: str, **target: float | None) -> Iterator[Row]:
        ours, its = lines[table].sides[KONTIKI.name], lines[table].sides[name]
        figure, other, ratio = cells.figure(ours), cells.figure(its), cells.ratio(ours, its)
        if figure and other and ratio:
            yield Row(f"  {what} {name} (ratio {ratio.low:.2f} to {ratio.high:.2f})", figure.median, unit, other.median,
                      share=ratio.median, **target)
    (_, ours), *others = lines[RATE].sides.items()
    if figure := cells.figure(ours):
        yield Row(load.title, figure.median, "1/s")
    for name, _ in others:
        yield from beside("to", RATE, "1/s", name,
                          at_least={KAFKA.name: load.to_kafka, REDIS.name: load.to_redis}.get(name))
    if load.has_p99_target and KAFKA.name in lines[P99].sides:
        yield from beside("p99 to", P99, "ms", KAFKA.name, at_most=1)


def compare(bench: Any, loads: list[Load]) -> Result:
    result = Result(has_turns=True)
    seconds = bench.seconds_left()
    deadline = time.monotonic() + seconds
    others = list(available(bench, result, [peer for peer in PEERS if any(load.applies_to(peer) for load in loads)]))
    for peer in others:
        version = kafka_version() if peer.is_java else programs.version(programs.path(peer.program))
        result.peers[peer.name] = f"version {version}"
    with ExitStack() as running:
        field = Field(bench, [KONTIKI, *others], running, REPEAT_SHARE_MAX * seconds)
        cold = warm_up(field, loads, 0 if bench.tiny else WARM_SHARE_MAX * seconds, result)
        turns, disk = take_rounds(bench, field, loads, deadline)
    for (load, one), runs in turns.items():
        result.runs.update({f"{load.name}, {one.name}, round {i}": run for i, run in enumerate(runs, 1)})
    for load in loads:
        lines = {table: Line(table, load.title, {one.name: side_of(turns[load, one], figure, cold.get(one, ""))
                                                 for one in field.contenders if load.applies_to(one)})
                 for table, figure in ((RATE, load.rate), (P99, load.p99_ms), (CPU, load.servers_us))}
        if load.fills_the_disk:
            lines[RATE].sides[BARE] = disk[load]
        result.lines += lines.values()
        result.rows += rows_of(load, lines)
    return result


def peers(bench: Any) -> Result:
    """Six loads beside Kafka, Redis, Valkey and NATS, which are all warm and take turns."""
    return compare(bench, LOADS)


def scenario_of(load: Load) -> Callable[[Any], Result]:
    def one_row(bench: Any) -> Result:
        return compare(bench, [load])
    one_row.__doc__ = f"One row of `peers`: {load.title}."
    return one_row


ROWS = {load.name: scenario_of(load) for load in LOADS}
