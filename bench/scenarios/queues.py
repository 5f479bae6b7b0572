"""Kontiki as a queue: many workers on one partition, rounds beside other queues, and records that wait."""
import itertools
import time
from contextlib import ExitStack
from functools import partial
from typing import Any

from peers.contenders import KONTIKI
from rig import Kontiki, Servers, kontiki, wait_until
from scenarios import Result, Row, Run, brokers_of, checked, median_p99_us
from scenarios.in_turn import TURN_SECONDS, installed, warm_servers
from scenarios.reading import KIB, produce
from scenarios.sides import rate
from turns import take_turns

WORKERS = 100
WORK_MS = 5
BATCH = 500  # records; also the default of max.poll.records
ROUND_TURNS = 7
WAITING = 1_000_000
WAITING_BYTES = 100
FILL_SECONDS = 15  # to write the records before they are due; a new broker delivers none for 10 s
LATE_SECONDS_MAX = 120


def workers(bench: Any) -> Result:
    """100 share consumers of one partition, with 5 ms of work for each message; batches of 500 records of 1 KiB."""
    count, batch = bench.count(WORKERS), bench.count(BATCH)
    ceiling = count * 1000 / WORK_MS
    with kontiki(3) as servers:
        servers.wait_for_queues()
        run = checked(servers.load(size=KIB, rate=1.05 * ceiling, window=100_000, linger_ms=100,
                                   set=[f"batch.num.messages={batch}"], consumers=count, take=batch, work_ms=WORK_MS,
                                   warmup=bench.warmup(5), seconds=bench.seconds))
        accepted = servers.metric("kontiki_share_acknowledgements_total")
        again = servers.metric("kontiki_share_delivered_again_total")
    done = run["consumed"]
    cost_us = sum(run["processes"][i]["cpu_seconds"] for i in brokers_of(run)) * 1e6 / done["messages"]
    rows = [Row("messages done", done["messages_per_second"], "1/s", at_least=15_000),
            Row("messages done", done["messages_per_second"], "1/s", ceiling, "all workers busy all the time"),
            Row("CPU of brokers", cost_us, "us/message")]
    return Result(rows, {"workers": run}, {"accepted": accepted, "delivered again": again})


def rounds(bench: Any) -> Result:
    """Put in, take, acknowledge, one at a time, 1 KiB: beside RabbitMQ's quorum queue and Redis Streams, in turns."""
    result = Result()
    others = list(installed(bench, result))
    numbers = itertools.count()

    def turn(servers: Servers, settings: Any) -> Run:
        return dict(servers.load(topic=f"turn{next(numbers)}", size=KIB, window=1, rounds=True, consumers=1, take=1,
                                 set=settings, warmup=bench.warmup(0.5), seconds=min(TURN_SECONDS, bench.seconds)))

    with ExitStack() as running:
        servers = [(one, running.enter_context(warm_servers(bench, one))) for one in (KONTIKI, *others)]
        servers[0][1].wait_for_queues()
        turns = take_turns(bench, ROUND_TURNS, {one.name: partial(turn, its, one.set) for one, its in servers})
    turns.add_to(result)
    ours, our_p99 = turns.median(KONTIKI.name, rate), median_p99_us(turns.runs[KONTIKI.name])
    for peer in others:
        result.rows += [Row("rounds", ours, "1/s", turns.median(peer.name, rate), peer.name, at_least=1),
                        Row("a round, p99", our_p99, "us", median_p99_us(turns.runs[peer.name]), peer.name, at_most=1)]
    if not others:
        result.rows += [Row("rounds", ours, "1/s"), Row("a round, p99", our_p99, "us")]
    return result


def make_wait(servers: Kontiki, topic: str, count: int, due_at: float, within_ms: int) -> None:
    """Writes so many records that are due in a new topic from a time of the wall clock on."""
    servers.create_topic(topic)
    servers.create_topic(f"{topic}-later", delivery_topic=topic)
    checked(servers.load(topic=f"{topic}-later", size=WAITING_BYTES, messages=count, due_at_ms=int(due_at * 1000),
                         due_within_ms=within_ms, window=100_000, linger_ms=5, warmup=0, seconds=LATE_SECONDS_MAX))


def wait_until_all_wait(servers: Kontiki, count: int, seconds: float) -> None:
    wait_until(f"{count} records wait", lambda: servers.metric("kontiki_delayed_records_waiting") == count, seconds)


def waiting(bench: Any) -> Result:
    """The p99 of producers (1,000/s) of another topic, without and with a million records that wait for their time."""
    result = Result()
    count = bench.count(WAITING)
    alone, beside = [], []
    for i in range(1, bench.repeats(3) + 1):
        with kontiki(3) as servers:
            servers.wait_for_queues()
            alone.append(produce(servers, bench))
            make_wait(servers, "tomorrow", count, time.time() + 86_400, within_ms=3_600_000)
            wait_until_all_wait(servers, count, LATE_SECONDS_MAX)
            beside.append(produce(servers, bench))
        result.runs.update({f"alone {i}": alone[-1], f"beside {i}": beside[-1]})
    result.rows.append(Row(f"producers' p99 beside {count:,} waiting records", median_p99_us(beside), "us",
                           median_p99_us(alone), f"without them; medians of {len(alone)} runs", at_most=1.5))
    return result


def due(bench: Any) -> Result:
    """A million records of 100 bytes are due in the same second: the time from its start until a consumer has all."""
    result = Result()
    count = bench.count(WAITING)
    spreads_ms = {"in the same millisecond": 1, "at random times of one second": bench.count(1000)}
    with kontiki(3) as servers:
        servers.wait_for_queues()
        for name, within_ms in spreads_ms.items():
            topic, due_at = f"within{within_ms}", time.time() + bench.warmup(FILL_SECONDS)
            make_wait(servers, topic, count, due_at, within_ms)
            if not bench.tiny:
                wait_until_all_wait(servers, count, due_at - time.time())
            run = result.runs[name] = servers.load(topic=topic, producers=0, consumers=1, from_beginning=True, warmup=0,
                                                   read_bytes=count * WAITING_BYTES, seconds=LATE_SECONDS_MAX)
            if run["consumed"]["messages_in_all"] != count:
                raise RuntimeError(f"{run['consumed']['messages_in_all']} of {count} records arrived")
            result.rows.append(Row(f"{count:,} due {name}, until all have arrived", run["ended_at"] - due_at, "s",
                                   at_most=10))
    return result
