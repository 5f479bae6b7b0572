#!/usr/bin/env python3
"""Writes the data folder and the backup of a broker with results, progress, priorities and a compacted topic.

    KONTIKI=build/released/3eab2f77/kontiki /usr/bin/python3 -B tests/released/write_results.py 3eab2f77

makes tests/released/results/3eab2f77.tar.xz in about ten minutes. tests/process/releases/released_results.py opens it.
"""
import json
import sys
import tarfile

from write import HERE
from compacted_topic import begin_table, finish_table
from write_jobs import settle, take
from write_limits import FILLER, has_snapshots, run
from write_queues import YEAR_2100_MS, records
from _cluster import HANG_SECONDS, Brokers, wait_until
from _http import Http

QUEUES = ("saved", "replayed")  # only the first has a snapshot
RULES = "--priorities --results 3650d --keep forever --backoff 0 --tries 2"
# The ids of accepted jobs, and the further fields of their verdicts.
ACCEPTED = {"valued": {"result": '{"url": "/größe.csv"}'}, "faulty": {"result_error": "not JSON"}, "silent": {}}
# The ready jobs, in the order of their adds. They exceed the leader's budget, so most are parked.
BACKLOG = (("lowest", 9000), ("normal", 9000), ("high", 9000), ("low", 9000), ("highest", 9000))


def add(broker, queue, name, priority):
    Http(broker).post(f"/queues/{queue}/add", {"jobs": [{"value": name, "id": name, "priority": priority}]})


def report(broker, verdict, job, **fields):
    entry = {"receipt": job["receipt"], **fields}
    assert Http(broker).post(f"/queues/{job['topic']}/{job['topic']}/{verdict}", {"receipts": [entry]})["done"] == 1


def show(broker, queue, name):
    return Http(broker).get(f"/api/queues/{queue}/job?id={name}")


def fill_queue(brokers, broker, queue):
    run(brokers, broker, f"queue create {queue} {RULES}")
    run(brokers, broker, f"topic alter dlq.{queue} --set retention.ms=-1")
    for name, fields in ACCEPTED.items():
        add(broker, queue, name, "high")
        report(broker, "accept", *take(broker, queue), **fields)
    add(broker, queue, "rejected", "low")
    settle(broker, "reject", *take(broker, queue), "reason=broken")
    add(broker, queue, "exhausted", "highest")
    for _ in range(2):
        settle(broker, "release", *take(broker, queue), "reason=busy")
    wait_until("the letters and results are written", lambda: [
        len(records(brokers, broker, f"{kind}.{queue}")) for kind in ("dlq", "results")] == [2, len(ACCEPTED)])
    run(brokers, broker, f"produce {queue} --priority high -H x-opt-delivery-id=delayed "
                         f"-H x-opt-delivery-time={YEAR_2100_MS}", stdin="delayed\n")
    for priority, count in BACKLOG:
        run(brokers, broker, f"produce {queue} --priority {priority}", stdin=f"{priority}\n" * count)
    run(brokers, broker, f"queue describe {queue}")  # it waits until the leader has read the jobs


def force_snapshot(brokers, broker):
    """A log saves its state after 64 MiB."""
    run(brokers, broker, "produce saved --priority lowest -H x-opt-delivery-id=filler", stdin=f"{FILLER}\n" * 2200)
    wait_until("the queue has a snapshot", lambda: has_snapshots(broker, 1), HANG_SECONDS)
    run(brokers, broker, "queue job cancel saved filler")


def start_job(broker):
    """Leaves a try with progress that holds its lock."""
    report(broker, "extend", *take(broker, "running", "wait=10s"), progress="40")
    assert show(broker, "running", "export")["progress"] == "40"


def main():
    (HERE / "results").mkdir(exist_ok=True)
    brokers = Brokers()
    try:
        broker = brokers.one_broker("--shards", "1")
        table = begin_table(brokers, [broker])
        for queue in QUEUES:
            fill_queue(brokers, broker, queue)
        run(brokers, broker, f"queue create running {RULES} --lock 5s")
        add(broker, "running", "export", "low")
        contents = broker.data.parent / "contents.json"
        contents.write_text(json.dumps(finish_table(table)), encoding="utf-8")
        backup = broker.data.parent / "backup"
        run(brokers, broker, f"backup {backup} --records")
        force_snapshot(brokers, broker)
        start_job(broker)
        broker.kill()
        with tarfile.open(HERE / "results" / f"{sys.argv[1]}.tar.xz", "w:xz") as archive:
            archive.add(broker.data, "data")
            archive.add(backup, "backup")
            archive.add(contents, "contents.json")
    finally:
        brokers.remove()


if __name__ == "__main__":
    main()
