"""A log that stays full: retention removes as much as comes in, and a broker that was away has to be filled."""
import math
import shutil
import statistics
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Callable

import machine
from bare_work import BareLogs, copy_bytes_per_second, transfer_bytes_per_second
from bounds import disk_bytes_per_second
from rig import Kontiki, kontiki, series, use_folder, wait_until
from scenarios import Result, Row, Run, checked, median_p99_us
from scenarios.reading import KIB, MIB, PARTITIONS
from table import STOLEN_SHARE_MAX
from turns import TRIES, quietest, stolen_share

RETAINED_BYTES = 256 * MIB  # of each partition; three brokers then need about 20 GB
MINUTES = 10
ROUNDS_PER_MINUTE = 6  # each as long as --seconds
BARE_SHARE = 0.3  # of a round
BATCH = 250
FILL_SECONDS_MAX = 300
LOOK_SECONDS = 0.25
PROBE_SECONDS = 1
PROBES_AFTER = 5
MEMORY_FOLDER = "/dev/shm"
MEMORY_BYTES = 14e9


def create_full_log(servers: Kontiki, bench: Any) -> int:
    """Returns the bytes that a partition retains."""
    retained = 2 * MIB if bench.tiny else RETAINED_BYTES
    servers.create_topic("full", PARTITIONS, retention_bytes=retained, segment_bytes=retained // 2)
    return retained


def full_speed(servers: Kontiki, **options: Any) -> Run:
    return dict(checked(servers.light(topic="full", no_create=True, partitions=PARTITIONS, producers=2 * PARTITIONS,
                                      size=KIB, batch=BATCH, warmup=0, **options)))


def messages_by_second(run: Run) -> list[float]:
    return [second["messages"] for second in run["produced"]["per_second"]]


def slowest_second(name: str, minutes: list[list[float]], at_least: float | None = None) -> Row:
    """A minute has the messages of each of its seconds."""
    seconds = [messages for minute in minutes for messages in minute]
    return Row(name, min(seconds), "1/s", statistics.median(seconds), "its median second", at_least=at_least)


@dataclass
class InTurns:
    """Minutes of the brokers and of the bare program, each with the messages of its seconds."""

    ours: list[list[float]] = field(default_factory=list)
    bare: list[list[float]] = field(default_factory=list)
    stolen_shares: list[float] = field(default_factory=list)
    stall_seconds: float = 0  # the disk's longest under the bare program

    def drift(self) -> list[Row]:
        ours, bare = ([statistics.mean(minute) for minute in side] for side in (self.ours, self.bare))
        slowest, fastest = ours.index(min(ours)), ours.index(max(ours))
        return [Row("in turns with it, the slowest minute", ours[slowest], "1/s", ours[fastest], "the fastest minute"),
                Row("  the bare program in the same two minutes", bare[slowest], "1/s", bare[fastest],
                    "the brokers' fastest minute")]


def take_turns_with_bare(bench: Any, servers: Kontiki, minutes: int, retained: int) -> InTurns:
    """The speed of a virtual disk drifts, so only a bare program in the same minutes shows what the disk allows."""
    turns = InTurns()
    bare_seconds = math.ceil(BARE_SHARE * bench.seconds)
    our_seconds = math.ceil((1 - BARE_SHARE) * bench.seconds)
    with ExitStack() as stack:
        logs = BareLogs(stack, len(servers.brokers), 4 * retained)
        logs.fill()
        for _ in range(minutes):
            turns.ours.append([])
            turns.bare.append([])
            for _ in range(bench.repeats(ROUNDS_PER_MINUTE)):
                run = quietest(lambda: full_speed(servers, seconds=our_seconds), bench.repeats(TRIES))
                bare_bytes, stall_seconds = logs.take_turn(bare_seconds)
                turns.ours[-1] += messages_by_second(run)
                turns.bare[-1] += [size / KIB for size in bare_bytes]
                turns.stolen_shares.append(stolen_share(run))
                turns.stall_seconds = max(turns.stall_seconds, stall_seconds)
    return turns


def retention(bench: Any) -> Result:
    """Ten minutes at full speed into three brokers, while retention removes as much as comes in."""
    result = Result(plotted={"latency": []})
    used = []
    minutes = 2 if bench.tiny else MINUTES
    minute_seconds = 1 if bench.tiny else math.ceil(ROUNDS_PER_MINUTE * bench.seconds)
    with kontiki(3) as servers:
        retained = create_full_log(servers, bench)
        for minute in range(1, 1 + minutes):
            tries = 1 if minute == 1 else bench.repeats(TRIES)  # only the first minute begins with an empty log
            run = result.runs[f"minute {minute}"] = quietest(lambda: full_speed(servers, seconds=minute_seconds), tries)
            used.append(machine.disk_bytes(tempfile.gettempdir()) / 1e9)
            print(f"  minute {minute}: {run['produced']['messages_per_second']:,.0f}/s, {used[-1]:.1f} GB", flush=True)
        turns = take_turns_with_bare(bench, servers, minutes, retained)
    result.notes["in turns"] = vars(turns)
    if statistics.median(turns.stolen_shares) > STOLEN_SHARE_MAX:
        result.noise.append("the hypervisor disturbed most turns with the bare program")
    ours = [messages_by_second(run) for run in result.runs.values()]
    first, *later = [statistics.mean(minute) for minute in ours]
    longest_wait_us = max(run["produced"]["latency_us"]["max"] for run in result.runs.values())
    result.rows += [Row("the slowest later minute", min(later), "1/s", first, "its first minute", at_least=0.9),
                    slowest_second("the slowest second", ours, at_least=0.5),
                    slowest_second("  a bare program that only writes and flushes three copies", turns.bare),
                    *turns.drift(),
                    Row("the longest wait of a producer", longest_wait_us / 1e3, "ms", turns.stall_seconds * 1e3,
                        "the disk's longest stall under the bare program"),
                    Row("space of three brokers, at most", max(used), "GB")]
    return result


def probe(servers: Kontiki, bench: Any, watched: Kontiki) -> Run:
    """With librdkafka, which follows the leaders as they return. The work of `watched` is no noise."""
    return dict(checked(servers.load(topic="probe", no_create=True, partitions=PARTITIONS, size=KIB, rate=1000,
                                     window=10_000, warmup=0.2, seconds=min(PROBE_SECONDS, bench.seconds),
                                     watch=watched.pids)))


def probes_beside(work: Callable[[], float], one_probe: Callable[[], Run]) -> tuple[float, list[Run]]:
    """Returns the result of `work`, and the probes that ran meanwhile."""
    with ThreadPoolExecutor(1) as pool:
        working = pool.submit(work)
        probes = [one_probe()]
        while not working.done():
            probes.append(one_probe())
        return working.result(), probes


def wait_until_filled(servers: Kontiki) -> float:
    """Returns the time at which all replicas were in step. It reads a metric first, since each command is noise."""
    others = servers.brokers[:-1]
    wait_until("no replica is behind", lambda: not any(series(others, "kontiki_partitions_under_replicated").values()),
               FILL_SECONDS_MAX, LOOK_SECONDS)
    servers.host.wait_in_step(others, "full", servers.replicas, FILL_SECONDS_MAX, every=LOOK_SECONDS)
    filled_at = time.monotonic()
    servers.brokers[-1].wait_ready(FILL_SECONDS_MAX)
    return filled_at


def refill(bench: Any, servers: Kontiki, bare: str, bare_bytes_per_second: Callable[[], float]) -> Result:
    """The last broker is away while retention replaces the whole log. It returns to the disk that is measured."""
    retained = create_full_log(servers, bench)
    servers.create_topic("probe", PARTITIONS)
    away = servers.brokers[-1]
    away.stop()
    others = Kontiki(servers.host, servers.brokers[:-1])
    # Each of a partition's two producers sends as much as the partition retains.
    full_speed(others, messages=retained // KIB, seconds=FILL_SECONDS_MAX)
    with tempfile.TemporaryDirectory() as folder:
        away.data = Path(shutil.move(away.data, folder))
        bench.settle()
        away.start()
        begin = time.monotonic()
        servers = Kontiki(servers.host, servers.brokers)
        filled_at, during = probes_beside(lambda: wait_until_filled(servers), lambda: probe(others, bench, servers))
        received = sum(series([away], "kontiki_wal_flushed_bytes_total").values())
        bench.settle()
        after = [probe(servers, bench, servers) for _ in range(bench.repeats(PROBES_AFTER))]
        bare_rate, beside_bare = probes_beside(bare_bytes_per_second, lambda: probe(servers, bench, servers))
        away.kill()
    runs = {f"{name} {i}": run for name, some in (("during", during), ("after", after))
            for i, run in enumerate(some, 1)}
    disk = disk_bytes_per_second(bench.limits) / 1e6, "the disk, appending"
    calm = median_p99_us(after), "afterwards; medians of seconds"
    return Result([Row(f"filling with {received / 1e9:.1f} GB", received / (filled_at - begin) / 1e6, "MB/s", *disk,
                       at_least=0.8),
                   Row(f"  {bare}", bare_rate / 1e6, "MB/s", *disk),
                   Row("producers' p99 (1,000/s) meanwhile", median_p99_us(during), "us", *calm, at_most=1.5),
                   Row(f"  beside {bare}", median_p99_us(beside_bare), "us", *calm)], runs,
                  has_turns=True)


def returning(bench: Any) -> Result:
    """A broker returns after retention has replaced the whole log: how fast is it filled, and do producers notice?"""
    with kontiki(3) as servers:
        return refill(bench, servers, "a bare program that copies the files",
                      lambda: copy_bytes_per_second(Path(servers.brokers[0].data)))


def own_disk(bench: Any) -> Result:
    """As `returning`, but the broker has the disk to itself: the other two keep their files in memory."""
    disk = tempfile.gettempdir()
    if not bench.tiny and shutil.disk_usage(MEMORY_FOLDER).free < MEMORY_BYTES:
        result = Result()
        result.leave_out("own_disk", f"{MEMORY_FOLDER} needs {MEMORY_BYTES / 1e9:.0f} GB; mount it with a larger size")
        return result
    with ExitStack() as running:
        running.callback(use_folder, disk)
        use_folder(disk if bench.tiny else MEMORY_FOLDER)
        servers = running.enter_context(kontiki(3))
        use_folder(disk)
        return refill(bench, servers, "a bare program that sends and stores the files",
                      lambda: transfer_bytes_per_second(Path(servers.brokers[0].data)))
