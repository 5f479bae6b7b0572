"""One key has one partition, whichever of Kontiki's writers sends it. See docs/reference/commands.md."""
import json
import unittest

from confluent_kafka.admin import AdminClient, ConfigResource

from _cluster import HANG_SECONDS, wait_until
from _commands import REFUSED, CommandTest
from _http import Http, v2_type

KEYS = [f"user-{number}" for number in range(20)]
LINES = "".join(f"{key}:v\n" for key in KEYS)


class KeyPartitioner(CommandTest):
    def start(self):
        self.broker, = self.use(self.one_broker("--num.partitions", "7"))

    def rule(self, topic):
        return next(one for one in self.ask(f"topic settings {topic}") if one["name"] == "key.partitioner")

    def places(self, topic):
        return {(one["key"], one["partition"]) for one in self.records(topic)}

    def places_of_librdkafka(self, partitioner):
        self.kcat(self.broker, "-P", "-t", partitioner, "-K:", "-X", f"partitioner={partitioner}", stdin=LINES.encode())
        return self.places(partitioner)

    def post(self, topic, http=None):
        records = [{"key": key, "value": "v"} for key in KEYS]
        (http or Http(self.broker)).post(f"/topics/{topic}", {"records": records}, Content_Type=v2_type("text"))

    def test_all_writers_follow_the_topic(self):
        self.start()
        self.do("topic create crc -c key.partitioner=crc32")
        for topic, theirs in ("made-by-its-first-use", "murmur2"), ("crc", "consistent"):
            self.do(f"produce {topic} -K :", stdin=LINES)
            self.post(topic)
            for key in KEYS:
                Http(self.broker).post(f"/api/topics/{topic}/messages", {"key": key, "value": "v"})
            self.do(f"topic create dlq.{topic} -p 1")
            self.do(f"produce dlq.{topic} -K : -H __dlq.errors.topic={topic}", stdin=LINES)
            self.do(f"dlq redrive dlq.{topic}")
            self.assertEqual(len(self.records(topic)), 4 * len(KEYS))
            self.assertEqual(self.places(topic), self.places_of_librdkafka(theirs), topic)

    def test_each_writer_keeps_its_way_on_an_older_topic(self):
        self.start()
        for topic in "command", "http":
            self.do(f"topic create {topic} -c key.partitioner=per-writer")
        self.do("produce command -K :", stdin=LINES)
        self.post("http")
        self.assertEqual(self.places("command"), self.places_of_librdkafka("consistent"))
        self.assertEqual(self.places("http"), self.places_of_librdkafka("murmur2"))

    def test_only_a_new_value_changes_the_rule(self):
        self.start()
        admin = AdminClient({"bootstrap.servers": self.broker.kafka})
        for value in "murmur2", "per-writer", "crc32":
            self.do(f"topic create {value} -c key.partitioner={value} -c retention.ms=1d")
            replacement = ConfigResource("topic", value, set_config={"segment.ms": "1000"})
            admin.alter_configs([replacement])[replacement].result(HANG_SECONDS)
            if value == "crc32":
                self.fails("topic alter crc32 --unset key.partitioner", REFUSED, "keys would move")
            else:
                self.do(f"topic alter {value} --unset key.partitioner")
                self.assertEqual(self.settings(value), {"segment.ms": "1000"}, "tools copy these to Kafka")
            self.assertEqual(self.rule(value)["value"], value)
        self.do("topic alter per-writer --set key.partitioner=murmur2")
        wait_until("the rule is set", lambda: self.rule("per-writer")["value"] == "murmur2")

    def test_a_restore_keeps_the_rule_also_of_an_older_backup(self):
        self.start()
        rules = {"murmur2": "murmur2", "crc32": "crc32", "per-writer": "per-writer", "old": "murmur2"}
        for topic, value in rules.items():
            self.do(f"topic create {topic} -p 1 -c key.partitioner={value}")
        self.do("backup", str(self.home / "saved"))
        file = self.home / "saved" / "cluster.json"
        manifest = json.loads(file.read_text())
        del next(one for one in manifest["topics"] if one["topic"] == "old")["inherited"]["key.partitioner"]
        file.write_text(json.dumps(manifest))
        self.do("topic delete", *rules)
        self.do("restore", str(self.home / "saved"))
        self.assertEqual({topic: self.rule(topic)["value"] for topic in rules}, {**rules, "old": "per-writer"})

    def test_the_right_to_write_is_enough(self):
        self.use_secured_broker()
        self.do("user add bob", stdin="builder\n")
        self.do("topic create t -p 7 -c key.partitioner=murmur2")
        self.do("topic create crc -p 7 -c key.partitioner=crc32")
        self.do("acl allow bob write --topic *")
        self.log_in("bob", "builder")
        for topic in "t", "crc":
            self.do(f"produce {topic} -K :", stdin=LINES)
            self.post(topic, Http(self.brokers[0], "bob:builder"))
        self.fails("topic settings t", REFUSED, "lacks the permission")
        self.log_in("admin", "secret")
        self.assertEqual([len(self.places(topic)) for topic in ("t", "crc")], [len(KEYS)] * 2)


if __name__ == "__main__":
    unittest.main()
