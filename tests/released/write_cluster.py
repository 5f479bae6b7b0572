#!/usr/bin/env python3
"""Writes the data folders of a cluster that is killed under load, and the ledger of all that it has acknowledged.

    KONTIKI=build/released/ca227f1/kontiki /usr/bin/python3 -B tests/released/write_cluster.py ca227f1

makes tests/released/clusters/ca227f1.tar.xz. tests/process/releases/released_clusters.py opens it.
The cluster of level 10 takes about ten minutes.
"""
import json
import sys
import tarfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

from confluent_kafka import Consumer, Producer, TopicPartition

from write import FOREVER, HERE, write_transactions
import write_jobs
import write_queues
from cluster_load import BUSY, TOPIC, Load
from compacted_topic import begin_table, finish_table
from write_limits import run
from write_parked import work_off
from _cluster import HANG_SECONDS, Brokers, wait_until


class Cluster(NamedTuple):
    level: int
    has_fourth: bool = False  # a broker that has joined
    options: tuple = ()


CLUSTERS = {"1b495fe": Cluster(2, has_fourth=True), "ca227f1": Cluster(6), "c83893a": Cluster(8),
            "898ab7b0-level10": Cluster(10, options=("--feature-level", "10")),
            "898ab7b0": Cluster(11, has_fourth=True), "44df9351": Cluster(12)}
LEVEL_OF_QUEUES, LEVEL_OF_SET_ASIDE_JOBS, LEVEL_OF_OLD_COMPACTION = 4, 6, 10
SET_ASIDE = [f"aside-{number}" for number in range(5)]
SET_ASIDE_MS = 120_000  # a queue of level 6 sets a job aside that waits for more than a minute
CARRIED = [f"carried-{number}" for number in range(300)]
FILLER = "x" * 30_000
FILLERS = 150


class Replicated(Brokers):
    def create_topic(self, brokers, name, partitions=1, replication_factor=3, **configs):
        super().create_topic(brokers, name, partitions, replication_factor, **configs)


def contents(brokers, broker, level):
    """All that the load does not change, in a form that can be compared."""
    found = write_queues.contents(brokers, broker)
    if level >= LEVEL_OF_QUEUES:
        found |= write_jobs.contents(brokers, broker)
    found |= {topic: write_queues.records(brokers, broker, topic) for topic in ("plain", "paid")}
    for records in found.values():
        records.sort(key=lambda one: (one["partition"], one["offset"]))
    group, = json.loads(run(brokers, broker, "group describe readers --json"))
    found["committed"] = [[one["partition"], one["committed"]] for one in group["partitions"] if one["committed"]]
    found["users"] = json.loads(run(brokers, broker, "user list --json"))
    return found


def start(brokers, cluster):
    options = ("--shards", "1", "--offsets.topic.num.partitions", "3", *cluster.options)
    nodes = brokers.cluster(1, 2, 3, options=options)
    if cluster.has_fourth:
        nodes += brokers.join(nodes, 4, options=options)
        brokers.wait_for_brokers(nodes, 4)
    brokers.wait_for_queues(nodes)
    if cluster.level >= LEVEL_OF_QUEUES:  # 1b495fe has no metric of its level
        wait_until("all brokers have the level", lambda: all(
            f"\nkontiki_feature_level {cluster.level}\n" in one.get("/metrics")[1] for one in nodes), HANG_SECONDS)
    return nodes


def fill_topics(brokers, broker):
    brokers.create_topic([broker], "plain", partitions=4, **FOREVER)
    run(brokers, broker, "produce plain --key-delimiter :", stdin="".join(f"key {i}:value {i}\n" for i in range(100)))
    run(brokers, broker, "consume plain --group readers --count 60")
    brokers.create_topic([broker], "paid", **FOREVER)
    write_transactions(broker)
    run(brokers, broker, "user add alice", stdin="wonderland\n")
    brokers.create_topic([broker], TOPIC, partitions=4, **FOREVER)
    brokers.create_topic([broker], BUSY, retention_unfinished="true", **FOREVER)
    run(brokers, broker, f"group alter {BUSY} --set share.auto.offset.reset=earliest "
                         "--set share.record.lock.duration.ms=5000 --set share.delivery.count.limit=10")


def begin_transaction(broker):
    """Leaves a transaction of write_transactions()'s producer open."""
    producer = Producer({"bootstrap.servers": broker.kafka, "transactional.id": "till", "log_level": 0})
    producer.list_topics("paid")
    producer.init_transactions()
    producer.begin_transaction()
    producer.produce("paid", "never committed", partition=0)
    assert producer.flush(HANG_SECONDS) == 0
    return producer


