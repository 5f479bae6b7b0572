"""Tiered topics on an S3 server that shares the machine with the brokers and the clients."""
import math
import os
import re
import shutil
import statistics
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, nullcontext, suppress
from functools import partial
from pathlib import Path
from typing import Any

from peers.s3 import S3, s3_server
from rig import Kontiki, kontiki, series, wait_until
from scenarios import KIB, MIB, Result, Row, Run, checked
from scenarios.builds import rows_of
from turns import order_in_round, take_turns

HISTORY = 10_000_000
# That is five times the caches of the three brokers.
SHORT_HISTORY = 4_000_000
LOCAL_BYTES = 200_000_000
# Each replaying consumer has a partition of its own.
CONSUMERS = 20
CACHE_MIB = 256
OBJECT_MESSAGES = 32 * KIB
# A shorter replay would leave much of its reading ahead unused.
REPLAY_SECONDS = 15
# So many plain downloads run at a time, and so many consumers beside them.
DOWNLOADS = 4
TIERED = {"remote_storage_enable": "true", "segment_bytes": MIB}


def p99_ms(run: Run, flow: str) -> float:
    """It is endless if no message of the measured time has arrived."""
    latency = run[flow]["latency_us"]
    return float(latency["p99"]) / 1000 if latency["count"] else math.inf


def produce_at_half(bench: Any, servers: Kontiki, result: Result) -> None:
    servers.create_topic("local", 12, retention_bytes=32 * MIB, segment_bytes=MIB)
    servers.create_topic("tiered", 12, retention_bytes=128 * MIB, local_retention_bytes=32 * MIB, **TIERED)
    load = partial(servers.load, no_create=True, partitions=12, size=KIB, window=bench.count(20_000), linger_ms=5,
                   warmup=bench.warmup(1), seconds=min(bench.seconds, 5))
    highest = checked(load(topic="local"))["produced"]["bytes_per_second"] / KIB

    def turn(topic: str) -> Run:
        """It leaves no full object to the next turn."""
        run: Run = load(topic=topic, rate=max(1, int(highest / 2)))
        wait_until("the uploads have caught up", lambda: all(
            0 <= one.get("upload_lag_messages", -1) <= OBJECT_MESSAGES
            for one in servers.host.describe(servers.brokers, "tiered")), 300, 1)
        return run
    turns = take_turns(bench, 5, {topic: partial(turn, topic) for topic in ("tiered", "local")})
    ours, others = ([p99_ms(run, "produced") for run in runs] for runs in turns.runs.values())
    result.rows += rows_of(f"producers' p99 to a tiered topic, at {highest / 2:,.0f} messages a second", "ms", ours,
                           others, "to a local one", at_most=1.5)
    turns.add_to(result)
    servers.host.kontiki("topic", "delete", "local", "tiered", "-y", "-b", servers.addresses)


