"""A restore keeps the timestamps of its records."""
import json
import unittest

from _commands import REFUSED, CommandTest, hours_ago
from _http import Http, v2_type


class BackupTimes(CommandTest):
    def test_a_timestamp_of_0_stays_and_counts_as_expired(self):
        self.use(self.one_broker())
        self.do("topic create t -p 1")
        body = json.dumps({"records": [{"value": "a", "timestamp": 0}]})
        Http(self.brokers[-1]).post("/topics/t", body, Content_Type=v2_type("text"))
        self.do(f"backup {self.home / 'saved'} --records")
        self.do("topic delete t --yes")
        self.fails(f"restore {self.home / 'saved'}", REFUSED, "'t' has only messages older")
        self.assertEqual(self.ask("topic list"), [])
        self.do(f"restore {self.home / 'saved'} --topic t --as copy")
        self.do(f"restore {self.home / 'saved'} --topic t --as dropped --drop-expired")
        self.do(f"restore {self.home / 'saved'} --keep-expired")
        self.assertEqual([one["timestamp_ms"] for one in Http(self.brokers[-1]).messages("t")], [0])
        for topic, retention in ("t", "-1"), ("copy", "-1"), ("dropped", "604800000"):
            settings = {one["name"]: one["value"] for one in self.ask(f"topic settings {topic}")}
            self.assertEqual(settings["retention.ms"], retention, topic)

    def test_a_refusal_names_each_topic_and_only_those_lose_their_retention(self):
        self.use(self.one_broker())
        for topic, ages in ("idle", (200,)), ("unread", (200, 200, 0)), ("busy", (200, 0)):
            self.do(f"topic create {topic} -p 1")
            self.send(topic, *({"value": "v", "timestamp_ms": hours_ago(hours)} for hours in ages))
        self.do("consume unread --group slow --from beginning -n 1")
        self.do(f"backup {self.home}/saved")
        self.use(*self.cluster(2))
        code, _, err = self.attempt(f"restore {self.home}/saved")
        self.assertEqual(code, REFUSED, err)
        self.assertRegex(err, "at once:\n  topic 'idle' .*\n  topic 'unread' .* group 'slow' .*\nadd --keep-needed")
        self.do(f"restore {self.home}/saved --keep-needed")
        for topic, retention in ("idle", "-1"), ("unread", "-1"), ("busy", "604800000"):
            settings = {one["name"]: one["value"] for one in self.ask(f"topic settings {topic}")}
            self.assertEqual(settings["retention.ms"], retention, topic)


if __name__ == "__main__":
    unittest.main()
