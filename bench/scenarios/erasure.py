"""The writes that the erasure of finished jobs causes beside a backlog."""
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from rig import Brokers, wait_until
from scenarios import Result, Row

from _http import Http
from _stepped_clock import DAY, SteppedClock

BACKLOG_JOBS = 1_000_000
JOB_BYTES = 1000
JOBS_PER_ADD = 1000
FINISHED_PER_STEP = 20
STEP_SECONDS = 300
DAYS = 2
TINY_STEPS = 3
FINISH_SECONDS_MAX = 60
REST_BYTES = 100_000  # A broker that writes less in a second copies no file.
# It is coprime with the count of jobs, so the jobs that finish lie all over the backlog.
STRIDE = 7919
BACKLOGS = ("delayed", "fair")


def written_bytes(pid: int) -> int:
    """Returns what the process has written to block devices. A folder in memory counts nothing."""
    return int(Path(f"/proc/{pid}/io").read_text().split("write_bytes:")[1].split()[0])


def job_at(kind: str, number: int, count: int, steps: int) -> dict[str, str]:
    rank = number * STRIDE % count
    job = {"value": f"{number:010}".ljust(JOB_BYTES, "x")}
    finishes = rank < DAYS * steps * FINISHED_PER_STEP
    if kind == "delayed":
        return job | {"delay": f"{(rank // FINISHED_PER_STEP + 1) * (DAY // steps)}s" if finishes else "30d"}
    # The keys take turns, so each job of a small key finishes long before its neighbours.
    return job | {"key": f"small-{rank}" if finishes else "large"}


def wait_for_rest(clock: SteppedClock, pid: int) -> None:
    def rests() -> bool:
        before = written_bytes(pid)
        clock.step(0)
        return written_bytes(pid) - before < REST_BYTES
    wait_until("the broker rests", rests, 600)


def finish_jobs(http: Http, count: int) -> None:
    """A take may give fewer jobs than are ready."""
    left, deadline = count, time.monotonic() + FINISH_SECONDS_MAX
    while left > 0:
        if time.monotonic() > deadline:
            raise RuntimeError(f"only {count - left} of the {count} jobs of a step have finished")
        if jobs := http.post(f"/queues/jobs/jobs/take?max={left}&wait=2s")["messages"]:
            left -= http.post("/queues/jobs/jobs/accept", {"receipts": [job["receipt"] for job in jobs]})["done"]


def stepped_days(host: Brokers, kind: str, count: int, steps: int) -> Iterator[int]:
    """Yields the bytes that the broker writes in each day beside its backlog."""
    clock = SteppedClock(host.folder)
    broker, = host.make_brokers(1, options=("--shards", "1"))
    clock.govern(broker)
    broker.start()
    broker.wait_ready()
    host.kontiki("queue", "create", "jobs", *(["--fair"] if kind == "fair" else []), "-b", broker.kafka)
    http = Http(broker)
    clock.step(400, 400)
    for first in range(0, count, JOBS_PER_ADD):
        numbers = range(first, min(first + JOBS_PER_ADD, count))
        http.post("/queues/jobs/add", {"jobs": [job_at(kind, number, count, steps) for number in numbers]})
    pid = broker.process.pid
    if not written_bytes(pid):
        raise RuntimeError("the kernel counts no writes in this folder; give --folder one on a disk")
    # The backlog's first way from the write-ahead log into segments is part of adding it.
    for _ in range(3):
        clock.step(STEP_SECONDS)
        wait_for_rest(clock, pid)
    for _ in range(DAYS):
        before = written_bytes(pid)
        for _ in range(steps):
            clock.step(DAY // steps)
            wait_for_rest(clock, pid)
            finish_jobs(http, FINISHED_PER_STEP)
        wait_for_rest(clock, pid)
        yield written_bytes(pid) - before


def erasure(bench: Any) -> Result:
    """The bytes that a broker writes in two stepped days, beside 1 GB of delayed or fair jobs of which a few finish."""
    result = Result()
    count, steps = bench.count(BACKLOG_JOBS), TINY_STEPS if bench.tiny else DAY // STEP_SECONDS
    finished = steps * FINISHED_PER_STEP
    for kind in BACKLOGS:
        host = Brokers()
        try:
            for day, written in enumerate(stepped_days(host, kind, count, steps), 1):
                result.rows.append(Row(
                    f"written on day {day} beside {count:,} {kind} jobs of 1 KB, of which {finished:,} finish",
                    written / 1e6, "MB", (2 * count + 5 * finished) * JOB_BYTES / 1e6,
                    "twice the backlog and five times the finished jobs", at_most=1))
        finally:
            host.remove()
    return result
