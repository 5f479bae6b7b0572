"""Whether the cost of one queue depends on the number of queues."""
import json
import resource
import subprocess
import tempfile
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from http.client import HTTPConnection
from typing import Any

from rig import Kontiki, kontiki
from scenarios import Result, Row

CLIENTS = 8
TICK_SECONDS = 0.01  # of a broker's CPU time


def many_queues(bench: Any) -> Result:
    """Creating, listing, saving, restoring and deleting 1,000 and 10,000 queues: is the work linear?"""
    few, many = (2, 10) if bench.tiny else (1000, 10_000)
    small, large = costs(few), costs(many)
    rows = []
    for step, seconds in large.items():
        rows += [Row(f"{step} {many:,} queues: CPU of broker and command for each", seconds / many * 1000, "ms"),
                 Row(f"the same, against {few:,} queues", seconds / many / (small[step] / few), "times", at_most=2)]
    return Result(rows=rows)


def costs(count: int) -> dict[str, float]:
    """CPU seconds, by step. Each queue has one job."""
    found = {}
    with tempfile.TemporaryDirectory() as folder:
        with kontiki(1) as old:
            found["creating"] = cpu_of(old, lambda: ask_each(old, count, "POST", "/api/queues", '{"name": "NAME"}'))
            ask_each(old, count, "POST", "/topics/NAME", '{"records": [{"value": "job"}]}',
                     "application/vnd.kafka.text.v2+json")
            found["listing"] = cpu_of(old, lambda: check_list(old, count))
            found["saving"] = cpu_of(old, lambda: run(old, "backup", folder))
        with kontiki(1) as new:
            found["restoring"] = cpu_of(new, lambda: run(new, "restore", folder))
            check_list(new, count)
            ask_each(new, count, "POST", "/api/queues/NAME/purge")
            found["deleting"] = cpu_of(new, lambda: ask_each(new, count, "DELETE", "/api/queues/NAME"))
            check_list(new, 0)
    return found


def cpu_of(servers: Kontiki, step: Callable[[], object]) -> float:
    def used() -> float:
        commands = resource.getrusage(resource.RUSAGE_CHILDREN)
        return float(sum(servers.cpu_seconds())) + commands.ru_utime + commands.ru_stime
    before = used()
    step()
    return max(used() - before, TICK_SECONDS)


def run(servers: Kontiki, *words: str) -> str:
    command = [servers.brokers[0].command()[0], *words, "-b", servers.addresses]
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, timeout=3600).stdout


def check_list(servers: Kontiki, count: int) -> None:
    ready = [queue["ready"] for queue in json.loads(run(servers, "queue", "list", "--json"))]
    if ready != [1] * count:
        raise RuntimeError(f"{count} queues should have one job each, but {ready.count(1)} of {len(ready)} do")


def ask_each(servers: Kontiki, count: int, method: str, path: str, body: str = "",
             content_type: str = "application/json") -> None:
    """One request for each queue, whose name replaces NAME."""
    def ask_from(first: int) -> None:
        with closing(HTTPConnection(servers.brokers[0].http, timeout=60)) as connection:
            for name in (f"q{number}" for number in range(first, count, CLIENTS)):
                connection.request(method, path.replace("NAME", name), body.replace("NAME", name),
                                   {"Content-Type": content_type})
                answer = connection.getresponse()
                text = answer.read().decode()
                if answer.status != 200:
                    raise RuntimeError(f"{method} {path} was refused for {name}: {text}")
    with ThreadPoolExecutor(CLIENTS) as pool:
        list(pool.map(ask_from, range(CLIENTS)))
