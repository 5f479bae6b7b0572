"""Queues of `kontiki queue create`: order by key, the cost of a take, and workers that speak HTTP or SQS."""
import itertools
import json
import socket
import statistics
import time
from contextlib import ExitStack
from functools import partial
from typing import Any, Callable

from peers.contenders import RABBITMQ
from rig import Kontiki, Servers, kontiki, kontiki_with_login, wait_until
from scenarios import Result, Row, Run, checked
from scenarios.in_turn import TURN_SECONDS, installed, warm_servers
from scenarios.queues import BATCH, WORK_MS, WORKERS
from scenarios.reading import KIB
from turns import take_turns

TURNS = 3
KEYS = 1000
SMALL_BYTES = 100
FILL_SECONDS_MAX = 300
SQS_BATCH = 10
WAITING_RECEIVES = 2000
LONGEST_WAIT_SECONDS = 20  # of a receive

Load = Callable[[str], Run]  # gets a name for a new queue


def in_turns(bench: Any, result: Result, loads: dict[str, Load], figure: Callable[[Run], float]) -> dict[str, float]:
    """The median figure of each load."""
    numbers = itertools.count()

    def turn(name: str) -> Run:
        run = loads[name](f"q{next(numbers)}")
        if not run["consumed"]["messages"]:
            raise RuntimeError(f"{name}: the workers got no job")
        return run

    turns = take_turns(bench, TURNS, {name: partial(turn, name) for name in loads})
    turns.add_to(result)
    return {name: turns.median(name, figure) for name in loads}


def done_per_second(run: Run) -> float:
    return float(run["consumed"]["messages_per_second"])


def short(bench: Any) -> dict[str, float]:
    return {"warmup": bench.warmup(0.5), "seconds": min(TURN_SECONDS, bench.seconds)}


def fill(servers: Kontiki, queue: str, count: int, size: int, **options: Any) -> None:
    checked(servers.load(topic=queue, no_create=True, size=size, messages=count, window=100_000, linger_ms=5, warmup=0,
                         seconds=FILL_SECONDS_MAX, **options))


def quorum_queues(bench: Any, result: Result, running: ExitStack) -> list[tuple[Any, Servers]]:
    return [(one, running.enter_context(warm_servers(bench, one))) for one in installed(bench, result, [RABBITMQ])]


def ordered(bench: Any) -> Result:
    """100 share consumers with 5 ms of work for each job, 1,000 keys: with order by key beside the same without."""
    result = Result()
    count = bench.count(WORKERS)
    with kontiki(3) as servers:
        def load(queue: str, *flags: str) -> Run:
            servers.create_queue(queue, *flags)
            return servers.load(topic=queue, no_create=True, size=KIB, keys=KEYS, rate=1.05 * count * 1000 / WORK_MS,
                                window=100_000, linger_ms=5, consumers=count, take=5, work_ms=WORK_MS, **short(bench))
        rate = in_turns(bench, result, {"ordered": lambda queue: load(queue, "--ordered"), "unordered": load},
                        done_per_second)
    result.rows.append(Row("jobs done in order", rate["ordered"], "1/s", rate["unordered"], "without order",
                           at_least=0.85))
    return result


def backlog(bench: Any) -> Result:
    """Workers without any work on a backlog: their rate, the bytes that they get, and the cost of a take."""
    result = Result()
    count = bench.count(1_000_000)
    with kontiki(3) as servers:
        servers.create_queue("full", "--keep", "1h")
        fill(servers, "full", count, KIB)
        whole = {"topic": "full", "no_create": True, "producers": 0, "warmup": 0, "read_bytes": count * KIB,
                 "seconds": FILL_SECONDS_MAX}
        read = result.runs["consumer"] = servers.load(consumers=1, from_beginning=True, **whole)
        done = result.runs["workers"] = servers.load(consumers=4, take=bench.count(BATCH), **whole)
        result.rows.append(Row(f"four workers, batches of {BATCH}", done_per_second(done), "1/s", done_per_second(read),
                               "an ordinary consumer", at_least=0.5))

        def cost_us(queue: str, ready: int, waiting: int) -> float:
            servers.create_queue(queue)
            if waiting:
                fill(servers, queue, waiting, SMALL_BYTES, due_at_ms=int(time.time() + 365 * 86_400) * 1000,
                     due_within_ms=3_600_000)
                wait_until("the jobs wait", lambda: servers.metric("kontiki_queue_waiting_jobs") == waiting, 120)
            fill(servers, queue, ready, SMALL_BYTES)
            bench.settle(2)
            costs = []
            for turn in range(bench.repeats(TURNS)):
                fill(servers, queue, 1000, SMALL_BYTES)
                run = servers.load_by_http(topic=queue, producers=0, consumers=1, take=1, warmup=0,
                                           read_bytes=bench.count(900) * SMALL_BYTES, seconds=FILL_SECONDS_MAX)
                result.runs[f"{queue}, turn {turn + 1}"] = run
                costs.append(1e6 / done_per_second(run))
            return statistics.median(costs)

        few = cost_us("few", 1, 0)
        for what, ready, waiting in (("ready", bench.count(10_000_000), 0), ("waiting", 1, count)):
            result.rows.append(Row(f"take and accept beside {max(ready, waiting):,} {what} jobs",
                                   cost_us(what, ready, waiting), "us", few, "beside a thousand", at_most=1.2))

        servers.create_queue("single")
        fill(servers, "single", 5000, KIB)
        before = servers.metric("kontiki_sent_bytes_total")
        run = result.runs["single"] = servers.load(topic="single", no_create=True, producers=0, consumers=1, take=1,
                                                   warmup=0, read_bytes=bench.count(2000) * KIB,
                                                   seconds=FILL_SECONDS_MAX)
        sent = (servers.metric("kontiki_sent_bytes_total") - before) / run["consumed"]["messages_in_all"]
        result.rows.append(Row("sent for one job, headers included", sent, "bytes", KIB, "the job", at_most=1.5))
    return result


