"""Ten million jobs in a queue with priorities."""
import time
from typing import Any

from rig import Kontiki, kontiki, wait_until
from scenarios import MIB, Result, Row
from scenarios.depth import DEPTH, counts, take
from scenarios.backlogs import FILL_SECONDS_MAX, SMALL_BYTES, fill

from _http import Http  # after rig, which finds it

LEVELS = ["highest", "high", "normal", "low", "lowest"]
QUEUE = "deep"
TAKES_MAX = 1000


def resident_mib(servers: Kontiki, levels: list[str], jobs: int) -> float:
    """Fills the queue. The result is that of the broker that has most."""
    servers.create_queue(QUEUE, "--priorities", "--lock", "1h")
    fill(servers, QUEUE, jobs, SMALL_BYTES, priority=levels)
    # The leader knows that a job waits only when it has read it.
    add(servers.brokers[0], value="last", delay="1d")
    wait_until("the leader has read the jobs", lambda: counts(servers, QUEUE)["waiting"] == 1, FILL_SECONDS_MAX)
    return float(max(servers.resident_bytes()) / MIB)


def add(broker: Any, **job: str) -> None:
    Http(broker).post(f"/queues/{QUEUE}/add", {"jobs": [job]})


def urgent_rows(broker: Any, what: str) -> list[Row]:
    began = time.monotonic()
    for earlier in range(TAKES_MAX):
        job, = wait_until("a job comes", lambda: take(broker, QUEUE, "wait=1s"), FILL_SECONDS_MAX)
        if job["priority"] == "high":
            return [Row(f"{what}: jobs that overtake it", earlier, "jobs", at_most=0),
                    Row(f"{what}: until a worker has it", 1000 * (time.monotonic() - began), "ms")]
    raise AssertionError(f"{what}: {TAKES_MAX} jobs have overtaken it")


def priorities(bench: Any) -> Result:
    """Memory for ten million jobs in five levels beside one; an urgent job behind them, also at a new leader."""
    result, jobs = Result(), bench.count(DEPTH)
    with kontiki(3) as servers:
        five = resident_mib(servers, LEVELS, jobs)
    with kontiki(3) as servers:
        one = resident_mib(servers, ["normal"], jobs)
        result.rows.append(Row(f"memory for {jobs:,} jobs in five levels", five, "MiB", one, "one level", at_most=1.5))
        leader = servers.host.leader_of(servers.brokers, QUEUE)
        other = next(broker for broker in servers.brokers if broker is not leader)
        add(other, value="urgent", priority="high")
        result.rows += urgent_rows(other, f"an urgent job behind {jobs:,}")
        add(other, value="urgent", priority="high")
        leader.kill()
        result.rows += urgent_rows(other, "the same after the leader's death")
        leader.start()
        leader.wait_ready(FILL_SECONDS_MAX)
    return result
