#!/usr/bin/env python3
"""Writes the data folder and the backup of a broker with schemas, and with the tokens and unique ids of added jobs.

    KONTIKI=build/released/ad3dc72/kontiki /usr/bin/python3 -B tests/released/write_schemas.py ad3dc72

makes tests/released/schemas/ad3dc72.tar.xz. tests/process/releases/released_schemas.py opens it.
"""
import sys
import tarfile

from write import HERE
from write_limits import force_snapshots, run
from _cluster import Brokers
from _http import Http
from _schemas import Registry, record

QUEUES = ("saved", "replayed")  # only the first has a snapshot
ORDER = record(item="string")
PAYMENT = 'syntax = "proto3";\nmessage Payment {\n  int64 cents = 1;\n}\n'


def add(broker, queue, token):
    job = {"value": "v", "id": "first", "unique_id": "only", "token": token}
    return Http(broker).post(f"/queues/{queue}/add", {"jobs": [job]})["jobs"][0]


def main():
    (HERE / "schemas").mkdir(exist_ok=True)
    brokers = Brokers()
    try:
        broker = brokers.one_broker("--shards", "1")
        registry = Registry(broker)
        registry.add("orders-value", ORDER)
        registry.add("payments-value", PAYMENT, schemaType="PROTOBUF")
        run(brokers, broker, "queue create ticks")
        for queue in QUEUES:
            run(brokers, broker, f"queue create {queue} --keep forever --unique-until finished")
            add(broker, queue, "old")
        backup = broker.data.parent / "backup"
        run(brokers, broker, f"backup {backup} --records")
        force_snapshots(brokers, broker)
        broker.kill()
        with tarfile.open(HERE / "schemas" / f"{sys.argv[1]}.tar.xz", "w:xz") as archive:
            archive.add(broker.data, "data")
            archive.add(backup, "backup")
    finally:
        brokers.remove()


if __name__ == "__main__":
    main()
