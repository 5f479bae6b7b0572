"""The memory of a broker while a million jobs fail with traces, and wait for their next try."""
from typing import Any

from rig import kontiki
from scenarios import MIB, Result, Row
from scenarios.depth import counts
from scenarios.backlogs import SMALL_BYTES, fill

from _http import Http  # after rig, which finds it

JOBS = 1_000_000
QUEUES = 50
# A broker in a container of this size gives a quarter to state.memory.bytes.
CONTAINER_MIB = 512
TRACE = "Traceback (most recent call last):\n" + '  File "/app/orm/base.py", line 100, in connect\n    open()\n' * 60


def fail_some(http: Http, queue: str) -> int:
    jobs = http.post(f"/queues/{queue}/{queue}/take?max=200&wait=20s&lock=10m&worker=bench-1")["messages"]
    if not jobs:
        raise RuntimeError(f"the queue {queue} hands out no further job")
    http.post(f"/queues/{queue}/{queue}/release", {"receipts": [
        {"receipt": job["receipt"], "reason": f"OperationalError: no connection for order {job['offset']}\n{TRACE}"}
        for job in jobs]})
    return len(jobs)


def retrying(bench: Any) -> Result:
    """A million jobs fail with a trace each: the broker's memory for jobs beside its budget, and all its memory."""
    queues = [f"failing-{number}" for number in range(2 if bench.tiny else QUEUES)]
    each = bench.count(JOBS) // len(queues)
    remembered = resident = 0.0
    with kontiki(1, "--state.memory.bytes", f"{CONTAINER_MIB // 4}MiB") as servers:
        http = Http(servers.brokers[0])
        for queue in queues:
            servers.create_queue(queue, "--backoff", "6h")
            fill(servers, queue, each, SMALL_BYTES)
            failed = 0
            while failed < each:
                failed += fail_some(http, queue)
                resident = max(resident, *servers.resident_bytes())
            remembered = max(remembered, servers.metric("kontiki_job_memory_bytes"))
        waiting = sum(counts(servers, queue)["waiting"] for queue in queues)
        budget = servers.metric("kontiki_job_memory_budget_bytes")
    return Result([Row(f"{waiting:,} retrying jobs: their tries, errors and traces", remembered / MIB, "MiB",
                       budget / MIB, "the budget", at_most=1),
                   Row("  the broker's resident memory", resident / MIB, "MiB", CONTAINER_MIB,
                       "a container with that budget", at_most=1)])