def http_rounds(bench: Any) -> Result:
    """Put, take and accept by HTTP at a broker that does not lead, one at a time, beside RabbitMQ's quorum queue."""
    result = Result()
    one_at_a_time = {"size": KIB, "window": 1, "rounds": True, "consumers": 1, "take": 1, **short(bench)}
    with ExitStack() as running:
        servers = running.enter_context(kontiki(3))

        def ours(queue: str) -> Run:
            servers.create_queue(queue)
            leader = servers.host.leader_of(servers.brokers, queue)
            other = next(broker for broker in servers.brokers if broker is not leader)
            return servers.load(driver="http", servers=other.http, no_create=True, topic=queue, set=["batch=1"],
                                **one_at_a_time)

        peers = {one.name: load_of(its, set=one.set, **one_at_a_time)
                 for one, its in quorum_queues(bench, result, running)}
        rate = in_turns(bench, result, {"HTTP": ours, **peers}, done_per_second)
    result.rows += [Row("rounds", rate["HTTP"], "1/s", rate[name], name, at_least=1) for name in peers]
    result.rows = result.rows or [Row("rounds", rate["HTTP"], "1/s")]
    return result


def load_of(servers: Servers, **options: Any) -> Load:
    return lambda queue: servers.load(topic=queue, **options)


def idle_worker(bench: Any) -> Result:
    """From a send until an idle HTTP worker has the job, at 200 jobs/s: twelve partitions beside one."""
    result = Result()
    with kontiki(3) as servers:
        def load(queue: str, partitions: int) -> Run:
            servers.create_queue(queue, "--partitions", str(partitions))
            return servers.load_by_http(topic=queue, size=KIB, rate=200, window=3, set=["batch=1"], consumers=3, take=1,
                                        **short(bench))
        p99 = in_turns(bench, result, {"twelve": lambda queue: load(queue, 12), "one": lambda queue: load(queue, 1)},
                       lambda run: run["consumed"]["latency_us"]["p99"])
    result.rows.append(Row("p99 with 12 partitions", p99["twelve"], "us", p99["one"], "one partition", at_most=2))
    return result


def waiting_share(bench: Any) -> float:
    """The share of one core that the brokers use while receives wait."""
    with kontiki(3) as servers, ExitStack() as connections:
        servers.create_queue("idle")
        body = json.dumps({"QueueUrl": "http://localhost/000000000000/idle", "WaitTimeSeconds": LONGEST_WAIT_SECONDS})
        request = ("POST / HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-amz-json-1.0\r\n"
                   f"X-Amz-Target: AmazonSQS.ReceiveMessage\r\nContent-Length: {len(body)}\r\n\r\n{body}").encode()
        waiting = []
        for number in range(bench.count(WAITING_RECEIVES)):
            host, port = servers.brokers[number % len(servers.brokers)].http.split(":")
            waiting.append(connections.enter_context(socket.create_connection((host, int(port)))))
            waiting[-1].sendall(request)
        bench.settle(2)
        seconds = min(bench.seconds, LONGEST_WAIT_SECONDS / 2)
        before = sum(servers.cpu_seconds())
        time.sleep(seconds)
        used = sum(servers.cpu_seconds()) - before
        for one in waiting:
            try:
                answer = one.recv(1000, socket.MSG_DONTWAIT)
            except BlockingIOError:
                continue
            raise RuntimeError(f"a receive did not wait: {answer!r}")
    return float(used / seconds)


def sqs(bench: Any) -> Result:
    """Send, receive and delete in batches of ten messages of 1 KiB, with signatures; 2,000 receives that wait."""
    result = Result()
    batches = {"size": KIB, "window": 3 * SQS_BATCH, "consumers": 6, "take": SQS_BATCH, **short(bench)}
    with ExitStack() as running:
        servers = running.enter_context(kontiki_with_login(3, "bench", "secret"))
        key = json.loads(servers.host.kontiki("user", "key", "add", "bench", "--json", "-b", servers.addresses))

        def ours(queue: str, driver: str, *settings: str) -> Run:
            servers.create_queue(queue)
            return servers.load_by_http(driver=driver, topic=queue, set=[f"batch={SQS_BATCH}", *settings], **batches)

        peers = quorum_queues(bench, result, running)
        others = {"the HTTP API": lambda queue: ours(queue, "http", "login=bench:secret"),
                  **{one.name: load_of(its, set=one.set, **batches) for one, its in peers}}
        signed = (f"key={key['id']}", f"secret={key['secret']}")
        rate = in_turns(bench, result, {"SQS": lambda queue: ours(queue, "sqs", *signed), **others}, done_per_second)
    result.rows += [Row("messages done", rate["SQS"], "1/s", rate[name], name,
                        at_least=0.8 if name == "the HTTP API" else 1) for name in others]
    result.rows.append(Row(f"CPU while {bench.count(WAITING_RECEIVES):,} receives wait", 100 * waiting_share(bench),
                           "% of a core", at_most=2))
    return result
