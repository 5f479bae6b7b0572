"""One job by its id, and a page of each list, among ten million jobs and among a thousand."""
import json
import random
import statistics
import time
from functools import partial
from typing import Any, Callable

from rig import Kontiki, kontiki, wait_until
from scenarios import Result, Row
from scenarios.depth import counts, seconds_of, take
from scenarios.jobs import FILL_SECONDS_MAX, SMALL_BYTES, fill

from _http import Http  # after rig, which finds it

MANY, FEW = 10_000_000, 1000
PAGE = 50
TOUCHED = 3 * PAGE  # jobs that are accepted, rejected and held
REQUESTS = 200
BATCH_JOBS = 500  # a look-up reads the batch of its job, so both sides have batches of this size


class Looks:
    """Asks about the queues of one kind, over one connection."""

    def __init__(self, servers: Kontiki, sizes: dict[str, int]) -> None:
        self.sizes = sizes
        self.connection = Http(servers.brokers[0]).connect()
        self.random = random.Random(1)

    def get(self, path: str) -> Any:
        self.connection.request("GET", path)
        answer = self.connection.getresponse()
        body = json.loads(answer.read())
        assert answer.status == 200, body
        return body

    def some_job(self, queue: str) -> int:
        return self.random.randrange(TOUCHED, self.sizes[queue] - PAGE)

    def show(self, queue: str, state: str) -> None:
        assert self.get(f"/api/queues/{queue}/job?id=job-{self.some_job(queue)}")["state"] == state

    def page(self, queue: str, state: str) -> None:
        cursor = f"&cursor=0_{self.some_job(queue)}" if state in ("ready", "waiting") else ""
        assert len(self.get(f"/api/queues/{queue}/jobs?state={state}&limit={PAGE}{cursor}")["jobs"]) == PAGE

    def row(self, what: str, look: Callable[[str], None], requests: int) -> Row:
        """The queues take turns, request by request."""
        seconds: dict[str, list[float]] = {queue: [] for queue in self.sizes}
        for _ in range(requests):
            for queue, times in seconds.items():
                times.append(seconds_of(partial(look, queue)))
        many, few = (1e6 * statistics.median(times) for times in seconds.values())
        return Row(what, many, "us", few, "a thousand jobs", at_most=2)


def make_queues(servers: Kontiki, state: str, count: int) -> dict[str, int]:
    sizes = {f"many-{state}": count, f"few-{state}": FEW}
    delay = {"due_at_ms": int((time.time() + 86_400) * 1000), "due_within_ms": 3_600_000} if state == "waiting" else {}
    for queue, size in sizes.items():
        servers.create_queue(queue, "--keep", "1h")
        fill(servers, queue, size, SMALL_BYTES, ids=True, set=[f"batch.num.messages={BATCH_JOBS}"], **delay)
        wait_until(f"the jobs are {state}", lambda: counts(servers, queue)[state] >= size, FILL_SECONDS_MAX, every=0.2)
    return sizes


def touch(servers: Kontiki, queue: str) -> None:
    http = Http(servers.brokers[0])
    receipts: list[str] = []
    while len(receipts) < TOUCHED:
        jobs = take(servers.brokers[0], queue, f"max={TOUCHED - len(receipts)}&wait=1s&lock=1h")
        receipts += [job["receipt"] for job in jobs]
    http.post(f"/queues/{queue}/{queue}/accept", {"receipts": receipts[:PAGE]})
    http.post(f"/queues/{queue}/{queue}/reject", {"receipts": receipts[PAGE:2 * PAGE]})
    wait_until("the letters are written", lambda: len(http.messages(f"dlq.{queue}")) == PAGE)


def jobs_by_id(bench: Any) -> Result:
    """`job show`, and a page of 50 jobs at any depth, by HTTP: among ten million jobs beside among a thousand."""
    result = Result()
    count, requests = max(bench.count(MANY), FEW), 5 if bench.tiny else REQUESTS
    for state in ("ready", "waiting"):
        with kontiki(3, "--shards", "1") as servers:
            sizes = make_queues(servers, state, count)
            if state == "ready":
                for queue in sizes:
                    touch(servers, queue)
            looks = Looks(servers, sizes)
            result.rows.append(looks.row(f"show a {state} job", partial(looks.show, state=state), requests))
            for listed in ("ready", "locked", "dead", "finished") if state == "ready" else (state,):
                result.rows.append(looks.row(f"a page of {listed} jobs", partial(looks.page, state=listed), requests))
            many = next(iter(sizes))
            servers.host.leader_of(servers.brokers, many).kill()
            words = ("queue", "job", "show", many, "job-7", "-b", servers.addresses)
            seconds = seconds_of(partial(servers.host.kontiki, *words))
            result.rows.append(Row(f"{state} jobs: the first show after the leader's death", seconds, "s", at_most=1))
    return result
