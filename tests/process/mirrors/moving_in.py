"""The files of docs/learn/from-kafka.md move any topic of Kafka 3 or 4 in. A refused creation loses no history."""
import re
import time
import unittest
from pathlib import Path

from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, NewTopic

from _cluster import HANG_SECONDS
from _commands import CommandTest

PAGE = (Path(__file__).resolve().parents[3] / "docs/learn/from-kafka.md").read_text()
INT, LONG = str(2**31 - 1), str(2**63 - 1)
# Each topic setting of Kafka 3 and 4, with values at the ends of what Kafka takes.
LEGAL = {
    "cleanup.policy": ("", "compact", "delete,compact"), "compression.type": ("zstd",),
    "compression.gzip.level": ("9",), "compression.lz4.level": ("17",), "compression.zstd.level": ("-131072",),
    "delete.retention.ms": ("0", LONG), "file.delete.delay.ms": ("0",), "flush.messages": ("0",), "flush.ms": ("0",),
    "follower.replication.throttled.replicas": ("*",), "leader.replication.throttled.replicas": ("0:1",),
    "index.interval.bytes": ("0",), "internal.segment.bytes": ("100",), "local.retention.bytes": ("1000",),
    "local.retention.ms": ("1000",), "max.compaction.lag.ms": ("1", LONG), "max.message.bytes": ("0", INT),
    "message.downconversion.enable": ("false",), "message.format.version": ("0.10.0-IV1",),
    "message.timestamp.after.max.ms": ("0",), "message.timestamp.before.max.ms": ("0",),
    "message.timestamp.difference.max.ms": ("1000",), "message.timestamp.type": ("LogAppendTime",),
    "min.cleanable.dirty.ratio": ("0.0", "1.0E-4", "1.0"), "min.compaction.lag.ms": ("0", LONG),
    "min.insync.replicas": ("3",), "preallocate": ("true",), "remote.log.copy.disable": ("true",),
    "remote.log.delete.on.disable": ("true",), "remote.storage.enable": ("true",),
    "retention.bytes": ("-2", "-9223372036854775808", LONG), "retention.ms": ("-1", LONG),
    "segment.bytes": ("14", INT), "segment.index.bytes": ("0",), "segment.jitter.ms": (LONG,),
    "segment.ms": ("1", LONG),
    "unclean.leader.election.enable": ("true",), "confluent.placement.constraints": ("{}",),
}
FOR_EVER = {"retention.ms": "-1"}


def printed(language):
    return re.search(f"```{language}\n(.*?)```", PAGE, re.S)[1]


class MovingIn(CommandTest):
    def create(self, broker, topics):
        """Returns the names of the refused topics."""
        admin = AdminClient({"bootstrap.servers": broker.kafka, "log_level": 0})
        made = admin.create_topics([NewTopic(name, 1, 1, config=config) for name, config in topics.items()],
                                   operation_timeout=HANG_SECONDS)
        return [name for name, one in made.items() if one.exception(HANG_SECONDS)]

    def test_every_legal_topic_is_copied_with_its_history(self):
        (self.home / "kontiki.yaml").write_text(printed("yaml"))
        broker, = self.use(self.one_broker("--config", str(self.home / "kontiki.yaml")))
        left_out = re.search(r"config\.properties\.exclude = (.*)", printed("properties").replace("\\\n", ""))[1]
        sources = {f"{name}-{number}": {**FOR_EVER, name: value}
                   for name, values in LEGAL.items() for number, value in enumerate(values)}
        copies = {topic: {name: value for name, value in config.items() if not re.fullmatch(left_out, name)}
                  for topic, config in sources.items()}
        self.assertTrue(all("retention.ms" in config for config in copies.values()))
        self.assertEqual(self.create(broker, copies), [])
        producer, errors = Producer({"bootstrap.servers": broker.kafka, "message.max.bytes": 10_000_000}), []
        now_ms = int(time.time() * 1000)
        for topic in copies:
            for stamp in 1000, now_ms + 365 * 86_400_000:
                producer.produce(topic, "v", str(stamp), timestamp=stamp, on_delivery=lambda e, _: errors.append(e))
        producer.produce("max.message.bytes-0", "v" * 2_000_000, on_delivery=lambda e, _: errors.append(e))
        producer.flush(HANG_SECONDS)
        self.assertEqual(errors, [None] * (2 * len(copies) + 1))
        self.assertEqual(self.settings("cleanup.policy-0"), {"cleanup.policy": "", **FOR_EVER})

    def test_no_broker_replaces_a_refused_topic_by_one_with_the_default_retention(self):
        brokers = self.use(*self.cluster(1, 2, 3))
        topics = {"tiered": {**FOR_EVER, "remote.storage.enable": "true"}, "no name": {},
                  "large": {**FOR_EVER, "max.message.bytes": INT}}
        self.assertEqual(self.create(brokers[0], topics), ["tiered", "no name"])
        for name in "tiered", "no name":
            self.assertIn(f'The topic "{name}" was not created', "".join(one.log_text() for one in brokers))
        for broker in brokers:
            producer = Producer({"bootstrap.servers": broker.kafka, "log_level": 0})
            self.assertIsNotNone(producer.list_topics("tiered", HANG_SECONDS).topics["tiered"].error)
            producer.list_topics(f"other-{broker.node_id}", HANG_SECONDS)
        self.assertEqual(self.do("topic list --names").split(), ["large", "other-1", "other-2", "other-3"])
        self.assertEqual(self.create(brokers[1], {"tiered": FOR_EVER}), [])


if __name__ == "__main__":
    unittest.main()
