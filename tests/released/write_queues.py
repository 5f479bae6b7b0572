#!/usr/bin/env python3
"""Writes the data folder of a broker with queues in it, as write.py does for logs.

    KONTIKI=build/released/1b495fe/kontiki /usr/bin/python3 -B tests/released/write_queues.py 1b495fe

makes tests/released/queues/1b495fe-stopped.tar.xz and 1b495fe-killed.tar.xz.
tests/process/releases/released_queues.py opens them.
"""
import json
import sys
import urllib.parse
import urllib.request

from write import FOREVER, HERE, pack
from _cluster import Brokers, wait_until

YEAR_2100_MS = 4_102_444_800_000
JOBS = ["accepted", "rejected", "locked", "released", "accepted-too", "new"]
# The letters of `copying` have their records. Those of `pointing` only name them.
GROUPS = {"copying": "true", "pointing": "false"}


def post(broker, path):
    request = urllib.request.Request(f"http://{broker.http}/queues/jobs/{path}", method="POST")
    with urllib.request.urlopen(request, timeout=30) as answer:
        return json.load(answer)


def answer(broker, group, verdict, job):
    assert post(broker, f"{group}/{verdict}?receipt={urllib.parse.quote(job['receipt'])}")["done"] == 1


def records(brokers, broker, topic):
    lines = brokers.kontiki("consume", topic, "-e", "--json", "-b", broker.kafka).splitlines()
    return [json.loads(line) for line in lines]


def fill_groups(brokers, broker):
    at = ("-b", broker.kafka)
    brokers.create_topic([broker], "jobs", retention_unfinished="true", **FOREVER)
    brokers.kontiki("produce", "jobs", *at, stdin="\n".join(JOBS) + "\n")
    for group, copies in GROUPS.items():
        brokers.create_topic([broker], f"dlq.{group}", errors_deadletterqueue_group_enable="true", **FOREVER)
        settings = ("share.auto.offset.reset=earliest", "share.delivery.count.limit=7",
                    "share.record.lock.duration.ms=5000", f"errors.deadletterqueue.topic.name=dlq.{group}",
                    f"errors.deadletterqueue.copy.record.enable={copies}")
        brokers.kontiki("group", "alter", group, *(word for one in settings for word in ("--set", one)), *at)
    for group in GROUPS:
        taken = post(broker, f"{group}/take?max=5&wait=10s")["messages"]
        for job, verdict in zip(taken, ("accept", "reject", None, "release", "accept"), strict=True):
            if verdict:
                answer(broker, group, verdict, job)
        wait_until("the dead letter is written", lambda: records(brokers, broker, f"dlq.{group}"))


def fill_delays(brokers, broker):
    brokers.create_topic([broker], "due", **FOREVER)
    brokers.create_topic([broker], "later", delivery_topic="due", **FOREVER)
    for name, due_ms in (("waits", YEAR_2100_MS), ("copied", 1), ("cancelled", YEAR_2100_MS)):
        brokers.kcat(broker, "-P", "-t", "later", "-H", f"x-opt-delivery-time={due_ms}", "-H",
                     f"x-opt-delivery-id={name}", stdin=name.encode())
    brokers.kontiki("topic", "delayed", "later", "--cancel", "cancelled", "-b", broker.kafka)
    wait_until("the due record is copied", lambda: records(brokers, broker, "due"))


def contents(brokers, broker):
    """The records of all topics. They do not change with time."""
    topics = ("jobs", "later", "due", *(f"dlq.{group}" for group in GROUPS))
    return {topic: records(brokers, broker, topic) for topic in topics}


def main():
    for end in ("stopped", "killed"):
        brokers = Brokers()
        try:
            broker = brokers.one_broker("--shards", "1")
            brokers.wait_for_queues([broker])
            fill_delays(brokers, broker)
            fill_groups(brokers, broker)
            found = contents(brokers, broker)
            assert '"locked"' in brokers.kontiki("group", "describe", "copying", "--json", "-b", broker.kafka)
            if end == "stopped":
                broker.stop()
            else:
                broker.kill()
            pack(broker, found, HERE / "queues" / f"{sys.argv[1]}-{end}.tar.xz")
        finally:
            brokers.remove()


if __name__ == "__main__":
    main()
