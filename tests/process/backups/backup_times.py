"""A restore keeps the timestamps of its records."""
import json
import unittest

from _commands import REFUSED, CommandTest
from _http import Http, v2_type


class BackupTimes(CommandTest):
    def test_a_timestamp_of_0_stays_and_counts_as_expired(self):
        self.use(self.one_broker())
        self.do("topic create t -p 1")
        body = json.dumps({"records": [{"value": "a", "timestamp": 0}]})
        Http(self.brokers[-1]).post("/topics/t", body, Content_Type=v2_type("text"))
        self.do(f"backup {self.home / 'saved'} --records")
        self.do("topic delete t --yes")
        self.fails(f"restore {self.home / 'saved'}", REFUSED, "would delete all its messages")
        self.assertEqual(self.ask("topic list"), [])
        self.do(f"restore {self.home / 'saved'} --topic t --as copy")
        self.do(f"restore {self.home / 'saved'} --topic t --as dropped --drop-expired")
        self.do(f"restore {self.home / 'saved'} --keep-expired")
        self.assertEqual([one["timestamp_ms"] for one in Http(self.brokers[-1]).messages("t")], [0])
        for topic, retention in ("t", "-1"), ("copy", "-1"), ("dropped", "604800000"):
            settings = {one["name"]: one["value"] for one in self.ask(f"topic settings {topic}")}
            self.assertEqual(settings["retention.ms"], retention, topic)


if __name__ == "__main__":
    unittest.main()
