"""Tiered topics on rclone's S3 server, which shares the machine with the brokers and the clients."""
import math
import os
import shutil
import socket
import statistics
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from functools import partial
from pathlib import Path
from typing import Any

from rig import Kontiki, kontiki, series, wait_until
from scenarios import Result, Row, Run, checked
from scenarios.buckets import MIB, local_bucket
from scenarios.builds import rows_of
from scenarios.compacted import received_bytes
from turns import order_in_round, take_turns

# rig has made this importable.
from _bucket import KEY, SECRET

KIB = 1024
HISTORY = 10_000_000
LOCAL_BYTES = 200_000_000
# Each replaying consumer has a partition of its own.
CONSUMERS = 20
CACHE_MIB = 256
OBJECT_MESSAGES = 32 * KIB
DELAY_SECONDS = 0.03
# A shorter replay would leave much of its reading ahead unused.
REPLAY_SECONDS = 15
TIERED = {"remote_storage_enable": "true", "segment_bytes": MIB}


class DelayingRelay:
    """It holds each GET back for `delay` seconds. Plain downloads pass it too, so that they share its cost."""

    def __init__(self, port: int) -> None:
        self.port, self.delay = port, 0.0
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"http://127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def close(self) -> None:
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self) -> None:
        with suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=(self.listener.accept()[0],), daemon=True).start()

    def serve(self, near: socket.socket) -> None:
        with suppress(OSError), near, socket.create_connection(("127.0.0.1", self.port)) as far:
            for one in near, far:
                one.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            answers = threading.Thread(target=self.pass_answers, args=(far, near), daemon=True)
            answers.start()
            with suppress(OSError):
                while piece := near.recv(MIB):
                    if piece.startswith(b"GET "):
                        time.sleep(self.delay)
                    far.sendall(piece)
            with suppress(OSError):
                far.shutdown(socket.SHUT_RDWR)
            answers.join()

    @staticmethod
    def pass_answers(far: socket.socket, near: socket.socket) -> None:
        room = memoryview(bytearray(MIB))
        with suppress(OSError):
            while size := far.recv_into(room):
                near.sendall(room[:size])
            near.shutdown(socket.SHUT_RDWR)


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


def history_count(bench: Any) -> int:
    """Even a tiny partition needs several segments, since local retention takes whole ones."""
    return max(int(bench.count(HISTORY)), CONSUMERS * 4 * KIB)


