"""Kontiki beside warm peers: six loads of the light client, in turns. bench/peers/README.md has the method."""
import statistics
import time
from contextlib import ExitStack
from typing import Any, Callable, Iterator

from bare_work import append_bytes_per_second
from field import TURN_SECONDS, Field, Load
from peers import NODES, programs
from peers.contenders import FLUSHING_KAFKA, KAFKA, KONTIKI, NATS, REDIS, VALKEY, Contender
from peers.kafka import kafka_version
from scenarios import Result, Row, Run, available
from turns import STOLEN_SHARE_MAX, order_in_round, stolen_share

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
# Shares of --minutes.
WARM_SHARE_MAX = 0.4
REPEAT_SHARE_MAX = 0.1

Turns = dict[tuple[Load, Contender], list[Run]]
DiskTurns = dict[Load, list[float]]  # bytes per second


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
                disk.setdefault(load, []).append(append_bytes_per_second(NODES, min(TURN_SECONDS, bench.seconds),
                                                                         load.producers * load.batch * load.size))
        now = time.monotonic()
        without_repeats = now - begin - (repeat_seconds - field.repeat_seconds)
        if now + without_repeats > deadline:
            break
        field.repeat_seconds = min(field.repeat_seconds, deadline - now - without_repeats)
    return turns, disk


def is_quiet(run: Run) -> bool:
    return stolen_share(run) <= STOLEN_SHARE_MAX


def figures_of(load: Load, runs: list[Run], our_runs: list[Run]) -> dict[str, Any]:
    """The medians and ranges of the quiet turns; of all turns if none was quiet."""
    counted = list(filter(is_quiet, runs)) or runs
    rates = list(map(load.rate, counted))
    rounds = list(zip(our_runs, runs))
    quiet_rounds = [both for both in rounds if all(map(is_quiet, both))]
    ratios = [load.rate(ours) / load.rate(its) for ours, its in quiet_rounds or rounds]
    return {"rate": statistics.median(rates), "rate_min": min(rates), "rate_max": max(rates),
            "ratio_min": min(ratios), "ratio_max": max(ratios), "is_quiet": is_quiet(counted[0]), "turns": len(counted),
            "p99_ms": statistics.median(load.flow(run)["latency_us"]["p99"] for run in counted) / 1000,
            "cpu_us": statistics.median(map(load.servers_us, counted))}


def targets_of(load: Load) -> dict[str, float | None]:
    return {KAFKA.name: load.to_kafka, REDIS.name: load.to_redis}


def noise_of(load: Load, figures: dict[str, dict[str, Any]]) -> Iterator[str]:
    """Each side of a target needs a quiet turn. The table only marks the disturbed cells of other contenders."""
    disturbed = [name for name, its in figures.items()
                 if not its["is_quiet"] and (name == KONTIKI.name or targets_of(load).get(name))]
    if disturbed:
        yield (f"the hypervisor disturbed all turns of {' and '.join(disturbed)} in {load.name}; "
               "repeat this at a quiet time")


def warm_up(field: Field, loads: list[Load], seconds_max: float, result: Result) -> None:
    for one, took, is_level in field.warm(loads, seconds_max):
        result.notes[one.name] = ", ".join(filter(None, [result.notes.get(one.name), f"warm-up of {took:.0f} s"]))
        if not is_level:
            result.noise.append(f"the warm-up of {one.name} ended before its rate was level; give more --minutes")


def rows_of(load: Load, figures: dict[str, dict[str, Any]]) -> Iterator[Row]:
    ours = figures[KONTIKI.name]
    targets = targets_of(load)
    yield Row(load.title, ours["rate"], "1/s")
    for name, its in figures.items():
        if name != KONTIKI.name:
            yield Row(f"  to {name}", ours["rate"], "1/s", its["rate"], at_least=targets.get(name))
    if load.has_p99_target and KAFKA.name in figures:
        yield Row(f"  p99 to {KAFKA.name}", ours["p99_ms"], "ms", figures[KAFKA.name]["p99_ms"], at_most=1)


def compare(bench: Any, loads: list[Load], peers: list[Contender] = PEERS) -> Result:
    result = Result(plotted={"latency": [], "time": []})
    wanted = [peer for peer in peers if any(load.applies_to(peer) for load in loads)]
    others = list(available(bench, result, wanted))
    seconds = bench.minutes * 60
    deadline = time.monotonic() + seconds
    for peer in others:
        version = kafka_version() if peer.is_java else programs.version(programs.path(peer.program))
        result.notes[peer.name] = f"version {version}"
    with ExitStack() as running:
        field = Field(bench, [KONTIKI, *others], running, REPEAT_SHARE_MAX * seconds)
        warm_up(field, loads, 0 if bench.tiny else WARM_SHARE_MAX * seconds, result)
        turns, disk = take_rounds(bench, field, loads, deadline)
    for (load, one), runs in turns.items():
        result.comparison.setdefault(load.title, {})[one.name] = figures_of(load, runs, turns[load, KONTIKI])
        result.runs.update({f"{load.name}, {one.name}, round {i}": run for i, run in enumerate(runs, 1)})
    for load in loads:
        result.rows += rows_of(load, result.comparison[load.title])
        result.noise += noise_of(load, result.comparison[load.title])
        if load.fills_the_disk:
            result.rows.append(Row("  to a bare program that only appends and flushes three copies",
                                   result.comparison[load.title][KONTIKI.name]["rate"], "1/s",
                                   statistics.median(disk[load]) / NODES / load.size))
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
