"""The cost of a scrub for producers, and of a repair for the network."""
import os
import signal
import tempfile
import time
from functools import partial
from pathlib import Path
from typing import Any

from rig import Kontiki, kontiki, series, wait_until
from scenarios import Result, Row, Run, checked
from turns import take_turns

KIB = 1024
MIB = KIB * KIB
SCRUB_BYTES = 20_000_000  # a second, of the three brokers that share this machine's disk
SEGMENT_BYTES = 32 * MIB
SIDES = {"without a scrub": False, "with a scrub": True}


def scrub(bench: Any) -> Result:
    """Three brokers, whose period is so short that the scrub always runs at its limit."""
    with tempfile.NamedTemporaryFile("w", suffix=".yaml", buffering=1) as config:
        config.write(f"scrub-bytes-per-second: {SCRUB_BYTES // 3}\n")
        with kontiki(3, "--config", config.name) as servers:
            return measure(servers, bench)


def measure(servers: Kontiki, bench: Any) -> Result:
    result = Result()
    servers.create_topic("old", segment_bytes=SEGMENT_BYTES)
    servers.create_topic("hot", 12, retention_bytes=SEGMENT_BYTES, segment_bytes=SEGMENT_BYTES)
    fill(servers, bench)
    fetched = fetched_for_one_bit(servers)
    full = take_turns(bench, 5, {f"full, {side}": partial(produce, servers, bench, is_on, window=20_000, linger_ms=5)
                                 for side, is_on in SIDES.items()})
    calm = take_turns(bench, 5, {f"1,000/s, {side}": partial(produce, servers, bench, is_on, rate=bench.count(1000),
                                                             window=100_000, linger_ms=0)
                                 for side, is_on in SIDES.items()})
    rate_alone, rate = (full.median(side, lambda run: run["produced"]["bytes_per_second"] / 1e6) for side in full.runs)
    p99_alone, p99 = (calm.median(side, lambda run: run["produced"]["latency_us"]["p99"] / 1000) for side in calm.runs)
    result.rows += [
        Row("producers while a scrub reads 20 MB/s", rate, "MB/s", rate_alone, "without a scrub", at_least=0.95),
        Row("the scrub meanwhile", full.median(list(full.runs)[1], lambda run: run["scrubbed"] / 1e6), "MB/s"),
        Row("their p99 at 1,000 messages/s", p99, "ms", p99_alone, "without a scrub", at_most=1.2),
        Row("the scrub meanwhile", calm.median(list(calm.runs)[1], lambda run: run["scrubbed"] / 1e6), "MB/s"),
        Row("bytes fetched to mend one bit", fetched / KIB, "KiB", SEGMENT_BYTES / KIB, "one segment", at_most=1)]
    return calm.add_to(full.add_to(result))


def fill(servers: Kontiki, bench: Any) -> None:
    """Small batches stand in the segments themselves, once a clean stop has moved them there."""
    checked(servers.load(topic="old", no_create=True, size=KIB, rate=max(bench.count(20_000), 2000), window=20_000,
                         linger_ms=0, batch_bytes=4 * KIB, warmup=0, seconds=max(min(bench.seconds, 5), 1)))
    for broker in servers.brokers:
        broker.stop()
    for broker in servers.brokers:
        broker.start()
    for broker in servers.brokers:
        broker.wait_ready()
    servers.pids = [broker.process.pid for broker in servers.brokers]
    for topic in ("old", "hot"):
        servers.host.wait_in_step(servers.brokers, topic, 3)


def set_scrub(servers: Kontiki, is_on: bool) -> None:
    options = servers.brokers[0].options
    Path(options[options.index("--config") + 1]).write_text(
        f"scrub-bytes-per-second: {SCRUB_BYTES // 3}\nscrub-every: {'1s' if is_on else 0}\n")
    for pid in servers.pids:
        os.kill(pid, signal.SIGHUP)


def fetched_for_one_bit(servers: Kontiki) -> float:
    victim = servers.brokers[0]
    segment = max((path for path in victim.files() if path.suffix == ".seg"), key=lambda path: path.stat().st_size)
    with open(segment, "r+b") as file:
        file.seek(500)  # in the first payload
        byte = file.read(1)[0]
        file.seek(500)
        file.write(bytes([byte ^ 1]))
        file.flush()
        os.fsync(file.fileno())
    set_scrub(servers, True)
    wait_until("the segment is repaired", lambda: sum(series([victim], "kontiki_repairs_total").values()), 120)
    return float(servers.metric("kontiki_repair_fetched_bytes_total"))


def produce(servers: Kontiki, bench: Any, is_scrubbing: bool, **load: Any) -> Run:
    set_scrub(servers, is_scrubbing)
    began, before = time.monotonic(), servers.metric("kontiki_scrub_bytes_total")
    run: Run = servers.load(topic="hot", no_create=True, partitions=12, size=KIB, warmup=bench.warmup(1.5),
                            seconds=min(bench.seconds, 3), **load)
    return {**run, "scrubbed": (servers.metric("kontiki_scrub_bytes_total") - before) / (time.monotonic() - began)}