def fill_history(bench: Any, servers: Kontiki) -> None:
    """Returns when all is uploaded, and local retention has taken its part."""
    kept = bench.count(LOCAL_BYTES)
    servers.create_topic("old", CONSUMERS, local_retention_bytes=kept // CONSUMERS, **TIERED)
    count = history_count(bench)
    checked(servers.load(topic="old", no_create=True, partitions=CONSUMERS, size=KIB, window=20_000, linger_ms=5,
                         messages=count, warmup=0, seconds=3600))

    def is_offloaded() -> bool:
        partitions = servers.host.describe(servers.brokers, "old")
        if any(one.get("upload_lag_messages") != 0 for one in partitions):
            return False
        return bool(sum(one["local_bytes"] for one in partitions) <= kept + CONSUMERS * 2 * MIB)
    wait_until("only the bucket has the history", is_offloaded, 900, 1)


def replay(bench: Any, servers: Kontiki, **options: Any) -> Run:
    run: Run = servers.load(topic="old", no_create=True, partitions=CONSUMERS, producers=0,
                            from_beginning=True, read_bytes=history_count(bench) * KIB * 9 // 10, warmup=0,
                            **{"consumers": 2, "seconds": 5 if bench.tiny else REPLAY_SECONDS, **options})
    return run


def download_rate(folder: Path, url: str, wanted_bytes: float) -> float:
    """Bytes a second, with four downloads at a time."""
    urls, size = [], 0
    for path in sorted((folder / "s3").glob("safe/tier/old.*/*/*"), key=lambda one: one.name):
        if size < wanted_bytes:
            urls.append(f"{url}/{path.relative_to(folder / 's3')}")
            size += path.stat().st_size
    began = time.monotonic()
    subprocess.run(["curl", "--fail", "--fail-early", "--no-progress-meter", "--parallel", "--parallel-max", "4",
                    "--noproxy", "*", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", f"{KEY}:{SECRET}",
                    "--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD", *urls], stdout=subprocess.DEVNULL, check=True)
    return size / (time.monotonic() - began)


def replay_rates(bench: Any, servers: Kontiki, folder: Path, relay: DelayingRelay, result: Result) -> None:
    rates: dict[str, list[float]] = {"replay": [], "delayed": [], "download": []}
    read_bytes = 0.0
    for number in range(bench.repeats(3)):
        for side in order_in_round(number, list(rates)):
            relay.delay = DELAY_SECONDS if side == "delayed" else 0
            if side == "download":
                rates[side].append(download_rate(folder, relay.url, read_bytes) / 1e6)
                continue
            run = result.runs[f"{side} {number + 1}"] = replay(bench, servers)
            rates[side].append(run["consumed"]["bytes_per_second"] / 1e6)
            read_bytes = max(read_bytes, run["consumed"]["messages"] * KIB)
    relay.delay = 0
    result.rows += rows_of("a replay from the bucket", "MB/s", rates["replay"], rates["download"], "plain downloads",
                           at_least=0.7)
    result.rows += rows_of("the same with 30 ms of delay on each request", "MB/s", rates["delayed"], rates["replay"],
                           "without it", at_least=0.5)


def replay_beside_live(bench: Any, servers: Kontiki, result: Result) -> None:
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
        with ThreadPoolExecutor(2) as pool:
            replaying = pool.submit(replay, bench, servers, consumers=CONSUMERS, seconds=bench.seconds + 2,
                                    yields=bench.clients_yield)
            measuring = pool.submit(live)
            while not measuring.done():
                caches.extend(series([one], "kontiki_tier_cache_bytes")[""] for one in servers.brokers)
                growths.extend(now - then for now, then in zip(servers.resident_bytes(), before))
                time.sleep(0.25)
            rates.append(replaying.result()["consumed"]["bytes_per_second"] / 1e6)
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
            "--bucket-cache", at_most=2),
        *rows_of("live consumers' p99 meanwhile", "ms", ours, others, "without a replay", at_most=2)]
    turns.add_to(result)


def let_yield(*pids: int) -> None:
    """The S3 server and the relay stand for another machine. Their later threads inherit the policy."""
    for thread in (int(task.name) for pid in pids for task in Path(f"/proc/{pid}/task").iterdir()):
        with suppress(ProcessLookupError):
            if thread != os.getpid():
                os.sched_setscheduler(thread, os.SCHED_IDLE, os.sched_param(0))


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


def tiering(bench: Any) -> Result:
    """Producers, replays and a new broker, with topics whose history is in a bucket."""
    result = Result()
    with local_bucket() as (folder, s3_pid, flags), closing(DelayingRelay(int(flags[1].rpartition(":")[2]))) as relay:
        # The tiny history would fit into the usual cache.
        cache = "4MiB" if bench.tiny else f"{CACHE_MIB}MiB"
        with kontiki(3, "--bucket", "s3://safe/tier", "--bucket-endpoint", relay.url, *flags[2:],
                     "--bucket-cache", cache, "--bucket-upload-every", "1s" if bench.tiny else "1m") as servers:
            produce_at_half(bench, servers, result)
            fill_history(bench, servers)
            replay_rates(bench, servers, folder, relay, result)
            if bench.clients_yield:
                let_yield(s3_pid, os.getpid())
            replay_beside_live(bench, servers, result)
            replace_broker(servers, result)
    return result
