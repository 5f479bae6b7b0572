"""Batches and flows: their rate beside BullMQ's, the start of a follower, and the largest batches."""
from typing import Any, Iterator

from rig import kontiki, series, wait_until
from scenarios import MIB, OURS, Result, Row
from scenarios.backlogs import FILL_SECONDS_MAX
from scenarios.depth import seconds_of, take
from scenarios.job_rates import DEFAULT, JOB_BYTES, p50_ms, rate
from scenarios.library_sides import library_sides

from _http import Http  # after rig, which finds it

CONCURRENCY = 64
MEMBERS = 100
ADD = "from an add"
LARGEST_BATCH = 1_000_000
OPEN_BATCHES = 100_000
JOBS_OF_A_REQUEST = 1000
# A broker in a container of 512 MiB has this state.memory.bytes.
BUDGET_MIB = 128


def flows(bench: Any) -> Result:
    """Batches with a follower beside BullMQ's flows, and the time until a follower starts."""
    with library_sides(bench, (DEFAULT,)) as sides:
        # A rate counts members and followers.
        sides.backlogs(f"a backlog of batches of {MEMBERS}", CONCURRENCY, (DEFAULT,), ("batches",), at_least=2,
                       members=MEMBERS)
        turns = sides.endless((DEFAULT,), ("batches",), kind="flows", workers=CONCURRENCY, members=MEMBERS)
        sides.measure("the same with their adds", turns, rate, at_least=2)
        # The broker has one job or flow at a time. A follower's time counts from the end of its member's handler.
        for name, rules in ("", ("batches",)), (", with results", ("batches", "results")):
            turns = sides.endless((), rules, kind="follower's start", workers=CONCURRENCY)
            turns[ADD] = sides.endless((), rules, kind="start", workers=CONCURRENCY)[OURS]
            sides.measure(f"from a batch's last member to its follower's start{name}", turns, p50_ms, at_most=2)
    return sides.result


def batch_limits(bench: Any) -> Result:
    """One batch of a million members, and 100,000 open batches: the memory, and the time until a new leader serves."""
    members, batches = bench.count(LARGEST_BATCH), bench.count(OPEN_BATCHES)
    return Result([*costs(f"one batch of {members:,} members", 1, members),
                   *costs(f"{batches:,} open batches", batches, 1)])


def requests_of(batches: int, members: int) -> Iterator[list[dict[str, str]]]:
    """Each batch has a follower. The jobs have no tokens, which would count in the same budget for two minutes."""
    jobs: list[dict[str, str]] = []
    for number in range(batches):
        for field in ["batch"] * members + ["after"]:
            jobs.append({"value": "x" * JOB_BYTES, field: name_of(number)})
            if len(jobs) == JOBS_OF_A_REQUEST:
                yield jobs
                jobs = []
    if jobs:
        yield jobs


def name_of(number: int) -> str:
    """It is as long as the name that a flow gives to its step."""
    return f"{number:032x}/1"


def costs(name: str, batches: int, members: int) -> list[Row]:
    """Fills a queue of three brokers, and kills its leader."""
    with kontiki(3, "--shards", "1", "--state.memory.bytes", f"{BUDGET_MIB}MiB") as servers:
        servers.create_queue("large", "--batches")
        leader = servers.host.leader_of(servers.brokers, "large")
        other = next(broker for broker in servers.brokers if broker is not leader)
        for jobs in requests_of(batches, members):
            Http(leader).post("/queues/large/add", {"jobs": jobs})
        servers.host.wait_in_step(servers.brokers, "large", servers.replicas, FILL_SECONDS_MAX)
        state = max(sum(series([broker], "kontiki_state_bytes").values()) for broker in servers.brokers)
        resident = max(servers.resident_bytes())

        def serves() -> bool:
            status, batch = Http(other).ask("GET", f"/api/queues/large/batch?name={name_of(batches - 1)}")
            return status == 200 and batch["unfinished"] == members and bool(take(other, "large", "wait=1s"))
        seconds = seconds_of(leader.kill)
        seconds += seconds_of(lambda: wait_until("a new leader serves", serves, FILL_SECONDS_MAX))
        followers = Http(other).get("/api/queues/large")["followers"]
        if followers != batches:
            raise RuntimeError(f"{followers} followers wait at the new leader, and not {batches}")
    return [Row(f"{name}: a broker's state", state / MIB, "MiB", BUDGET_MIB, "state.memory.bytes", at_most=1),
            Row(f"{name}: its resident memory", resident / MIB, "MiB"),
            Row(f"{name}: until a new leader gives counts and a job", seconds, "s", at_most=3)]