def fill_carried(brokers, broker):
    """Jobs that wait for long, and finished jobs behind them."""
    run(brokers, broker, "queue create carried --keep forever")
    run(brokers, broker, "topic alter carried --set segment.bytes=1048576")
    run(brokers, broker, f"produce carried --input json -H x-opt-delivery-time={write_queues.YEAR_2100_MS}",
        stdin="".join(json.dumps({"value": FILLER, "headers": [{"name": "x-opt-delivery-id", "value": name}]}) + "\n"
                      for name in CARRIED))
    run(brokers, broker, "produce carried", stdin=f"{FILLER}\n" * FILLERS)
    work_off(broker, "carried", FILLERS)


def restart(brokers, nodes):
    """Retention takes only segments, and a stop moves the entries there."""
    for node in nodes:
        node.stop()
        node.start()
        node.wait_ready(HANG_SECONDS)
        brokers.wait_in_step(nodes, "carried", 3, HANG_SECONDS)


def set_jobs_aside(brokers, broker):
    """Returns their due time."""
    due_ms = int(time.time() * 1000) + SET_ASIDE_MS
    run(brokers, broker, "queue create aside --keep forever")
    run(brokers, broker, f"produce aside -H x-opt-delivery-time={due_ms}", stdin="\n".join(SET_ASIDE) + "\n")
    return due_ms


def begin_carry(brokers, broker):
    """Returns at the first copy. The round needs about ten plans."""
    consumer = Consumer({"bootstrap.servers": broker.kafka, "group.id": "unused", "enable.auto.commit": False,
                         "log_level": 0})
    consumer.assign([TopicPartition("carried", 0, len(CARRIED) + FILLERS)])
    run(brokers, broker, "topic alter carried --set retention.bytes=1048576")
    copy = consumer.poll(HANG_SECONDS)
    assert copy is not None and copy.error() is None, "no carry has begun"
    return consumer


def fill_and_kill(brokers, nodes, level):
    """Returns the ledger."""
    broker = nodes[0]
    ledger = {}
    if level == LEVEL_OF_OLD_COMPACTION:
        ledger["table"] = finish_table(begin_table(brokers, nodes))
    if level == LEVEL_OF_SET_ASIDE_JOBS:
        fill_carried(brokers, broker)
        restart(brokers, nodes)
    fill_topics(brokers, broker)
    load = Load(nodes)
    clients = []  # they end only after the brokers
    with ThreadPoolExecutor(2) as pool:
        running = pool.submit(load.send_messages), pool.submit(load.work)
        try:
            write_queues.fill_delays(brokers, broker)
            if level >= LEVEL_OF_QUEUES:
                write_jobs.fill_queues(brokers, broker)
                write_jobs.fill_sqs(brokers, broker)
                run(brokers, broker, "topic alter dlq.ordered --set retention.ms=-1")
            write_queues.fill_groups(brokers, broker)
            ledger["contents"] = contents(brokers, broker, level)
            wait_until("the load has run", lambda: len(load.accepted) >= 30 or running[1].done(), HANG_SECONDS)
            clients.append(begin_transaction(broker))
            if level == LEVEL_OF_SET_ASIDE_JOBS:
                ledger["set_aside_due_ms"] = set_jobs_aside(brokers, broker)
                clients.append(begin_carry(brokers, broker))
            assert not any(one.done() for one in running), [one.done() and one.exception() for one in running]
            load.is_doomed.set()
            for node in nodes:
                node.process.kill()
        finally:
            load.has_ended.set()
        for one in running:
            one.result()
    return ledger | load.ledger()


def main():
    name = sys.argv[1]
    (HERE / "clusters").mkdir(exist_ok=True)
    brokers = Replicated()
    is_written = False
    try:
        nodes = start(brokers, CLUSTERS[name])
        ledger = fill_and_kill(brokers, nodes, CLUSTERS[name].level)
        ledger["ports"] = [[int(address.split(":")[1]) for address in (one.kafka, one.peer, one.http)] for one in nodes]
        listing = Path(brokers.folder, "ledger.json")
        listing.write_text(json.dumps(ledger), encoding="utf-8")
        with tarfile.open(HERE / "clusters" / f"{name}.tar.xz", "w:xz") as archive:
            for node in nodes:
                node.kill()
                archive.add(node.data, node.data.name)
            archive.add(listing, listing.name)
        is_written = True
    finally:
        brokers.remove(show_logs=not is_written)


if __name__ == "__main__":
    main()
