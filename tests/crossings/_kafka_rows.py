"""The rows that librdkafka writes and reads: a plain topic, a tiered one, and one with compaction and retention."""
import json
import threading

import confluent_kafka

from _clients import Refused, by_librdkafka
from _cluster import HANG_SECONDS, wait_until
from _way import POLL_SECONDS, Way

OWN = "~"  # it begins the values that a row writes for its own checks


class KafkaProtocol(Way):
    """librdkafka's producer, and its consumer in a group."""
    writer = staticmethod(by_librdkafka)
    fetches_by_name = keeps_order = True
    consumer = None
    can_close = True  # librdkafka 2.0 hangs in close() once a topic of the consumer has been deleted

    def read(self):
        if self.consumer is None:
            self.consumer = confluent_kafka.Consumer({
                **self.user.settings, "log_level": 0, "group.id": self.group, "auto.offset.reset": "earliest",
                "auto.commit.interval.ms": 200, "fetch.wait.max.ms": 100, "topic.metadata.refresh.interval.ms": 1000})
            self.consumer.subscribe([self.topic])
        messages = []  # Consumer.consume() of librdkafka 2.0 loses messages in a rebalance
        while (message := self.consumer.poll(0 if messages else POLL_SECONDS)) is not None:
            messages.append(message)
        for error in filter(None, (one.error() for one in messages)):
            if error.code() == confluent_kafka.KafkaError.TOPIC_AUTHORIZATION_FAILED:
                self.stop()
                raise Refused(error.str())
            print(f"{self.name} goes on after: {error}")
        values = [one.value().decode() for one in messages if not one.error() and one.value() is not None]
        return [one for one in values if not one.startswith(OWN)]

    def notice_deletion(self):
        """The consumer loses its partitions, and waits for a new topic."""
        self.can_close = False
        wait_until("the consumer has no partitions", lambda: self.step() or not self.consumer.assignment(),
                   HANG_SECONDS, POLL_SECONDS)

    def stop(self):
        if self.consumer is not None:
            closing = threading.Thread(target=self.consumer.close, daemon=True)
            closing.start()
            closing.join(None if self.can_close else 0)
            self.consumer = None


class Tiered(KafkaProtocol):
    """A topic that keeps as little as it can on the disks. A message that is under way is uploaded."""
    is_tiered = True

    def create_topic(self, name, settings=""):
        super().create_topic(name, settings + " remote.storage.enable=true local.retention.bytes=0")

    def is_uploaded(self):
        partitions = self.admin.ask(f"topic describe {self.topic}")[0]["partitions"]
        return all(one["upload_lag_messages"] == 0 for one in partitions)

    def local_bytes(self):
        return sum(one["local_bytes"] for one in self.admin.ask(f"topic describe {self.topic}")[0]["partitions"])

    def await_upload(self):
        wait_until("all messages are uploaded", self.is_uploaded, HANG_SECONDS, 0.5)

    def begin(self, records):
        self.write(records)
        self.await_upload()

    def is_settled(self):
        return super().is_settled() and self.is_uploaded()


class CompactDelete(KafkaProtocol):
    """A topic with `compact,delete`. Each write also replaces a value, adds a key, and deletes the earlier keys."""

    def __init__(self, name, admin):
        super().__init__(name, admin)
        self.table = {}  # the newest value of each of the row's own keys

    def create_topic(self, name, settings=""):
        given = dict(one.split("=") for one in settings.split())
        own = {"segment.ms": 1000, "min.cleanable.dirty.ratio": 0, **given, "cleanup.policy": "compact,delete"}
        super().create_topic(name, " ".join(f"{key}={value}" for key, value in own.items()))

    def write(self, records, patient=True):
        super().write(records, patient)
        mark = OWN + records[0]["key"]
        table = {**dict.fromkeys(self.table), OWN + "newest": mark, mark: mark}
        self.writer(self.user, self.topic,
                    [{"key": key, "value": value, "partition": 0} for key, value in table.items()], patient)
        self.table = table

    def verify(self):
        """Retention may take a key. But a reader that builds a table must never end with an outdated value."""
        records = map(json.loads, self.admin.do(f"consume {self.topic} -e --json").splitlines())
        found = {one["key"]: one["value"] for one in records if one["key"].startswith(OWN)}
        outdated = {key: value for key, value in found.items() if key in self.table and value != self.table[key]}
        assert not outdated, f"replaced or deleted values are back: {outdated}"
        super().verify()
