"""Kafka's own kafka-configs.sh and kafka-reassign-partitions.sh change the settings of brokers."""
import json
import unittest

from _deploy import DeployTest, kafka_classes, run
from _cluster import wait_until

CONFIGS = "org.apache.kafka.tools.ConfigCommand"
REASSIGN = "org.apache.kafka.tools.reassign.ReassignPartitionsCommand"


class KafkaTools(DeployTest):
    def setUp(self):
        super().setUp()
        self.cluster(1, 2)

    def tool(self, name, *words):
        return run("java", "-XX:TieredStopAtLevel=1", "-cp", kafka_classes(), name,
                   "--bootstrap-server", self.brokers[0].kafka, *words)

    def test_configs_sets_shows_and_deletes(self):
        for entity in (("--entity-default",), ("--entity-name", "2")):
            configs = (CONFIGS, "--entity-type", "brokers", *entity)
            self.tool(*configs, "--alter", "--add-config", "log.level=warning,log.retention.ms=5000")
            self.tool(*configs, "--alter", "--delete-config", "log.level")
            shown = self.tool(*configs, "--describe")
            self.assertIn("log.retention.ms=5000", shown)
            self.assertNotIn("log.level", shown)

    def test_reassign_sets_raises_and_removes_a_throttle(self):
        self.create_topic(self.brokers, "t")
        self.kontiki("produce", "t", "-b", self.brokers[0].kafka, stdin=("x" * 100_000 + "\n") * 100)
        other = 3 - self.leader_of(self.brokers, "t").node_id
        plan = {"version": 1, "partitions": [{"topic": "t", "partition": 0, "replicas": [other]}]}
        reassign = (REASSIGN, "--reassignment-json-file", self.write("plan.json", json.dumps(plan)))
        self.tool(*reassign, "--execute", "--throttle", "10000")
        self.assertIn("still in progress", self.tool(*reassign, "--verify"))
        self.tool(*reassign, "--execute", "--additional", "--throttle", "50000000")
        wait_until("it has moved", lambda: self.look_up(self.brokers, "cluster")["reassignments"] == [])
        self.assertIn("is completed", self.tool(*reassign, "--verify"))
        for kind in ("brokers", "topics"):
            self.assertNotIn("throttled", self.tool(CONFIGS, "--entity-type", kind, "--describe"))


if __name__ == "__main__":
    unittest.main()
