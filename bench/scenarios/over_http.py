"""The HTTP API: producing beside librdkafka, and what listeners cost the producers."""
import statistics
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from rig import Kontiki, kontiki, wait_until
from scenarios import Result, Row, Run, checked, median_p99_us
from scenarios.reading import KIB, PARTITIONS, produce
from scenarios.sides import KEPT, brokers_us, rate, warm_turns, without_plots
from turns import Turns

BATCH = 1000
REQUESTS = 6  # under way
TURNS = 11
LISTENERS = 1000
FOLLOWED_RATE = 10


def brokers_cores(run: Run) -> float:
    return float(sum(one["cpu_seconds"] for one in run["processes"][1:]) / run["seconds"])


def http_produce(bench: Any) -> Result:
    """Binary records of 1 KiB in batches of 1,000 by the REST Proxy's v2, into 12 partitions: beside librdkafka."""
    batch = bench.count(BATCH)
    topic = {"topic": "full", "partitions": PARTITIONS}
    by_kafka = {**topic, "window": bench.count(50_000), "linger_ms": 5, "no_create": True}
    by_http = {**topic, "window": REQUESTS * batch, "set": [f"batch={batch}"]}
    turns, rows = Turns(), []
    for count in (3,) if bench.tiny else (3, 1):
        name = f"{count} broker{'s' if count > 1 else ''}"
        kafka, http = f"{name}, librdkafka", f"{name}, HTTP"
        with kontiki(count) as servers:
            servers.create_topic("full", PARTITIONS, **KEPT)
            sides = {kafka: (servers.load, by_kafka), http: (servers.load_by_http, by_http)}
            turns.runs |= warm_turns(bench, TURNS, sides).runs
        rows += [Row(f"{name}, messages", turns.median(http, rate), "1/s", turns.median(kafka, rate), "librdkafka",
                     at_least=0.5),
                 Row(f"{name}, CPU of brokers", turns.median(http, brokers_us), "us/message",
                     turns.median(kafka, brokers_us), "librdkafka", at_most=2),
                 Row(f"{name}, cores that the brokers use", turns.median(http, brokers_cores), "cores")]
    return without_plots(turns, rows)


def produce_beside_listeners(servers: Kontiki, bench: Any, count: int) -> Run:
    """The topic `followed` gets its messages also while nobody listens."""
    before = servers.host.ends(servers.brokers, "followed")
    with ThreadPoolExecutor(1) as pool:
        following = pool.submit(servers.load_by_http, topic="followed", size=KIB, rate=FOLLOWED_RATE, window=3,
                                consumers=min(count, 1), set=["batch=1", f"listeners={count}"], warmup=0,
                                seconds=bench.seconds + bench.warmup(3), yields=bench.clients_yield)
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
