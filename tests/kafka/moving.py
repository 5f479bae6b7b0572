"""Kontiki's commands work on Kafka, and a backup of Kafka restores into Kontiki."""
import unittest

from _beside import BesideTest
from _commands import NOT_FOUND, REFUSED, CommandTest, hours_ago
from kafka import installed_version


class Moving(BesideTest, CommandTest):
    kafka_version = None  # the environment decides

    def test_a_topic_and_its_group_move_over(self):
        self.at = ("-b", self.kafka.address)
        self.assertIn("deleted after 30 days", self.do("topic create t --set retention.ms=30d"))
        self.do("cluster health --wait")
        self.send("t -z gzip", *({"value": str(hours), "timestamp_ms": hours_ago(hours)} for hours in (9, 5, 3)))
        self.begin_transaction("stuck", "t", "lost")
        self.do("produce t", stdin="after\n")
        self.assertEqual([one["transactional_id"] for one in self.ask("transaction list")], ["stuck"])
        self.do("transaction abort stuck")
        self.do("topic trim t --before -6h")
        self.do("group reset-offsets g -t t --to-offset 2")
        self.assertEqual(self.ask("group lag")[0]["seconds"] // 3600, 3)
        self.assertGreater(self.ask("topic list --sizes")[-1]["bytes"], 0)
        records = self.records("t")
        self.do(f"backup {self.home}/saved --records")

        self.at = ("-b", self.kontiki.address)
        self.do(f"restore {self.home}/saved")
        settings = {"retention.ms": "2592000000"}
        if installed_version().startswith("3."):  # the topic keeps the source's default, which Kafka 4 has changed
            settings["message.timestamp.after.max.ms"] = str(2**63 - 1)
        self.assertEqual((self.records("t"), self.settings("t")), (records, settings))
        self.assertEqual(self.values("t -g g"), ["3", "after"])

    def test_topics_and_groups_are_administered(self):
        self.at = ("-b", self.kafka.address)
        self.do("topic create many -p 7")
        self.do("topic alter many --partitions 9 --set retention.ms=1h")
        self.do("produce many -p 8", stdin="a\nb\n")
        described, = self.ask("topic describe many")
        self.assertEqual([one["latest"] for one in described["partitions"]], [0] * 8 + [2])
        self.assertEqual(described["settings"], {"retention.ms": "3600000"})
        self.do("group reset-offsets readers -t many --to-earliest")
        self.assertIn("readers", [one["group"] for one in self.ask("group list")])
        self.assertEqual(self.ask("group describe readers")[0]["total_lag"], 2)
        self.do("group delete readers")
        self.fails("group describe readers", NOT_FOUND, "there is no such group")
        self.fails("topic delayed many", REFUSED, "this cluster is not Kontiki")
        self.assertEqual(self.ask("cluster")["reassignments"], [])
        self.do("topic delete many")


if __name__ == "__main__":
    unittest.main()
