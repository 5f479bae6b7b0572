"""A topic of one partition in Kafka and its twin in Kontiki. Both get the same writes, at the same offsets."""
import json
import time
from contextlib import closing
from dataclasses import dataclass

from confluent_kafka import OFFSET_BEGINNING, OFFSET_STORED, Consumer, KafkaError, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, ConfigResource, NewTopic

from _cluster import HANG_SECONDS, Brokers, wait_until

KAFKA, KONTIKI = "Kafka", "Kontiki"
LOOK_SECONDS = 3


def now_ms():
    return int(time.time() * 1000)


def dotted(settings):
    return {key.replace("_", "."): str(value) for key, value in settings.items()}


@dataclass(frozen=True)
class Record:
    offset: int
    key: bytes
    value: bytes
    time_ms: int

    def __repr__(self):
        return f"{self.offset}:{self.key.decode()}{' deleted' if self.value is None else ''}"


class Topic:
    """The topic in one of the two brokers, as clients see it."""

    def __init__(self, broker, address, name):
        self.broker, self.address, self.name = broker, address, name
        self.admin = AdminClient({"bootstrap.servers": address})
        self.consumers = {isolation: self.consumer(isolation_level=isolation, auto_offset_reset="earliest")
                          for isolation in ("read_committed", "read_uncommitted")}

    def close(self):
        for consumer in self.consumers.values():
            consumer.close()

    def create(self, settings):
        self.admin.create_topics([NewTopic(self.name, 1, 1, config=dotted(settings))])[self.name].result(HANG_SECONDS)

        def has_leader():
            partitions = self.admin.list_topics(timeout=HANG_SECONDS).topics.get(self.name)
            return partitions and partitions.partitions and partitions.partitions[0].leader >= 0
        wait_until(f"{self.name} has a leader in {self.broker}", has_leader, HANG_SECONDS, every=0.5)

    def replace_settings(self, settings):
        answer, = self.admin.alter_configs([ConfigResource("topic", self.name, dotted(settings))]).values()
        answer.result(HANG_SECONDS)

    def producer(self, **settings):
        """Each record is a batch of its own."""
        return Producer(dotted({"bootstrap_servers": self.address, "enable_idempotence": "true", "linger_ms": 0,
                                "batch_num_messages": 1, "socket_nagle_disable": "true", **settings}))

    def consumer(self, **settings):
        return Consumer(dotted({
            "bootstrap_servers": self.address, "group_id": self.name, "enable_auto_commit": "false",
            "enable_partition_eof": "true", "fetch_wait_max_ms": 20, "check_crcs": "true", **settings}))

    def read(self, isolation="read_committed"):
        """All records. If retention overtakes the consumer, it goes on at the new start."""
        return self.read_from(self.consumers[isolation], OFFSET_BEGINNING)

    def resume(self):
        """The records from the group's committed offset on. An offset that is out of range is an error."""
        with closing(self.consumer(auto_offset_reset="error")) as consumer:
            return self.read_from(consumer, OFFSET_STORED)

    def read_from(self, consumer, offset):
        consumer.assign([TopicPartition(self.name, 0, offset)])
        records = []
        while (message := consumer.poll(HANG_SECONDS)) is not None:
            if message.error():
                assert message.error().code() == KafkaError._PARTITION_EOF, f"{self.broker}: {message.error()}"
                consumer.unassign()
                return records
            records.append(Record(message.offset(), message.key(), message.value(), message.timestamp()[1]))
        raise AssertionError(f"{self.broker}: a consumer of {self.name} does not reach the end, after {records[-3:]}")

    def commit(self, offset):
        with closing(self.consumer()) as consumer:
            assert consumer.committed([TopicPartition(self.name, 0)], HANG_SECONDS)[0].offset < 0
            done, = consumer.commit(offsets=[TopicPartition(self.name, 0, offset)], asynchronous=False)
            assert done.error is None, f"{self.broker}: {done.error}"

    def committed(self):
        with closing(self.consumer()) as consumer:
            return consumer.committed([TopicPartition(self.name, 0)], HANG_SECONDS)[0].offset

    def offsets(self):
        """The earliest and the latest."""
        return self.consumers["read_uncommitted"].get_watermark_offsets(TopicPartition(self.name, 0), HANG_SECONDS)

    def size(self):
        """The bytes that DescribeLogDirs reports."""
        code, out, error = Brokers.try_kontiki("topic", "list", "--sizes", "--json", "-b", self.address)
        assert code == 0, f"{self.broker}: {error}"
        return next(one["bytes"] for one in json.loads(out) if one["topic"] == self.name)


