"""The effect of a greedy client on another one, with a quota and without."""
import statistics
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from rig import Kontiki, kontiki, wait_until
from scenarios import Result, Row, Run, checked, median_p99_us

KIB = 1024
QUOTA_BYTES = 2_000_000  # a second
JAVA_BATCH_BYTES = 16 * KIB


def quota(bench: Any) -> Result:
    """Three brokers. The greedy client is librdkafka, which ignores throttle_time_ms."""
    result = Result()
    alone, beside = [], []
    with kontiki(3) as servers:
        for topic in ("calm", "greedy"):
            servers.create_topic(topic)
        entity = ("--client-id", "greedy", "-b", servers.addresses)
        wait_until("the cluster offers quotas",
                   lambda: servers.host.try_kontiki("quota", "set", "--produce", str(QUOTA_BYTES), *entity)[0] == 0)
        for number in range(1, bench.repeats(3) + 1):
            alone.append(calm_producer(servers, bench))
            beside.append(beside_a_greedy_one(servers, bench))
            result.runs |= {f"alone {number}": alone[-1], f"with a quota {number}": beside[-1]}
        servers.host.kontiki("quota", "delete", *entity)
        unlimited = result.runs["without a quota"] = beside_a_greedy_one(servers, bench)
    alone_ms = median_p99_us(alone) / 1000
    rate = statistics.median(run["greedy"]["produced"]["bytes_per_second"] for run in beside)
    result.rows += [
        Row("producers' p99 alone", alone_ms, "ms"),
        Row("beside a greedy producer with a quota", median_p99_us(beside) / 1000, "ms", alone_ms,
            f"alone; medians of {len(beside)} runs", at_most=1.2),
        Row("beside the same without a quota", median_p99_us([unlimited]) / 1000, "ms", alone_ms, "alone"),
        Row("the greedy producer with its quota", rate / 1e6, "MB/s", QUOTA_BYTES / 1e6, "its quota", at_most=1.05),
        Row("the greedy producer without", unlimited["greedy"]["produced"]["bytes_per_second"] / 1e6, "MB/s")]
    result.plotted["latency"] = ["alone 1", "with a quota 1", "without a quota"]
    return result


def seconds_of(bench: Any) -> float:
    return min(float(bench.seconds), 5)


def calm_producer(servers: Kontiki, bench: Any) -> Run:
    run: Run = checked(servers.load(topic="calm", no_create=True, size=KIB, rate=bench.count(1000),
                                    window=100_000, linger_ms=0, warmup=bench.warmup(1.5), seconds=seconds_of(bench)))
    return run


def beside_a_greedy_one(servers: Kontiki, bench: Any) -> Run:
    """The greedy producer spends the second that its budget has saved up while both warm up."""
    with ThreadPoolExecutor(1) as pool:
        greedy = pool.submit(servers.load, topic="greedy", no_create=True, size=KIB, window=1000, linger_ms=5,
                             batch_bytes=JAVA_BATCH_BYTES, warmup=bench.warmup(1.5), seconds=seconds_of(bench),
                             set=["client.id=greedy"])
        return {**calm_producer(servers, bench), "greedy": checked(greedy.result())}