def fill_history(bench: Any, servers: Kontiki, messages: int) -> int:
    """Returns the history's bytes when all is uploaded, and local retention has taken its part."""
    kept = bench.count(LOCAL_BYTES)
    servers.create_topic("old", CONSUMERS, local_retention_bytes=kept // CONSUMERS, **TIERED)
    # Even a tiny partition needs several segments, since local retention takes whole ones.
    count = max(int(bench.count(messages)), CONSUMERS * 4 * KIB)
    checked(servers.load(topic="old", no_create=True, partitions=CONSUMERS, size=KIB, window=20_000, linger_ms=5,
                         messages=count, warmup=0, seconds=3600))

    def is_offloaded() -> bool:
        partitions = servers.host.describe(servers.brokers, "old")
        if any(one.get("upload_lag_messages") != 0 for one in partitions):
            return False
        return bool(sum(one["local_bytes"] for one in partitions) <= kept + CONSUMERS * 2 * MIB)
    wait_until("only the bucket has the history", is_offloaded, 900, 1)
    return count * KIB


def read_history(bench: Any, servers: Kontiki, history: int, **options: Any) -> Run:
    run: Run = servers.load(topic="old", no_create=True, partitions=CONSUMERS, producers=0,
                            from_beginning=True, read_bytes=history * 9 // 10, warmup=0,
                            **{"consumers": 2, "seconds": 5 if bench.tiny else REPLAY_SECONDS, **options})
    return run


def download_rate(s3: S3, wanted_bytes: float) -> float:
    """Bytes a second."""
    urls, size = [], 0
    for path in sorted((s3.folder / "s3").glob("safe/tier/old.*/*/*"), key=lambda one: one.name):
        if size < wanted_bytes:
            urls.append(f"{s3.url}/{path.relative_to(s3.folder / 's3')}")
            size += path.stat().st_size
    began = time.monotonic()
    subprocess.run(["curl", "--fail", "--fail-early", "--no-progress-meter", "--parallel", "--parallel-max",
                    str(DOWNLOADS), "--noproxy", "*", *urls], stdout=subprocess.DEVNULL, check=True)
    return size / (time.monotonic() - began)


def replay_rates(bench: Any, servers: Kontiki, s3: S3, history: int, result: Result) -> None:
    """The driver `fetch` looks only at the headers of batches, as a download looks at nothing."""
    rates: dict[str, list[float]] = {"replay": [], "librdkafka": [], "delayed": [], "download": []}
    read_bytes = 0.0
    for number in range(bench.repeats(3)):
        for side in order_in_round(number, list(rates)):
            print(f"  round {number + 1}: {side}", flush=True)
            if side == "download":
                rates[side].append(download_rate(s3, read_bytes) / 1e6)
                continue
            with s3.delayed() if side == "delayed" else nullcontext():
                run = read_history(bench, servers, history, watch=[*servers.pids, *s3.pids],
                                   **({} if side == "librdkafka" else {"driver": "fetch", "consumers": DOWNLOADS}))
            result.runs[f"{side} {number + 1}"] = run
            rates[side].append(run["consumed"]["bytes_per_second"] / 1e6)
            read_bytes = max(read_bytes, run["consumed"]["bytes_per_second"] * run["seconds"])
    result.rows += [
        *rows_of("a replay from the bucket", "MB/s", rates["replay"], rates["download"], "plain downloads",
                 at_least=0.7),
        *rows_of("the same by librdkafka", "MB/s", rates["librdkafka"], rates["download"], "plain downloads"),
        *rows_of("a replay with 30 ms of delay on each request", "MB/s", rates["delayed"], rates["replay"],
                 "without it", at_least=0.5)]
    runs = [run for name, run in result.runs.items() if name.startswith("replay ")]
    for name, processes in ("the client", slice(1)), ("the brokers", slice(1, 4)), ("the S3 server", slice(4, None)):
        cores = (sum(one["cpu_seconds"] for one in run["processes"][processes]) / run["seconds"] for run in runs)
        result.rows.append(Row(f"CPU of {name} in a replay", statistics.median(cores), "cores"))


def replay_beside_live(bench: Any, servers: Kontiki, s3: S3, history: int, result: Result) -> None:
    if bench.clients_yield:
        let_yield(s3.pids)
    # A broker keeps the memory that the earlier loads have needed.
    for broker in servers.brokers:
        broker.stop()
        broker.start()
        broker.wait_ready(120)
    servers.pids = [broker.process.pid for broker in servers.brokers]
    servers.create_topic("live", 1, **TIERED)
    servers.host.kontiki("cluster", "health", "--wait", "-b", servers.addresses)
    live = partial(servers.load, topic="live", no_create=True, partitions=1, size=KIB, rate=1000, linger_ms=0,
                   window=100_000, consumers=1, warmup=bench.warmup(1), seconds=bench.seconds)
    caches: list[float] = []
    growths: list[int] = []
    rates: list[float] = []
    before = servers.resident_bytes()

    def beside() -> Run:
        def replay_meanwhile() -> None:
            end = time.monotonic() + bench.seconds + 2
            while (left := end - time.monotonic()) > 1:
                run = read_history(bench, servers, history, consumers=CONSUMERS, seconds=left,
                                   yields=bench.clients_yield)
                rates.append(run["consumed"]["bytes_per_second"] / 1e6)
        print(f"  {CONSUMERS} replays beside a live consumer", flush=True)
        with ThreadPoolExecutor(2) as pool:
            replaying, measuring = pool.submit(replay_meanwhile), pool.submit(live)
            while not measuring.done():
                caches.extend(series([one], "kontiki_tier_cache_bytes")[""] for one in servers.brokers)
                growths.extend(now - then for now, then in zip(servers.resident_bytes(), before))
                time.sleep(0.25)
            replaying.result()
        run: Run = measuring.result()
        return run
    turns = take_turns(bench, 3, {"beside a replay": beside, "alone": live})
    ours, others = ([p99_ms(run, "consumed") for run in runs] for runs in turns.runs.values())
    result.rows += [
        # The cache may pass its bound by one piece on each shard.
        Row(f"{CONSUMERS} replaying consumers: the largest cache of a broker", max(caches) / MIB, "MiB", CACHE_MIB,
            "--bucket-cache", at_most=1.05),
        Row("their rate", statistics.median(rates), "MB/s"),
        Row("the largest growth of a broker's memory meanwhile", max(growths) / MIB, "MiB", CACHE_MIB,
            "--bucket-cache", at_most=1.5),
        *rows_of("live consumers' p99 meanwhile", "ms", ours, others, "without a replay", at_most=2)]
    turns.add_to(result)


def let_yield(pids: list[int]) -> None:
    """The S3 server stands for another machine. Its later threads inherit the policy."""
    for thread in (int(task.name) for pid in pids for task in Path(f"/proc/{pid}/task").iterdir()):
        with suppress(ProcessLookupError):
            os.sched_setscheduler(thread, os.SCHED_IDLE, os.sched_param(0))


def received_bytes(pid: int) -> int:
    """What Linux has counted for the open TCP connections of a process."""
    sockets = subprocess.run(["ss", "-HOtinp"], capture_output=True, text=True, check=True).stdout
    return sum(map(int, re.findall(rf"pid={pid},.* bytes_received:(\d+)", sockets)))


def replace_broker(servers: Kontiki, result: Result) -> None:
    servers.host.kontiki("topic", "delete", "live", "-y", "-b", servers.addresses)
    partitions = servers.host.describe(servers.brokers, "old")
    local, history = (sum(one[field] for one in partitions) for field in ("local_bytes", "bucket_bytes"))
    lost = servers.brokers[-1]
    lost.kill()
    shutil.rmtree(lost.data)
    lost.joins = True
    lost.start()
    lost.wait_ready(120)
    wait_until("the new broker has all",
               lambda: servers.host.try_kontiki("cluster", "health", "-b", servers.addresses)[0] == 0, 600, 0.5)
    result.rows.append(Row(f"bytes that replace a broker with {history / 1e9:.2g} GB of history",
                           received_bytes(lost.process.pid) / 1e6, "MB", local / 1e6 or None, "the local bytes",
                           at_most=2 if local else None))


@contextmanager
def tiered_brokers(bench: Any, upload_every: str) -> Iterator[tuple[Kontiki, S3]]:
    # The tiny history would fit into the usual cache.
    cache = "4MiB" if bench.tiny else f"{CACHE_MIB}MiB"
    with s3_server() as s3, kontiki(3, "--bucket", "s3://safe/tier", *s3.flags(), "--bucket-cache", cache,
                                    "--bucket-upload-every", "1s" if bench.tiny else upload_every) as servers:
        yield servers, s3


def replay(bench: Any) -> Result:
    """A part of `tiering`, with a history of 4 GB: the rate of a replay, and the memory of 20 replays."""
    result = Result()
    with tiered_brokers(bench, "20s") as (servers, s3):
        history = fill_history(bench, servers, SHORT_HISTORY)
        replay_rates(bench, servers, s3, history, result)
        replay_beside_live(bench, servers, s3, history, result)
    return result


def tiering(bench: Any) -> Result:
    """Producers, replays and a new broker, with topics whose history is in a bucket."""
    result = Result()
    with tiered_brokers(bench, "1m") as (servers, s3):
        produce_at_half(bench, servers, result)
        history = fill_history(bench, servers, HISTORY)
        replay_rates(bench, servers, s3, history, result)
        replay_beside_live(bench, servers, s3, history, result)
        replace_broker(servers, result)
    return result
