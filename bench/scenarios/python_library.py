"""The Python library beside Celery, Dramatiq and BullMQ for Python, which run on a Redis that does not flush."""
import os
import signal
import subprocess
import tempfile
import time
from functools import partial
from pathlib import Path
from typing import Any

import machine
from peers import python_queues
from rig import ROOT, die_with_parent, wait_until
from scenarios import OURS, Result, Row, Run
from scenarios.job_rates import DEFAULT, JOB_BYTES, TURN_SECONDS, rate
from scenarios.library_sides import OTHER, Sides, library_sides
from turns import Turn

PYTHON_TABLE = "jobs a second in Python"
# With Redis, Celery's pools of threads and of gevent are much slower than these.
SOLO, PREFORK, DRAMATIQ, BULLMQ = "Celery, solo", "Celery, prefork", "Dramatiq", "BullMQ for Python"
POOLS = {OURS: "kontiki", OTHER: "kontiki", SOLO: "solo", PREFORK: "prefork", DRAMATIQ: "dramatiq", BULLMQ: "bullmq"}
WARMUP_SECONDS = 0.3
START_SECONDS_MAX = 120
NO_LATENCY = dict.fromkeys(("min", "mean", "p50", "p90", "p95", "p99", "p99.9", "p99.99", "max", "count"), 0)


def python_turn(sides: Sides, side: str, python: str, slots: int, has_processes: bool) -> Run:
    """The worker adds its own backlog. The turn ends early when that does."""
    server = sides.servers.get(side) or sides.servers[DEFAULT]
    jobs = 500 if sides.bench.tiny else 40_000 if side in sides.brokers else 4000

    def done_after(seconds: float, count_max: float) -> int:
        end = time.monotonic() + seconds
        while time.monotonic() < end and tally.stat().st_size < count_max:
            time.sleep(0.005)
        return tally.stat().st_size
    with tempfile.TemporaryDirectory() as folder, open(f"{folder}/log", "w") as output:
        tally = Path(folder, "tally")
        tally.touch()
        words = POOLS[side], server["server"], sides.new_queue(side), jobs, slots, int(has_processes), tally
        worker = subprocess.Popen([python, "-B", "-P", ROOT / "bench/library_worker.py", *map(str, words)],
                                  env={**os.environ, "PYTHONPATH": f"{server.get('tree', ROOT)}/clients/python"},
                                  stdout=output, stderr=output, preexec_fn=die_with_parent, start_new_session=True)
        try:
            wait_until(f"{side} has done a job", lambda: tally.stat().st_size or worker.poll(), START_SECONDS_MAX)
            first = done_after(WARMUP_SECONDS, jobs / 10)
            with machine.measured(server["watch"]) as run:
                done = done_after(min(TURN_SECONDS, sides.bench.seconds), 0.95 * jobs) - first
            if worker.poll() or not done:
                raise RuntimeError(f"the worker of {side} has failed: {Path(output.name).read_text()[-1000:]}")
        finally:
            if worker.poll() is None:
                os.killpg(worker.pid, signal.SIGKILL)
            worker.wait()
    # The worker's children are not watched, so all other CPU time counts as the worker's.
    run["processes"].insert(0, {"cpu_seconds": run["machine"]["cpu_seconds"] - run["processes"][0]["cpu_seconds"]})
    return run | {"consumed": {"messages": done, "messages_per_second": done / run["seconds"],
                               "bytes_per_second": JOB_BYTES * done / run["seconds"], "latency_us": NO_LATENCY}}


def python_libraries(bench: Any) -> Result:
    """The Python library beside Celery, Dramatiq and BullMQ for Python, with default settings."""
    with library_sides(bench, (DEFAULT,)) as sides:
        result, pythons = sides.result, dict.fromkeys(sides.brokers, "python3")
        if DEFAULT in sides.servers:
            try:
                pythons |= dict.fromkeys((SOLO, PREFORK, DRAMATIQ, BULLMQ), str(python_queues.python()))
                result.peers |= python_queues.versions()
            except python_queues.NotInstalled as error:
                result.leave_out("Celery, Dramatiq and BullMQ for Python", str(error))

        def beside(name: str, slots: int, rivals: tuple[str, ...], at_least: float, processes: bool = False) -> None:
            turns: dict[str, Turn] = {side: partial(python_turn, sides, side, python, slots, processes)
                                      for side, python in pythons.items() if side in (OURS, OTHER, *rivals)}
            load = sides.measure(name, turns, rate)
            result.lines[-1].table = PYTHON_TABLE
            ratios: list[Row] = [row for rival in rivals for row in load.ratio(OURS, rival, at_least=at_least)]
            result.rows += sorted(ratios, key=lambda row: row.share)[:1]  # The target is for the fastest rival.
        beside("one slot", 1, (SOLO, DRAMATIQ, BULLMQ), at_least=2)
        beside("two processes", 2, (PREFORK,), at_least=2, processes=True)
        beside("concurrency 16", 16, (SOLO, DRAMATIQ, BULLMQ), at_least=2)
    return result
