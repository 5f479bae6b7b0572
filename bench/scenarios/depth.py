"""Ten million waiting jobs beside the other jobs of their queue."""
import socket
import struct
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from threading import Event
from typing import Any, Callable, Iterator

from rig import Kontiki, kontiki, wait_until
from scenarios import MIB, Result, Row, Run
from scenarios.backlogs import BATCH, FILL_SECONDS_MAX, SMALL_BYTES, done_per_second, fill, short
from turns import take_turns

from _http import Http  # after rig, which finds it

DEPTH = 10_000_000
TURNS = 3
API_VERSIONS = struct.pack(">ihhih", 10, 18, 0, 1, -1)
PING_SECONDS = 0.005


@dataclass
class Costs:
    """Of one queue with all its jobs."""

    resident_bytes: int  # of the broker that has most
    pause_ms: float
    first_job_seconds: float  # after the leader's death
    restart_seconds: float
    list_ms: float


def counts(servers: Kontiki, queue: str) -> dict[str, Any]:
    return dict(servers.host.look_up(servers.brokers, "queue", "describe", queue))


def take(broker: Any, queue: str, query: str) -> list[Any]:
    status, answer = Http(broker).ask("POST", f"/queues/{queue}/{queue}/take?{query}")
    return list(answer["messages"]) if status == 200 else []


