"""The schema registry: reading by id, registering in a large registry, and the check of ids."""
import json
import os
import socket
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from functools import partial
from http.client import HTTPConnection
from typing import Any, Iterable

from rig import Kontiki, kontiki, wait_until
from scenarios import Result, Row
from turns import order_in_round, take_turns

CLIENTS = 16
PIPELINED = 20  # requests on each connection, so that Python is not the limit
OK = b"HTTP/1.1 200 "


def schemas(bench: Any) -> Result:
    """One broker for each size of the registry. The sides of each comparison take turns."""
    result = Result()
    with kontiki(1) as small, kontiki(1) as large:
        for servers in small, large:
            wait_until("schemas are on", lambda: servers.brokers[0].get("/subjects")[0] == 200)
        before = logs_and_threads(small)
        register(small, ["checked-key"])
        added = logs_and_threads(small) - before
        result.rows += [by_id(small, bench), registering(small, large, bench), producing(small, bench, result),
                        Row("logs and threads that the first schema adds", added, "logs and threads", at_most=0)]
    return result


def logs_and_threads(servers: Kontiki) -> float:
    return float(servers.metric("kontiki_groups")) + len(os.listdir(f"/proc/{servers.pids[0]}/task"))


def register(servers: Kontiki, subjects: Iterable[str]) -> list[float]:
    """The milliseconds of each. Each subject gets a schema of its own."""
    fields = [{"name": f"field_{number}", "type": "string"} for number in range(10)]
    times = []
    with closing(HTTPConnection(servers.brokers[0].http, timeout=60)) as connection:
        for subject in subjects:
            schema = json.dumps({"type": "record", "name": "Order", "doc": subject, "fields": fields})
            began = time.monotonic()
            connection.request("POST", f"/subjects/{subject}/versions", json.dumps({"schema": schema}).encode())
            answer = connection.getresponse()
            text = answer.read().decode()
            times.append((time.monotonic() - began) * 1000)
            if answer.status != 200:
                raise RuntimeError(f"a schema was refused: {text}")
    return times


def request_rate(servers: Kontiki, path: str, seconds: float) -> float:
    host, port = servers.brokers[0].http.split(":")
    requests = f"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode() * PIPELINED
    with ExitStack() as stack:
        links = [stack.enter_context(socket.create_connection((host, int(port)), 60)) for _ in range(CLIENTS)]
        began, count = time.monotonic(), 0
        while time.monotonic() < began + seconds:
            for link in links:
                link.sendall(requests)
            for link in links:
                answers = b""
                while answers.count(OK) < PIPELINED:
                    if not (more := link.recv(1 << 16)):
                        raise RuntimeError(f"{path} fails: {answers[-300:]!r}")
                    answers += more
                count += PIPELINED
    return count / (time.monotonic() - began)


def by_id(servers: Kontiki, bench: Any) -> Row:
    rates: dict[str, list[float]] = {"/schemas/ids/1?subject=checked-key": [], "/live": []}
    for number in range(bench.repeats(5)):
        for path in order_in_round(number, list(rates)):
            rates[path].append(request_rate(servers, path, min(bench.seconds, 1)))
    schema, live = (statistics.median(its) for its in rates.values())
    return Row("a schema by id", schema, "requests/s", live, "/live", at_least=0.5)


def registering(small: Kontiki, large: Kontiki, bench: Any) -> Row:
    sides = [(large, bench.count(20_000)), (small, bench.count(200))]
    with ThreadPoolExecutor(CLIENTS) as pool:
        for servers, count in sides:
            names = [f"topic-{number}-value" for number in range(count)]
            list(pool.map(partial(register, servers), [names[first::CLIENTS] for first in range(CLIENTS)]))
    times: list[list[float]] = [[], []]
    for turn in range(bench.repeats(6)):
        for side in order_in_round(turn, [0, 1]):
            times[side] += register(sides[side][0], [f"new-{turn}-{number}" for number in range(10)])
    return Row(f"registering with {sides[0][1]:,} subjects", statistics.median(times[0]), "ms",
               statistics.median(times[1]), f"with {sides[1][1]}", at_most=1.5)


def producing(servers: Kontiki, bench: Any, result: Result) -> Row:
    """The id stands in the key, since a value begins with the load generator's stamp."""
    servers.create_topic("plain")
    servers.create_topic("checked", confluent_key_schema_validation="true")
    load = partial(servers.load, no_create=True, size=100, keys=1, schema_keys=True, window=100_000, linger_ms=5,
                   warmup=bench.warmup(0.5), seconds=min(bench.seconds, 2))
    turns = take_turns(bench, 5, {topic: partial(load, topic=topic) for topic in ("checked", "plain")})
    turns.add_to(result)
    checked, plain = (turns.median(side, lambda run: run["produced"]["bytes_per_second"] / 1e6) for side in turns.runs)
    return Row("producing with the check of ids", checked, "MB/s", plain, "without", at_least=0.9)
