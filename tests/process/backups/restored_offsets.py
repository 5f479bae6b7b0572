"""docs/reference/backups.md: a client with an old offset skips no restored message, and reaches no wrong job."""
import json
import unittest

from _commands import CommandTest
from confluent_kafka import Producer

GAP = 2**30


class RestoredOffsets(CommandTest):
    def places(self, topic):
        lines = self.do(f"consume {topic} -e --json").splitlines()
        return {one["value"]: one["offset"] for one in map(json.loads, lines)}

    def test_each_row_of_the_table(self):
        old, = self.use(*self.cluster(1))
        for line in "topic create trimmed", "topic create emptied", "topic create paid", "queue create jobs":
            self.do(f"{line} --partitions 1")
        for topic, start in ("trimmed", 2), ("emptied", 4):
            self.do(f"produce {topic}", stdin="a\nb\nc\nd\n")
            self.do(f"topic trim --force {topic} --before-offset {start} --yes")
        producer = Producer({"bootstrap.servers": old.kafka, "transactional.id": "payer", "log_level": 0})
        producer.init_transactions(60)
        for value in "abc":
            producer.begin_transaction()
            for topic in "paid", "jobs":
                producer.produce(topic, value)
            producer.commit_transaction(60)
        saved = self.home / "saved"
        self.do(f"backup {saved} --records")
        manifest = json.loads((saved / "cluster.json").read_text())
        emptied, = (one for one in manifest["topics"] if one["topic"] == "emptied")
        self.assertEqual(emptied["ends"], [4])
        emptied["ends"] = [1000 * GAP]  # as after years
        (saved / "cluster.json").write_text(json.dumps(manifest))

        self.use(*self.cluster(2))
        self.do(f"restore {saved}")
        self.assertEqual(self.places("trimmed"), {"c": 2, "d": 3})
        self.assertEqual(self.places("paid"), {"a": 2, "b": 3, "c": 4})
        self.assertGreater(self.places("jobs")["a"], GAP)
        for topic, gaps in ("trimmed", 1), ("paid", 1), ("jobs", 2), ("emptied", 1001):
            self.do(f"produce {topic}", stdin="new\n")
            self.assertGreaterEqual(self.places(topic)["new"], gaps * GAP)

        self.do(f"backup {saved}-again --records")
        self.use(*self.cluster(3))
        self.do(f"restore {saved}-again")
        self.assertEqual(self.values("trimmed"), ["c", "d", "new"])
        self.assertEqual(self.ask("queue describe jobs")["ready"], 4)
        self.assertEqual(self.values("jobs --share jobs"), ["a", "b", "c", "new"])

    def test_restored_acls_may_lock_the_user_out(self):
        self.use_secured_broker("--allow.everyone.if.no.acl.found", "true")
        self.do("user add mover", stdin="secret\n")
        self.do("topic create t -c message.timestamp.after.max.ms=60000")
        self.do("quota set --user shop --produce 1MB")
        self.do("acl allow shop all --topic t --cluster")
        self.do(f"backup {self.home}/saved")
        self.do("acl remove shop all --topic t --cluster")
        self.do("topic delete t")
        self.log_in("mover", "secret")
        code, out, err = self.attempt(f"restore {self.home}/saved --json")
        self.assertEqual(code, 0, err)
        self.assertEqual([json.loads(out)[part] for part in ("rules", "quotas")], [2, 1])
        self.log_in("admin", "secret")
        self.do(err.split("`")[1].removeprefix("kontiki"))
        self.assertEqual(self.settings("t"), {"message.timestamp.after.max.ms": "60000"})


if __name__ == "__main__":
    unittest.main()