def work_off(servers: Kontiki, queue: str, count: int, **options: Any) -> Run:
    return dict(servers.load(topic=queue, no_create=True, producers=0, consumers=4, take=min(BATCH, count // 40),
                             warmup=0, read_bytes=count * SMALL_BYTES, seconds=FILL_SECONDS_MAX, **options))


def make_ready(servers: Kontiki, queue: str, count: int) -> None:
    servers.create_queue(queue)
    fill(servers, queue, count, SMALL_BYTES)


def make_delayed(servers: Kontiki, queue: str, count: int, due_at: float = 0) -> None:
    servers.create_queue(queue)
    fill(servers, queue, count, SMALL_BYTES, due_at_ms=int((due_at or time.time() + 86_400) * 1000),
         due_within_ms=1 if due_at else 3_600_000)


def make_backing_off(servers: Kontiki, queue: str, count: int) -> None:
    servers.create_queue(queue, "--backoff", "10h")
    fill(servers, queue, 2 * count, SMALL_BYTES)
    work_off(servers, queue, 2 * count, release_odd=True)
    # The workers have left without a verdict on their last jobs.
    while jobs := take(servers.brokers[0], queue, "max=1000&wait=1s"):
        Http(servers.brokers[0]).post(f"/queues/{queue}/{queue}/accept", {"receipts": [job["receipt"] for job in jobs]})


def make_behind_a_key(servers: Kontiki, queue: str, count: int) -> None:
    servers.create_queue(queue, "--ordered")
    fill(servers, queue, count + 1, SMALL_BYTES, keys=1)
    wait_until("the key's first job is locked", lambda: take(servers.brokers[0], queue, "wait=1s&lock=10h"))


KINDS: dict[str, Callable[[Kontiki, str, int], None]] = {
    "delayed": make_delayed, "backing off": make_backing_off, "behind one key": make_behind_a_key}


def core_wait_seconds(thread: str) -> float:
    return int(Path(thread, "schedstat").read_text().split()[1]) / 1e9


def longest_pause_ms(broker: Any, is_over: Event) -> float:
    """The slowest answer of the broker's only shard, without the time for which either side waited for a core."""
    threads = (f"/proc/{broker.process.pid}", "/proc/thread-self")
    host, port = broker.kafka.split(":")
    longest = 0.0
    with socket.create_connection((host, int(port))) as connection, connection.makefile("rb") as answers:
        while not is_over.wait(PING_SECONDS):
            began = time.monotonic() - sum(map(core_wait_seconds, threads))
            connection.sendall(API_VERSIONS)
            answers.read(int.from_bytes(answers.read(4), "big"))
            longest = max(longest, time.monotonic() - sum(map(core_wait_seconds, threads)) - began)
    return 1000 * longest


@contextmanager
def pauses_of(servers: Kontiki, into: list[float]) -> Iterator[None]:
    is_over = Event()
    with ThreadPoolExecutor(len(servers.brokers)) as pool:
        watches = [pool.submit(longest_pause_ms, broker, is_over) for broker in servers.brokers]
        try:
            yield
        finally:
            is_over.set()
        into += [watch.result() for watch in watches]


def seconds_of(action: Callable[[], Any]) -> float:
    began = time.monotonic()
    action()
    return time.monotonic() - began


def costs_of(servers: Kontiki, queue: str, pause_ms: float) -> Costs:
    """Kills the queue's leader, and starts it again."""
    resident = max(servers.resident_bytes())
    listing = min(seconds_of(lambda: servers.host.kontiki("queue", "list", "-b", servers.addresses)) for _ in range(3))
    servers.host.kontiki("produce", queue, "-b", servers.addresses, stdin="ready\n")
    leader = servers.host.leader_of(servers.brokers, queue)
    other = next(broker for broker in servers.brokers if broker is not leader)
    leader.kill()
    first_job = seconds_of(lambda: wait_until("a job comes", lambda: take(other, queue, "wait=1s"), FILL_SECONDS_MAX))

    def restart() -> None:
        leader.start()
        leader.wait_ready(FILL_SECONDS_MAX)
        servers.host.wait_in_step(servers.brokers, queue, servers.replicas, FILL_SECONDS_MAX)
    return Costs(resident, pause_ms, first_job, seconds_of(restart), 1000 * listing)


def other_jobs(bench: Any, result: Result, servers: Kontiki, kind: str) -> None:
    servers.create_queue("empty", *(["--ordered"] if kind == "behind one key" else []))
    sides = {f"{kind}, {queue}": partial(servers.load_by_http, topic=queue, size=SMALL_BYTES, window=1, rounds=True,
                                         consumers=1, take=1, set=["batch=1"], **short(bench))
             for queue in ("deep", "empty")}
    turns = take_turns(bench, TURNS, sides)
    turns.add_to(result)
    deep, empty = (turns.median(side, done_per_second) for side in sides)
    result.rows.append(Row(f"{kind}: other jobs", deep, "1/s", empty, "an empty queue", at_least=0.8))
    deep, empty = (turns.median(side, lambda run: run["consumed"]["latency_us"]["p99"]) for side in sides)
    result.rows.append(Row(f"{kind}: other jobs, p99", deep, "us", empty, "an empty queue", at_most=1.5))


def rows_of(kind: str, count: int, costs: Costs, ready: Costs) -> list[Row]:
    more = costs.resident_bytes - ready.resident_bytes
    rows = [Row(f"{kind}: memory beyond that of ready jobs", more / MIB, "MiB", at_most=256),
            Row(f"{kind}: that memory for each job beyond a tenth", more / (0.9 * count), "bytes", at_most=8),
            Row(f"{kind}: the longest pause of a shard", costs.pause_ms, "ms", at_most=50),
            Row(f"{kind}: queue list", costs.list_ms, "ms", at_most=50)]
    for what, ours, theirs in (("a new leader's first job", costs.first_job_seconds, ready.first_job_seconds),
                               ("a restart", costs.restart_seconds, ready.restart_seconds)):
        rows.append(Row(f"{kind}: {what}", ours, "s", theirs, "ready jobs", at_most=max(2, 1 + 1 / theirs)))
    return rows


def depth(bench: Any) -> Result:
    """Ten million jobs of 100 bytes that are delayed, back off between finished ones, or wait behind one key."""
    result = Result()
    count = bench.count(DEPTH) // (10 if bench.tiny else 1)
    with kontiki(3, "--shards", "1") as servers:
        pauses: list[float] = []
        with pauses_of(servers, pauses):
            fill_seconds = seconds_of(lambda: make_ready(servers, "deep", count))
        ready = costs_of(servers, "deep", max(pauses))
    result.rows.append(Row("ready: the longest pause of a shard", ready.pause_ms, "ms"))
    for kind, make in KINDS.items():
        with kontiki(3, "--shards", "1") as servers:
            pauses = []
            with pauses_of(servers, pauses):
                make(servers, "deep", count)
                wait_until("the jobs wait", lambda: counts(servers, "deep")["waiting"] >= count - 8 * BATCH,
                           FILL_SECONDS_MAX, every=0.2)
                other_jobs(bench, result, servers, kind)
            result.rows += rows_of(kind, count, costs_of(servers, "deep", max(pauses)), ready)
    with kontiki(3, "--shards", "1") as servers:
        make_ready(servers, "plain", count)
        plain = result.runs["ready, drained"] = work_off(servers, "plain", count)
        due_at = time.time() + 3 * fill_seconds + bench.warmup(10)
        make_delayed(servers, "deep", count, due_at)
        time.sleep(max(0, due_at - time.time()))
        due = result.runs["due at once, drained"] = work_off(servers, "deep", count)
    result.rows.append(Row(f"all due at once, in takes of {BATCH}", done_per_second(due), "1/s", done_per_second(plain),
                           "ready jobs", at_least=0.5))
    return result
