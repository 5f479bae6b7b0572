"""The limits and the fairness of a queue."""
import statistics
import time
from functools import partial
from typing import Any

from rig import Kontiki, kontiki, wait_until
from scenarios import Result, Row, Run
from scenarios.depth import counts, work_off
from scenarios.jobs import FILL_SECONDS_MAX, KEYS, SMALL_BYTES, done_per_second, fill, in_turns, short
from scenarios.queues import BATCH, WORK_MS, WORKERS
from scenarios.reading import KIB
from turns import order_in_round

from _http import Http  # after rig, which finds it

RATES = (10, 1_000, 20_000)
RATE_SECONDS = 5
BACKLOG = 1_000_000
QUIET_JOBS = 300
TURNS = 3
FAR_LIMITS = ("--rate", "10000000/s", "--concurrency", "1000000",
              "--key-rate", "1000000/s", "--key-concurrency", "100000")
RULES = {"no rules": (), "limits that are not reached": FAR_LIMITS, f"--fair with {KEYS:,} keys": ("--fair",)}


def share_of_bound(per_second: list[int], rate: int) -> float:
    """The most that any whole seconds in a row have of rate x (seconds + 0.1)."""
    return max(sum(per_second[first:end]) / (rate * (end - first + 0.1))
               for first in range(len(per_second)) for end in range(first + 1, len(per_second) + 1))


def backlogs_at_rates(bench: Any, result: Result, servers: Kontiki) -> None:
    """Each bucket is full at the start, which is the worst case for the bound. The rate leaves out the first second."""
    seconds = max(2, int(min(RATE_SECONDS, bench.seconds)))
    for rate in map(bench.count, RATES):
        queue = f"rate-{len(result.runs)}"
        servers.create_queue(queue, "--rate", f"{rate}/s")
        fill(servers, queue, rate * (seconds + 3), SMALL_BYTES)
        run = result.runs[queue] = servers.load_by_http(topic=queue, producers=0, consumers=4, take=BATCH, warmup=0,
                                                        seconds=seconds)
        per_second = [second["messages"] for second in run["consumed"]["per_second"]][:seconds]
        result.rows += [Row(f"a backlog at --rate {rate}/s", sum(per_second[1:]) / (seconds - 1), "1/s", rate,
                            "the rate", at_least=0.95),
                        Row(f"--rate {rate}/s: the fullest span", 100 * share_of_bound(per_second, rate), "%", 100,
                            "N x (T + 0.1)", at_most=1)]


def rules_beside_none(bench: Any, result: Result, servers: Kontiki) -> None:
    workers, jobs = bench.count(WORKERS), bench.count(BACKLOG // 5)

    def at_work(flags: tuple[str, ...], queue: str) -> Run:
        servers.create_queue(queue, *flags)
        return dict(servers.load(topic=queue, no_create=True, size=KIB, keys=KEYS, rate=1.05 * workers * 1000 / WORK_MS,
                                 window=100_000, linger_ms=5, consumers=workers, take=5, work_ms=WORK_MS,
                                 **short(bench)))
    rates = in_turns(bench, result, {name: partial(at_work, flags) for name, flags in RULES.items()}, done_per_second)
    drained = {}
    for number, (name, flags) in enumerate(RULES.items()):
        servers.create_queue(f"full-{number}", *flags)
        fill(servers, f"full-{number}", jobs, SMALL_BYTES, keys=KEYS)
        counts(servers, f"full-{number}")  # the leader has then read the jobs
        result.runs[f"{name}, drained"] = run = work_off(servers, f"full-{number}", jobs)
        drained[name] = done_per_second(run)
    for name in list(RULES)[1:]:
        result.rows += [Row(f"{name}, {WORK_MS} ms of work", rates[name], "1/s", rates["no rules"], "no rules",
                            at_least=0.9),
                        Row(f"{name}, a backlog and no work", drained[name], "1/s", drained["no rules"], "no rules")]


def quiet_p99_us(http: Http, queue: str, jobs: int) -> float:
    """From the send until the worker has the job. The worker takes two jobs at a time, since two keys take turns."""
    times = []
    for _ in range(jobs):
        taken: list[dict[str, Any]] = []
        began = time.monotonic()
        http.produce(queue, ["job"], key="quiet")
        while all(job["key"] != "quiet" for job in taken):
            taken += http.post(f"/queues/{queue}/{queue}/take?max=2&wait=1s")["messages"]
        times.append(1e6 * (time.monotonic() - began))
        http.post(f"/queues/{queue}/{queue}/accept", {"receipts": [job["receipt"] for job in taken]})
    return sorted(times)[int(0.99 * (jobs - 1))]


def quiet_key(bench: Any, result: Result, servers: Kontiki) -> None:
    jobs = bench.count(BACKLOG)
    for queue in ("deep", "empty"):
        servers.create_queue(queue, "--fair")
    fill(servers, "deep", jobs, SMALL_BYTES, keys=1)
    wait_until("the jobs are ready", lambda: counts(servers, "deep")["ready"] == jobs, FILL_SECONDS_MAX)
    bench.settle(2)
    p99s: dict[str, list[float]] = {"deep": [], "empty": []}
    for turn in range(bench.repeats(TURNS)):
        for queue in order_in_round(turn, list(p99s)):
            http = Http(servers.host.leader_of(servers.brokers, queue))
            p99s[queue].append(quiet_p99_us(http, queue, bench.count(QUIET_JOBS)))
    result.rows.append(Row(f"a quiet key's job behind {jobs:,} of another, p99", statistics.median(p99s["deep"]), "us",
                           statistics.median(p99s["empty"]), "an empty queue", at_most=2))


def limits(bench: Any) -> Result:
    """Backlogs at three rates; unreached limits and --fair beside no rules; a quiet key behind a busy one."""
    result = Result()
    for measure in (backlogs_at_rates, rules_beside_none, quiet_key):
        with kontiki(3) as servers:
            measure(bench, result, servers)
    return result
