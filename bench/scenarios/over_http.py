"""The HTTP API: producing beside librdkafka, and what listeners cost the producers."""
import statistics
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from rig import Kontiki, kontiki, wait_until
from scenarios import Result, Row, Run, checked, median_p99_us
from scenarios.builds import FIGURES
from scenarios.reading import KIB, PARTITIONS, produce

BATCH = 1000
REQUESTS = 6  # under way
TURNS = 11
WARMING_TURNS = 3
TURN_SECONDS = 1.5
KEPT = {"retention.bytes": 64 << 20, "segment.bytes": 32 << 20}  # the turns write tens of gigabytes
LISTENERS = 1000
FOLLOWED_RATE = 10


def produce_in_turns(bench: Any, servers: Kontiki) -> list[tuple[Run, Run]]:
    """The runs of librdkafka and of HTTP in each turn. The first turns warm the brokers, and are left out."""
    batch = bench.count(BATCH)
    servers.create_topic("full", PARTITIONS, **KEPT)
    both = {"topic": "full", "partitions": PARTITIONS, "size": KIB, "warmup": bench.warmup(0.5),
            "seconds": min(TURN_SECONDS, bench.seconds)}
    counted = bench.repeats(TURNS)
    turns = [(checked(servers.load(window=bench.count(50_000), linger_ms=5, no_create=True, **both)),
              checked(servers.load_by_http(window=REQUESTS * batch, set=[f"batch={batch}"], **both)))
             for _ in range(counted + (0 if bench.tiny else WARMING_TURNS))]
    return turns[-counted:]


def http_produce(bench: Any) -> Result:
    """Binary records of 1 KiB in batches of 1,000 by the REST Proxy's v2, into 12 partitions: beside librdkafka."""
    result = Result(plotted={"latency": [], "time": []})
    for count in (3,) if bench.tiny else (3, 1):
        with kontiki(count) as servers:
            turns = produce_in_turns(bench, servers)
        kafka, http = zip(*turns)
        rates, costs = ([statistics.median(map(FIGURES[what][1], runs)) for runs in (http, kafka)]
                        for what in ("messages", "CPU of brokers"))
        cores = [sum(one["cpu_seconds"] for one in run["processes"][1:]) / run["seconds"] for run in http]
        name = f"{count} broker{'s' if count > 1 else ''}"
        result.rows += [Row(f"{name}, messages", rates[0], "1/s", rates[1], "librdkafka", at_least=0.5),
                        Row(f"{name}, CPU of brokers", costs[0], "us/message", costs[1], "librdkafka", at_most=2),
                        Row(f"{name}, cores that the brokers use", statistics.median(cores), "cores")]
        for turn, runs in enumerate(turns, 1):
            result.runs.update({f"{name}, {side}, turn {turn}": run for side, run in zip(("librdkafka", "HTTP"), runs)})
    return result


def produce_beside_listeners(servers: Kontiki, bench: Any, count: int) -> Run:
    """The topic `followed` gets its messages also while nobody listens."""
    before = servers.host.ends(servers.brokers, "followed")
    with ThreadPoolExecutor(1) as pool:
        following = pool.submit(servers.load_by_http, topic="followed", size=KIB, rate=FOLLOWED_RATE, window=3,
                                consumers=min(count, 1), set=["batch=1", f"listeners={count}"], warmup=0,
                                seconds=bench.seconds + bench.warmup(3), yields=not bench.tiny)
        # The first message leaves when all listeners are connected.
        wait_until("the listeners are connected",
                   lambda: following.done() or servers.host.ends(servers.brokers, "followed") != before)
        run = produce(servers, bench)
        followed = checked(following.result())
    on_their_way = 2
    if count and followed["consumed"]["messages_in_all"] < count * (followed["produced"]["messages"] - on_their_way):
        raise RuntimeError(f"{count} listeners got {followed['consumed']['messages_in_all']} events of "
                           f"{followed['produced']['messages']} messages")
    return {**run, "reader": followed}


def listeners(bench: Any) -> Result:
    """The p99 of producers (1,000/s), without and with 1,000 listeners to events of a topic with 10 messages/s."""
    result = Result()
    count = bench.count(LISTENERS)
    alone, beside = [], []
    with kontiki(3) as servers:
        servers.create_topic("followed")
        for i in range(1, bench.repeats(3) + 1):
            alone.append(produce_beside_listeners(servers, bench, 0))
            beside.append(produce_beside_listeners(servers, bench, count))
            result.runs.update({f"alone {i}": alone[-1], f"beside {i}": beside[-1]})
    delay_us = statistics.median(run["reader"]["consumed"]["latency_us"]["p99"] for run in beside)
    result.rows += [Row(f"producers' p99 beside {count:,} listeners", median_p99_us(beside), "us", median_p99_us(alone),
                        f"without them; medians of {len(alone)} runs", at_most=1.2),
                    Row("from due until a listener has the message, p99", delay_us / 1000, "ms")]
    return result
