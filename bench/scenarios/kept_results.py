"""The memory of a million kept results, and a look-up among them."""
import json
import random
import statistics
from functools import partial
from typing import Any

from rig import Kontiki, kontiki, wait_until
from scenarios import Result, Row
from scenarios.depth import seconds_of, take
from scenarios.backlogs import FILL_SECONDS_MAX, SMALL_BYTES, fill

from _http import Http  # after rig, which finds it

MANY, FEW = 1_000_000, 1000
REQUESTS = 200
# A look-up reads the batch of its job, so both sides have batches of this size.
BATCH_JOBS = 500
RESULT = "r" * 100


def work_off(servers: Kontiki, queue: str, count: int) -> None:
    """Only the results stay."""
    http = Http(servers.brokers[0])
    servers.create_queue(queue, "--results", "1d")
    fill(servers, queue, count, SMALL_BYTES, ids=True, set=[f"batch.num.messages={BATCH_JOBS}"])
    while count > 0:
        jobs = take(servers.brokers[0], queue, "max=1000&wait=20s")
        entries = [{"receipt": job["receipt"], "result": RESULT} for job in jobs]
        count -= http.post(f"/queues/{queue}/{queue}/accept", {"receipts": entries})["done"]
    wait_until("the results are written", lambda: http.metric("kontiki_results_pending") == 0, FILL_SECONDS_MAX)
    http.post(f"/api/queues/{queue}/purge")


def resident_after_restart(servers: Kontiki, queue: str) -> int:
    """A restart drops the caches that the work has filled. A look-up waits for the whole index."""
    broker = servers.brokers[0]
    broker.stop()
    broker.start()
    broker.wait_ready(FILL_SECONDS_MAX)
    assert Http(broker).get(f"/api/queues/{queue}/job?id=job-7")["result"] == RESULT
    return int(broker.resident_bytes())


def look_ups(servers: Kontiki, sizes: dict[str, int], requests: int) -> Row:
    """The queues take turns on one connection, request by request."""
    connection, chance = Http(servers.brokers[0]).connect(), random.Random(1)

    def show(queue: str) -> None:
        connection.request("GET", f"/api/queues/{queue}/job?id=job-{chance.randrange(sizes[queue])}")
        job = json.loads(connection.getresponse().read())
        assert job.get("result") == RESULT, job
    seconds: dict[str, list[float]] = {queue: [] for queue in sizes}
    for _ in range(requests):
        for queue, times in seconds.items():
            times.append(seconds_of(partial(show, queue)))
    many, few = (1e6 * statistics.median(times) for times in seconds.values())
    return Row("show a result", many, "us", few, "a thousand jobs", at_most=2)


def kept_results(bench: Any) -> Result:
    """A broker's memory for each of a million kept results, and a look-up beside one among a thousand."""
    sizes = {"many": max(bench.count(MANY), FEW), "few": FEW}
    with kontiki(1, "--shards", "1") as servers:
        work_off(servers, "few", FEW)
        before = resident_after_restart(servers, "few")
        work_off(servers, "many", sizes["many"])
        grown = resident_after_restart(servers, "many") - before
        shown = look_ups(servers, sizes, 5 if bench.tiny else REQUESTS)
        indexed = Http(servers.brokers[0]).metric("kontiki_result_index_bytes")
    return Result([Row("the index, for each result", indexed / sum(sizes.values()), "bytes", at_most=32),
                   Row("resident memory, for each result", grown / sizes["many"], "bytes", at_most=32), shown])
