#!/usr/bin/env python3
"""Writes the data folder and the backup of a broker with a limited queue, notes of jobs, schedules and a mirror.

    KONTIKI=build/released/4b3ed31/kontiki /usr/bin/python3 -B tests/released/write_limits.py 4b3ed31

makes tests/released/limits/4b3ed31.tar.xz. tests/process/releases/released_limits.py opens it.
This script needs root, for port 1.
"""
import sys
import tarfile

from write import HERE
from write_jobs import settle, take
from write_queues import YEAR_2100_MS
from _cluster import Brokers, wait_until
from _http import Http

SOURCE = "127.0.0.1:1"  # no broker of another test answers there
FILLER = "x" * 32_000
FILLERS_MAX = 4000


def run(brokers, broker, line, *words, stdin=""):
    return brokers.kontiki(*line.split(), *words, "-b", broker.kafka, stdin=stdin)


def has_snapshots(broker, count):
    return len(list(broker.data.rglob("snapshot"))) >= count


def fill_queue(brokers, broker, queue):
    def add(job_id, key, *flags):
        run(brokers, broker, f"produce {queue} --key-delimiter : -H x-opt-delivery-id={job_id}", *flags,
            stdin=f"{key}:{job_id}\n")

    run(brokers, broker, f"queue create {queue} --keep forever --backoff 0 --fair --rate 1000/s --concurrency 9 "
                         "--key-rate 600/h --key-concurrency 1")
    add("accepted", "a")
    settle(broker, "accept", *take(broker, queue))
    add("failed", "a")
    settle(broker, "release", *take(broker, queue), "reason=busy")
    for job_id in ("cancelled", "b1", "b2"):
        add(job_id, "b")
    run(brokers, broker, f"queue job cancel {queue} cancelled")
    add("delayed", "c", "-H", f"x-opt-delivery-time={YEAR_2100_MS}")


def force_snapshots(brokers, broker):
    """A log saves its state after 64 MiB. The filler of the queue is cancelled, and that of the metadata deleted."""
    run(brokers, broker, "produce saved -H x-opt-delivery-id=filler", stdin=f"{FILLER}\n" * 2200)
    wait_until("the queue has a snapshot", lambda: has_snapshots(broker, 1))
    run(brokers, broker, "queue job cancel saved filler")
    http = Http(broker)
    for _ in range(FILLERS_MAX):
        if has_snapshots(broker, 2):
            return
        http.post("/api/schedules", {"name": "filler", "queue": "ticks", "every": "1d", "value": FILLER})
        http.must("DELETE", "/api/schedules/filler")
    raise AssertionError("the metadata has no snapshot")


def main():
    (HERE / "limits").mkdir(exist_ok=True)
    brokers, others = Brokers(), Brokers()
    try:
        source, = others.make_brokers(1)
        source.kafka = SOURCE
        source.start()
        source.wait_ready()
        run(others, source, "topic create copied --partitions 1 -c retention.ms=-1")
        run(others, source, "produce copied", stdin="trimmed\n")
        run(others, source, "topic trim copied --before now --yes")
        run(others, source, "produce copied", stdin="one\ntwo\n")

        broker = brokers.one_broker("--shards", "1")
        run(brokers, broker, f"mirror create old --from {SOURCE}")
        wait_until("the copy is whole", lambda: brokers.try_kontiki(
            "consume", "copied", "-e", "-b", broker.kafka)[1].split() == ["one", "two"])
        for queue in ("saved", "replayed"):
            fill_queue(brokers, broker, queue)
        run(brokers, broker, "queue create ticks --keep forever")
        run(brokers, broker, "schedule create nightly --queue ticks --zone Europe/Berlin --value go",
            "--cron", "30 2 * * *")
        run(brokers, broker, "schedule create poll --queue ticks --every 1s --value poll")
        run(brokers, broker, "schedule pause poll")
        backup = broker.data.parent / "backup"
        run(brokers, broker, f"backup {backup} --records")
        force_snapshots(brokers, broker)
        broker.kill()
        with tarfile.open(HERE / "limits" / f"{sys.argv[1]}.tar.xz", "w:xz") as archive:
            archive.add(broker.data, "data")
            archive.add(backup, "backup")
    finally:
        brokers.remove()
        others.remove()


if __name__ == "__main__":
    main()
