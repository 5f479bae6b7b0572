"""What producers notice when brokers compact a log."""
import os
import statistics
import time

from rig import kontiki
from scenarios import KIB, MIB, Result, Row, checked


def compaction(bench):
    """Three brokers on one machine, each of which compacts its copy of a log that has left its memory."""
    result = Result()
    with kontiki(3) as servers:
        servers.host.create_topic(servers.brokers, "compacted", replication_factor=3, cleanup_policy="compact",
                                  min_cleanable_dirty_ratio=1, segment_bytes=32 * MIB)
        checked(servers.load(topic="compacted", partitions=1, size=KIB, keys=100_000, window=20_000, linger_ms=5, warmup=0,
                             seconds=min(bench.seconds, 10)))
        os.sync()
        time.sleep(bench.warmup(20))
        result.runs["alone"] = produce(servers, bench)
        servers.host.kontiki("topic", "alter", "compacted", "--set", "min.cleanable.dirty.ratio=0", "-b", servers.addresses)
        time.sleep(bench.warmup(5))
        result.runs["beside"] = produce(servers, bench)
    alone, beside = (statistics.median(p99_by_second(result.runs[name])) for name in ("alone", "beside"))
    result.rows += [Row("producers' p99 without it", alone, "ms"),
                    Row("producers' p99 while three brokers compact", beside, "ms", alone, "without it")]
    return result


def produce(servers, bench):
    return checked(servers.load(topic="hot", partitions=1, size=KIB, rate=bench.count(1000), window=100_000, linger_ms=0,
                                warmup=bench.warmup(1), seconds=bench.seconds))


def p99_by_second(run):
    """Milliseconds. A run of less than a second counts as one."""
    produced = run["produced"]
    return [second["p99_us"] / 1000 for second in produced["per_second"]] or [produced["latency_us"]["p99"] / 1000]
