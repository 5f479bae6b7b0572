"""The room that a compacted topic takes after many writes of few keys, and the bytes that fill a new replica."""
import re
import shutil
import subprocess
import time
from contextlib import suppress
from typing import Any

from rig import Kontiki, kontiki, wait_until
from scenarios import Result, Row, Run, checked
from scenarios.reading import MIB

WRITES = 10_000_000
KEYS = 1000
VALUE_BYTES = 100
# Each key has a connection with so many requests under way.
WINDOW = 5
TARGET_MB = 50
WRITE_SECONDS_MAX = 1800
# This is longer than the minute for which a broker lets new entries rest.
LEVEL_SECONDS = 75
SETTLE_SECONDS_MAX = 1200
FILL_SECONDS_MAX = 300
LOOK_SECONDS = 1
TOPIC = "changes"


def write_singly(servers: Kontiki, count: int) -> Run:
    before = servers.counters()
    run = checked(servers.light(topic=TOPIC, no_create=True, partitions=1, size=VALUE_BYTES, keys=KEYS, window=WINDOW,
                                producers=KEYS, batch=1, messages=count // KEYS, warmup=0, seconds=WRITE_SECONDS_MAX))
    run["counters"] = {name: value - before[name] for name, value in servers.counters().items()}
    written, batches = run["produced"]["messages_in_all"], run["counters"]["kontiki_produced_batches_total"]
    if written < count or batches < written:
        raise RuntimeError(f"{written} of {count} messages were written, in {batches:.0f} batches")
    return dict(run)


def stored_bytes(broker: Any, in_wal: bool = False) -> int:
    """The bytes of a broker's files outside its write-ahead logs, or inside them."""
    size = 0
    for path in broker.files():
        if (path.parent.name == "wal") == in_wal:
            # Compaction may just have replaced the file.
            with suppress(FileNotFoundError):
                size += path.stat().st_size
    return size


def wait_until_level(servers: Kontiki, level_seconds: float) -> float:
    """Returns the seconds until the last time that a broker's files grew or shrank by a MiB."""
    begin = changed = time.monotonic()
    level = [stored_bytes(broker) for broker in servers.brokers]
    while time.monotonic() - changed < level_seconds:
        if time.monotonic() - begin > SETTLE_SECONDS_MAX:
            raise RuntimeError(f"the sizes still change after {SETTLE_SECONDS_MAX} s: {level}")
        time.sleep(LOOK_SECONDS)
        sizes = [stored_bytes(broker) for broker in servers.brokers]
        if any(abs(size - before) >= MIB for size, before in zip(sizes, level)):
            level, changed = sizes, time.monotonic()
    return changed - begin


def received_bytes(pid: int) -> int:
    """What Linux has counted for the open TCP connections of a process."""
    sockets = subprocess.run(["ss", "-HOtinp"], capture_output=True, text=True, check=True).stdout
    return sum(map(int, re.findall(rf"pid={pid},.* bytes_received:(\d+)", sockets)))


def replace_last_broker(servers: Kontiki) -> int:
    """It joins again with an empty folder. Returns the bytes that it has received when its replica is in step."""
    *others, last = servers.brokers
    last.kill()
    wait_until("its replica is out of step",
               lambda: len(servers.host.describe(others, TOPIC)[0]["in_step"]) == len(others), FILL_SECONDS_MAX)
    shutil.rmtree(last.data)
    last.joins = True
    last.start()
    last.wait_ready(FILL_SECONDS_MAX)
    servers.host.wait_in_step(others, TOPIC, servers.replicas, FILL_SECONDS_MAX, every=LOOK_SECONDS)
    received = received_bytes(last.process.pid)
    if received < KEYS * VALUE_BYTES:
        raise RuntimeError(f"the new replica is in step after {received} bytes, which cannot hold all keys")
    return received


def compacted_size(bench: Any) -> Result:
    """Ten million single writes of 1,000 keys: the size of a replica after compaction, and what a new one receives."""
    count = bench.count(WRITES)
    with kontiki(3) as servers:
        servers.create_topic(TOPIC, cleanup_policy="compact", segment_bytes=MIB if bench.tiny else 8 * MIB)
        run = write_singly(servers, count)
        seconds = wait_until_level(servers, bench.warmup(LEVEL_SECONDS))
        largest = max(stored_bytes(broker) for broker in servers.brokers)
        wal = max(stored_bytes(broker, in_wal=True) for broker in servers.brokers)
        keys = servers.host.kcat(servers.addresses, "-C", "-t", TOPIC, "-e", "-f", "%k")
        if (found := len({keys[at:at + 8] for at in range(0, len(keys), 8)})) != KEYS:
            raise RuntimeError(f"a consumer gets {found} of {KEYS} keys")
        received = replace_last_broker(servers)
    return Result([Row(f"{count:,} single writes", run["counters"]["kontiki_produced_bytes_total"] / 1e6, "MB"),
                   Row("from the last write until the sizes are level", seconds, "s"),
                   Row("the largest replica after compaction", largest / 1e6, "MB", at_most=TARGET_MB),
                   Row("  its broker's write-ahead logs, which all topics share", wal / 1e6, "MB"),
                   Row("a new replica receives", received / 1e6, "MB", at_most=TARGET_MB)],
                  {"writes": run}, plotted={"latency": []})
