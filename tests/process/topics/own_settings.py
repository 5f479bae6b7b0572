"""A Kafka tool that changes one setting leaves Kontiki's own settings alone, and a queue ends only on purpose."""
import unittest
from functools import partial

from _commands import CommandTest
from _edits import BROKER, DELETE, GROUP, SET, TOPIC, Tool

# The resource, Kontiki's settings on it, a setting of Kafka that the tool does not know, and the one that it changes.
OF_TOPICS = ("flush.ms", "max.message.bytes")
RESOURCES = (
    (TOPIC, "jobs", {"queue.ordered": "true", "queue.tries": "20", "sqs.delay.seconds": "5"}, *OF_TOPICS),
    (TOPIC, "dlq.jobs", {}, *OF_TOPICS),
    (TOPIC, "later", {"delivery.topic": "keys"}, *OF_TOPICS),
    (TOPIC, "keys", {"key.partitioner": "crc32"}, *OF_TOPICS),
    (TOPIC, "expiring", {"record.ttl.enable": "true", "retention.finished.ms": "5000"}, *OF_TOPICS),
    (GROUP, "g", {"share.ordered": "true", "share.release.backoff.mode": "fixed",
                  "errors.deadletterqueue.topic.name": "dlq.jobs"},
     "share.delivery.count.limit", "share.record.lock.duration.ms"),
    (BROKER, "1", {"metrics.topics.max": "7", "move.bytes.per.second": "1000000"},
     "num.partitions", "log.retention.ms"),
)


class OwnSettings(CommandTest):
    def setUp(self):
        super().setUp()
        self.broker, = self.use(self.one_broker())
        self.tool = Tool(self.broker)

    def test_each_way_to_replace_all_settings_spares_them(self):
        tool = self.tool
        self.do("queue create jobs")
        for topic in "later", "keys", "expiring":
            self.do(f"topic create {topic}")
        ways = {"AlterConfigs": tool.replace, "a form by AlterConfigs": tool.replace_by_form,
                "a form by deletions": tool.change_by_form,
                "deletions without values": partial(tool.change_by_form, sends_values=False)}
        for kind, name, own, unknown, changed in RESOURCES:
            for number, (way, edit) in enumerate(ways.items()):
                with self.subTest(name=name, way=way):
                    settings = {**own, unknown: "3"}
                    self.assertIsNone(tool.change(kind, name, [(one, SET, settings[one]) for one in settings]))
                    before, value = tool.describe(kind, name)[0], str(2_000_000 + number)
                    self.assertIsNone(edit(kind, name, {changed: value}))
                    after, stored = tool.describe(kind, name)
                    self.assertNotIn(unknown, stored)
                    self.assertEqual(after[changed], value)
                    self.assertLessEqual({one for one in after if after[one] != before[one]}, {unknown, changed})
        self.assertIn("These settings of Kontiki stay: queue.dead.letters, queue.enable", self.broker.log_text())
        self.assertNotIn("not a queue any more", self.broker.log_text())

    def test_a_queue_ends_on_purpose_and_the_log_says_so(self):
        ways = {
            "set": lambda name: self.tool.change(TOPIC, name, [("queue.enable", SET, "false")]),
            "deleted": lambda name: self.tool.change(TOPIC, name, [("queue.enable", DELETE, "")]),
            "replaced": lambda name: self.tool.replace(TOPIC, name, {"queue.enable": "false"}),
            "unset": lambda name: self.do(f"topic alter {name} --unset queue.enable"),
            "all-unset": lambda name: self.do(f"topic alter {name}",
                                              *(f"--unset={one}" for one in self.settings(name))),
        }
        for name, end in ways.items():
            with self.subTest(way=name):
                self.do(f"queue create {name}")
                end(name)
                self.assertEqual(self.tool.describe(TOPIC, name)[0]["queue.enable"], "false")
                self.assertIn(f"The topic {name} is not a queue any more", self.broker.log_text())
        self.do("queue create gone")
        self.do("topic delete gone")
        self.assertIn("The queue gone was deleted by the client at 127.0.0.1", self.broker.log_text())

    def test_a_person_resets_one_setting_while_changing_another(self):
        self.do("topic create t -c record.ttl.enable=true")
        self.assertIsNone(self.tool.change(TOPIC, "t", [("record.ttl.enable", DELETE, ""), ("retention.ms", SET, "9")]))
        self.assertEqual(self.settings("t"), {"retention.ms": "9"})


if __name__ == "__main__":
    unittest.main()
