"""Writes a compacted topic, and waits until the broker has compacted it."""
import socket
import struct
import time

from confluent_kafka import Producer
from kafka.record.default_records import DefaultRecordBatchBuilder

from _cluster import HANG_SECONDS, wait_until

TOPIC = "table"
KEYS = "abcde"
SINGLE_WRITES = 3000
IDEMPOTENT_WRITES = 50
PRODUCE, INIT_PRODUCER_ID = 0, 22
NOT_LEADER = 6
NO_PRODUCER = (-1, -1)
CENTURY_MS = 100 * 365 * 86_400_000


class Wire:
    """A connection that sends each record as a batch of its own, with any producer and sequence."""

    def __init__(self, broker):
        host, port = broker.kafka.split(":")
        self.socket = socket.create_connection((host, int(port)), timeout=HANG_SECONDS)
        self.answers = self.socket.makefile("rb")

    def close(self):
        self.answers.close()
        self.socket.close()

    def ask(self, api, version, body):
        request = struct.pack(">hhih", api, version, 1, -1) + body
        self.socket.sendall(struct.pack(">i", len(request)) + request)
        size, = struct.unpack(">i", self.answers.read(4))
        return self.answers.read(size)[4:]

    def new_producer(self):
        """Returns its id and epoch."""
        _, error, *producer = struct.unpack(">ihqh", self.ask(INIT_PRODUCER_ID, 0, struct.pack(">hi", -1, 60_000)))
        assert error == 0, error
        return producer

    def send(self, key, value, producer=NO_PRODUCER, sequence=-1):
        """Returns the error code and the offset. The value None deletes the key."""
        builder = DefaultRecordBatchBuilder(2, 0, False, *producer, sequence, 1 << 20)
        builder.append(0, int(time.time() * 1000), key.encode(), value and value.encode(), [])
        batch = bytes(builder.build())
        topic = struct.pack(">ih", 1, len(TOPIC)) + TOPIC.encode() + struct.pack(">ii", 1, 0)
        body = struct.pack(">hhi", -1, -1, HANG_SECONDS * 1000) + topic + struct.pack(">i", len(batch)) + batch
        return struct.unpack_from(">hq", self.ask(PRODUCE, 3, body), len(topic))


def stored(brokers, broker, isolation="read_committed"):
    """The offset, key and value of each record. The value of a deletion is None."""
    lines = brokers.kcat(broker, "-C", "-t", TOPIC, "-e", "-Z", "-f", "%o %k %s\n",
                         "-X", f"isolation.level={isolation}").decode().splitlines()
    return [[int(offset), key, None if value == "NULL" else value] for offset, key, value in map(str.split, lines)]


class Table:
    """Writes to the topic, and knows from the acknowledgements what compaction must leave."""

    def __init__(self, brokers, broker, records=()):
        self.brokers, self.broker = brokers, broker
        self.wire = Wire(broker)
        self.newest = {record[1]: record for record in records}

    def records(self):
        return sorted(self.newest.values())

    def next_leader(self):
        leader = self.brokers.leader_of([one for one in self.brokers.brokers if one.process], TOPIC)
        if leader is self.broker:
            return None
        self.broker = leader
        return leader

    def put(self, key, value, *stamp):
        error, offset = self.wire.send(key, value, *stamp)
        if error == NOT_LEADER:  # a cluster returns leadership to the preferred replica
            self.wire.close()
            self.wire = Wire(wait_until("another broker leads", self.next_leader, HANG_SECONDS))
            error, offset = self.wire.send(key, value, *stamp)
        assert error == 0, error
        self.newest[key] = [offset, key, value]
        return offset

    def transact(self, keys, commits):
        value = "committed" if commits else "aborted"
        reports = []
        producer = Producer({"bootstrap.servers": self.broker.kafka, "transactional.id": value, "linger.ms": 100})
        producer.list_topics(TOPIC)
        producer.init_transactions()
        producer.begin_transaction()
        for key in keys:
            producer.produce(TOPIC, value, key, partition=0, on_delivery=lambda *report: reports.append(report))
        producer.flush()
        assert [error for error, _ in reports] == [None] * len(keys), reports
        if commits:
            producer.commit_transaction()
            self.newest.update((key, [sent.offset(), key, value]) for key, (_, sent) in zip(keys, reports))
        else:
            producer.abort_transaction()

    def is_compacted(self):
        return stored(self.brokers, self.broker, "read_uncommitted") == self.records()


def begin_table(brokers, nodes):
    """Creates the topic on all these brokers, with a deleted key that may vanish at once."""
    brokers.create_topic(nodes, TOPIC, replication_factor=len(nodes), cleanup_policy="compact", segment_ms=1000,
                         min_cleanable_dirty_ratio=0, delete_retention_ms=0)
    table = Table(brokers, brokers.leader_of(nodes, TOPIC))
    table.put("vanished", "old")
    table.put("first", "stays")
    table.put("vanished", None)
    del table.newest["vanished"]
    return table


def finish_table(table):
    """Returns what the topic holds, and the last write of its idempotent producer."""
    def has_lost_deletion():
        table.put("a", "early")  # only a new record starts another compaction
        return all(key != "vanished" for _, key, _ in stored(table.brokers, table.broker))

    # A new folder lets nothing expire in its first five minutes.
    wait_until("the first deletion has vanished", has_lost_deletion, 700, every=5)
    table.brokers.kontiki("topic", "alter", TOPIC, "--set", f"delete.retention.ms={CENTURY_MS}",
                          "-b", table.broker.kafka)
    for number in range(SINGLE_WRITES):
        table.put(KEYS[number % len(KEYS)], str(number))
        if number == SINGLE_WRITES // 2:
            table.put("middle", "stays")
            table.put("deleted-early", "old")
            table.put("deleted-early", None)
    table.put("e", None)
    table.put("d", None)
    table.put("d", "again")
    table.transact(("paid", "a", "booked"), commits=True)
    table.transact(("b", "never"), commits=False)
    producer = table.wire.new_producer()
    table.put("idempotent", "stays", producer, 0)
    for sequence in range(1, IDEMPOTENT_WRITES):
        offset = table.put("a", str(sequence), producer, sequence)
    end = table.put("a", "last") + 1  # so compaction empties the producer's last batches
    wait_until("the topic is compacted", table.is_compacted, 300, every=2)
    table.wire.close()
    return {"records": table.records(), "end": end, "producer": producer, "producer_offset": offset}
