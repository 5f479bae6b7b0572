"""Batches and flows: their rate beside BullMQ's, the start of a follower, and the largest batches."""
import subprocess
import tempfile
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any, Iterator

from peers import bullmq
from rig import ROOT, Kontiki, kontiki, series, wait_until
from scenarios import MIB, OURS, Result, Row, Run
from scenarios.depth import seconds_of, take
from scenarios.job_libraries import FLAGS
from scenarios.job_rates import DEFAULT, JOB_BYTES, ROUNDS, Load, Workers, machine_us, p50_ms, p99_ms, rate, run_node
from scenarios.backlogs import FILL_SECONDS_MAX
from turns import Turn, take_turns

from _http import Http  # after rig, which finds it

CONCURRENCY = 64
MEMBERS = 100
WARMUP_SECONDS = 1
TURN_SECONDS = 1.5
ADD, FOLLOWER = "from an add", "from the last member"
LARGEST_BATCH = 1_000_000
OPEN_BATCHES = 100_000
JOBS_OF_A_REQUEST = 1000
# A broker in a container of 512 MiB has this state.memory.bytes.
BUDGET_MIB = 128


def flows(bench: Any) -> Result:
    """Batches with a follower beside BullMQ's flows, and the time until a follower starts."""
    result = Result()
    subprocess.run([str(ROOT / "tools/libraries.sh"), "compile"], check=True)
    with kontiki(1) as ours:
        rates(bench, result, ours)
        starts(bench, result, ours)
    return result


def batch_limits(bench: Any) -> Result:
    """One batch of a million members, and 100,000 open batches: the memory, and the time until a new leader serves."""
    members, batches = bench.count(LARGEST_BATCH), bench.count(OPEN_BATCHES)
    return Result([*costs(f"one batch of {members:,} members", 1, members),
                   *costs(f"{batches:,} open batches", batches, 1)])


def measure(bench: Any, result: Result, name: str, sides: dict[str, Turn]) -> Load:
    turns = take_turns(bench, ROUNDS, {f"{name}, {side}": turn for side, turn in sides.items()})
    turns.add_to(result)
    return Load(name, turns)


def endless_turn(bench: Any, **options: Any) -> Run:
    return run_node(workers=CONCURRENCY, backlog=1e9, warmup=bench.warmup(WARMUP_SECONDS),
                    seconds=min(TURN_SECONDS, bench.seconds), **options)


def rates(bench: Any, result: Result, ours: Kontiki) -> None:
    """A rate counts members and followers."""
    places = {OURS: ("kontiki", ours.brokers[0].http, ours.pids)}
    with ExitStack() as running:
        if why := bullmq.why_missing(not bench.tiny):
            result.leave_out("BullMQ", why)
        else:
            result.peers |= bullmq.versions()
            folder = Path(running.enter_context(tempfile.TemporaryDirectory()))
            redis = running.enter_context(bullmq.SingleRedis(folder / "redis", False))
            places[DEFAULT] = ("redis", redis.servers, redis.pids)
        for queue in ("backlog", "live"):
            ours.create_queue(queue, "--batches")
        backlog: dict[str, Turn] = {}
        live: dict[str, Turn] = {}
        for side, (store, server, pids) in places.items():
            workers = Workers("work", server, pids, "backlog", CONCURRENCY, 1, 4000 if bench.tiny else 20_000,
                              more={"store": store, "members": MEMBERS})
            backlog[side] = partial(workers.turn, bench)
            live[side] = partial(endless_turn, bench, kind="flows", store=store, server=server, watch=pids,
                                 queue="live", members=MEMBERS)
        for name, sides in ((f"a backlog of batches of {MEMBERS}", backlog), ("the same with their adds", live)):
            load = measure(bench, result, name, sides)
            result.rows += load.ratio(OURS, DEFAULT, at_least=2)
            result.lines.append(load.line(OURS, (DEFAULT,)))
            for side in sides:
                result.rows += load.rows_of(side, (rate, machine_us))


def starts(bench: Any, result: Result, ours: Kontiki) -> None:
    """The broker has one job or flow at a time. A follower's time counts from the end of its member's handler."""
    for name, queue, flags in (("until a start", "bare", ()), ("the same with results", "kept", FLAGS["results"])):
        ours.create_queue(queue, "--batches", *flags)
        load = measure(bench, result, name, {
            side: partial(endless_turn, bench, kind=kind, store="kontiki", server=ours.brokers[0].http,
                          watch=ours.pids, queue=queue, results=bool(flags))
            for side, kind in ((FOLLOWER, "follower's start"), (ADD, "start"))})
        result.rows += load.ratio(FOLLOWER, ADD, p50_ms, at_most=2)
        result.lines.append(load.line(FOLLOWER, (), p50_ms, "from a batch's last member to its follower's start"
                                      + (", with results" if flags else "")))
        for side in (FOLLOWER, ADD):
            result.rows += load.rows_of(side, (p50_ms, p99_ms))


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
