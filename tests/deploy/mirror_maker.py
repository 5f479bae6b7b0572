"""MirrorMaker 2 moves a topic and a group from Kafka to three brokers, by the steps of docs/learn/from-kafka.md."""
import json
import os
import sys
import unittest

from _deploy import ROOT, DeployTest, kafka_classes, printed
from _cluster import free_ports, wait_until

sys.path.insert(0, str(ROOT / "tools"))

from kafka import QUICK_JVM, prepare_servers  # noqa: E402  (its folder has to be known first)

JAVA_SECONDS = 300
# The test's Kafka is one broker, and the test does not wait a minute for each step.
FOR_THE_TEST = """
offset-syncs.topic.replication.factor = 1
heartbeats.topic.replication.factor = 1
old.config.storage.replication.factor = 1
old.offset.storage.replication.factor = 1
old.status.storage.replication.factor = 1
emit.checkpoints.interval.seconds = 2
sync.group.offsets.interval.seconds = 2
"""


@unittest.skipUnless(os.environ.get("KAFKA_HOME"), "tools/kafka.py does not download MirrorMaker: set KAFKA_HOME")
class MirrorMaker(DeployTest):
    def start_kafka(self):
        address, controller = (f"127.0.0.1:{port}" for port in free_ports(2))
        command, = prepare_servers(self.folder, [address], [controller], group_initial_rebalance_delay_ms=0)
        self.spawn("kafka", *command)
        self.wait("Kafka answers", lambda: self.try_kontiki("cluster", "health", "-b", address)[0] == 0)
        return address

    def wait(self, what, condition):
        wait_until(what, condition, JAVA_SECONDS, every=1)

    def send(self, address, numbers):
        records = ({"key": f"k{number}", "value": str(number), "headers": [{"name": "h", "value": "x"}],
                    "partition": number % 3} for number in numbers)
        self.kontiki("produce", "orders", "--input", "json", "-b", address, stdin="\n".join(map(json.dumps, records)))

    def records(self, address):
        text = self.try_kontiki("consume", "orders", "-e", "-f", r"%p %k %s %h %T\n", "-b", address)[1]
        return sorted(text.splitlines(), key=lambda line: line[0])

    def consume(self, address):
        return [int(one) for one in self.kontiki("consume", "orders", "-e", "-g", "billing", "-b", address).split()]

    def lag(self, address):
        rows = json.loads(self.kontiki("group", "lag", "--json", "-b", address))
        return [row["messages"] for row in rows if row["group"] == "billing"]

    def test_a_topic_and_its_group_move_over(self):
        old, brokers = self.start_kafka(), self.cluster(1, 2, 3, options=(
            "--config", self.write("kontiki.yaml", printed("learn/from-kafka.md", "yaml"))))
        new = self.addresses(brokers)
        self.kontiki("topic", "create", "orders", "-p", "3", "--set", "retention.ms=30d", "-b", old)
        self.send(old, range(1000))
        self.assertCountEqual(self.consume(old), range(1000))
        self.send(old, range(1000, 1050))
        settings = printed("learn/from-kafka.md", "properties").replace("kafka1:9092", old).replace("node1:9092", new)
        self.spawn("mirror", "java", *QUICK_JVM, "-cp", kafka_classes(), "org.apache.kafka.connect.mirror.MirrorMaker",
                   self.write("mirror.properties", settings + FOR_THE_TEST))

        self.wait("the copy has caught up", lambda: self.records(new) == self.records(old))
        topic, = self.look_up(brokers, "topic", "describe", "orders")
        self.assertEqual(topic["settings"]["retention.ms"], "2592000000")
        self.assertEqual([len(one["replicas"]) for one in topic["partitions"]], [3, 3, 3])

        self.assertCountEqual(self.consume(old), range(1000, 1050))
        self.wait("the group has its latest offsets", lambda: self.lag(new) == self.lag(old) == [0])
        self.send(old, range(1050, 1100))
        self.wait("the last messages have arrived", lambda: self.records(new) == self.records(old))
        self.assertCountEqual(self.consume(new), range(1050, 1100))


if __name__ == "__main__":
    unittest.main()
