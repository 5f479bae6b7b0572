"""Kontiki's commands work on Kafka, and a backup of Kafka restores into Kontiki."""
import unittest

from _beside import BesideTest
from _commands import CommandTest, hours_ago


class Moving(BesideTest, CommandTest):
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
        self.assertEqual((self.records("t"), self.settings("t")), (records, {"retention.ms": "2592000000"}))
        self.assertEqual(self.values("t -g g"), ["3", "after"])


if __name__ == "__main__":
    unittest.main()