class Twins:
    """Both topics, and the records that were written to them. One thread uses it."""

    def __init__(self, addresses, name, **settings):
        self.name, self.settings = name, settings
        self.topics = [Topic(broker, addresses[broker], name) for broker in (KAFKA, KONTIKI)]
        for topic in self.topics:
            topic.create(settings)
        self.producers = [topic.producer() for topic in self.topics]
        self.written = []
        self.end = 0

    def close(self):
        for topic in self.topics:
            topic.close()

    def note(self, text):
        print(f"{self.name}: {text}\n", end="", flush=True)

    def alter(self, **settings):
        self.settings |= settings
        for topic in self.topics:
            topic.replace_settings(self.settings)

    def write(self, pairs, age_ms=0, producers=None):
        """Writes (key, value) pairs, and returns their records."""
        time_ms = now_ms() - age_ms
        records = [Record(offset, key.encode(), value, time_ms) for offset, (key, value) in enumerate(pairs, self.end)]
        for topic, producer in zip(self.topics, producers or self.producers):
            answers = []
            for record in records:
                producer.produce(self.name, record.value, record.key, 0, timestamp=time_ms,
                                 on_delivery=lambda error, message: answers.append(error or message.offset()))
            unanswered = len(records)
            while 0 < (left := producer.flush(HANG_SECONDS)) < unanswered:
                unanswered = left
            assert answers == [record.offset for record in records], f"{topic.broker} answers {answers[-3:]}"
        self.written += records
        self.end += len(records)
        return records

    def transactional_producers(self):
        producers = [topic.producer(transactional_id=self.name) for topic in self.topics]
        for producer in producers:
            producer.init_transactions(HANG_SECONDS)
            producer.list_topics(self.name, HANG_SECONDS)
        return producers

    def transact(self, producers, pairs, commits):
        """Returns the records. The marker takes one more offset."""
        for producer in producers:
            producer.begin_transaction()
        records = self.write(pairs, producers=producers)
        for producer in producers:
            (producer.commit_transaction if commits else producer.abort_transaction)(HANG_SECONDS)
        self.end += 1
        return records

    def wait_for_markers(self):
        """Kafka answers the end of a transaction before it has written the marker."""
        for topic in self.topics:
            wait_until(f"{topic.broker} has all markers", lambda: topic.offsets()[1] == self.end, HANG_SECONDS)

    def trickle(self):
        """Writes a new key. Kafka closes a segment, and looks at tombstones again, only after further writes."""
        self.write([(f"trickle-{self.end}", b"-")])

    def within(self, seconds, what, lacks, between=None):
        """Each broker has its `seconds` until lacks(topic) returns nothing. between() runs before each look."""
        began, waiting = time.monotonic(), list(self.topics)
        while waiting:
            time.sleep(LOOK_SECONDS)
            if between:
                between()
            for topic in list(waiting):
                passed = time.monotonic() - began
                if lack := lacks(topic):
                    assert passed < seconds[topic.broker], f"{topic.broker}, {passed:.0f} s without '{what}': {lack}"
                else:
                    self.note(f"{topic.broker}, after {passed:.0f} s: {what}")
                    waiting.remove(topic)
