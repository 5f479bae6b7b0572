#!/usr/bin/env python3
"""Writes the data folder and the backup of a broker whose waiting jobs stand in pages and held segments.

    KONTIKI=build/released/3ac2c59/kontiki /usr/bin/python3 -B tests/released/write_parked.py 3ac2c59

makes tests/released/parked/3ac2c59.tar.xz. tests/process/releases/released_parked.py opens it.
"""
import sys
import tarfile

from write import HERE
from write_jobs import take
from write_queues import YEAR_2100_MS
from _cluster import Brokers, wait_until
from _http import Http

DELAYED = 20_000
BEHIND_KEY = 20_000
FINISHED = 6_000
FILLER = "x" * 2000


def work_off(broker, queue, count):
    """Returns the values of so many jobs, in the order of their takes."""
    values = []

    def has_all():
        jobs = take(broker, queue, f"max={min(1000, count - len(values))}&wait=1s&lock=1m")
        if jobs:
            Http(broker).post(f"/queues/{queue}/{queue}/accept", {"receipts": [job["receipt"] for job in jobs]})
        values.extend(job["value"] for job in jobs)
        return len(values) == count
    wait_until(f"{queue} has handed out {count} jobs", has_all, 120, every=0)
    return values


def main():
    (HERE / "parked").mkdir(exist_ok=True)
    brokers = Brokers()
    try:
        broker = brokers.one_broker("--shards", "1")

        def kontiki(line, stdin=""):
            return brokers.kontiki(*line.split(), "-b", broker.kafka, stdin=stdin)

        later = f"-H x-opt-delivery-time={YEAR_2100_MS}"
        kontiki("queue create later")
        kontiki(f"produce later {later}", "job\n" * DELAYED)
        kontiki("queue create hot --ordered")
        kontiki("produce hot --key-delimiter :", "".join(f"key:{n % 100}\n" for n in range(BEHIND_KEY)))
        kontiki("queue create sparse --keep 1s")
        kontiki("topic alter sparse --set segment.bytes=1048576")
        for part in range(6):
            kontiki(f"produce sparse {later} -H x-opt-delivery-id=kept-{part}", "kept\n")
            kontiki("produce sparse", f"{FILLER}\n" * (FINISHED // 6))
        work_off(broker, "sparse", FINISHED)
        kontiki("queue describe hot")
        backup = broker.data.parent / "backup"
        kontiki(f"backup {backup} --records")
        broker.stop()
        broker.start()
        broker.wait_ready()
        # A new folder lets nothing expire in its first five minutes.
        wait_until("a segment is held", lambda: any(broker.data.rglob("*.held")), 700, every=1)
        broker.kill()
        with tarfile.open(HERE / "parked" / f"{sys.argv[1]}.tar.xz", "w:xz") as archive:
            archive.add(broker.data, "data")
            archive.add(backup, "backup")
    finally:
        brokers.remove()


if __name__ == "__main__":
    main()
