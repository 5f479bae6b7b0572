"""A restore keeps the timestamps of its records."""
import json
import unittest

from _commands import CommandTest
from _http import Http, v2_type


class BackupTimes(CommandTest):
    def test_a_timestamp_of_0_stays_and_counts_as_expired(self):
        self.use(self.one_broker())
        self.do("topic create t -p 1")
        body = json.dumps({"records": [{"value": "a", "timestamp": 0}]})
        Http(self.brokers[-1]).post("/topics/t", body, Content_Type=v2_type("text"))
        self.do(f"backup {self.home / 'saved'} --records")
        self.do("topic delete t --yes")
        self.do(f"restore {self.home / 'saved'} --keep-expired")
        self.assertEqual([one["timestamp_ms"] for one in Http(self.brokers[-1]).messages("t")], [0])
        self.assertEqual({one["name"]: one["value"] for one in self.ask("topic settings t")}["retention.ms"], "-1")


if __name__ == "__main__":
    unittest.main()
