"""`kontiki backup` of one cluster, and `kontiki restore` into another."""
import json
import shutil
import unittest

from _commands import DAMAGED, NOT_FOUND, REFUSED, USAGE, CommandTest, hours_ago


class Backup(CommandTest):
    def back_up_and_lose_cluster(self, flags=""):
        self.saved = self.home / "saved"
        self.do(f"backup {self.saved} {flags}")
        self.fails(f"backup {self.saved}", USAGE, "not an empty folder")
        self.brokers[-1].kill()
        shutil.rmtree(self.brokers[-1].data)

    def edit_first_topic(self, **changes):
        manifest = json.loads((self.saved / "cluster.json").read_text())
        manifest["topics"][0].update(changes)
        (self.saved / "cluster.json").write_text(json.dumps(manifest))

    def test_groups_go_on_at_the_same_message(self):
        self.use(self.one_broker())
        self.do("topic create t -p 2 --set retention.ms=30d --set message.timestamp.type=LogAppendTime")
        self.do("produce t -p 0 -H a=b", stdin="trimmed\na\n")
        self.begin_transaction("x", "t", "aborted").abort_transaction()
        self.do("produce t -p 0", stdin=b"b\nc\xff\n")
        self.do("produce t -p 1", stdin="z\n")
        self.do("group reset-offsets early -t t --to-earliest")
        self.do("topic trim t -p 0 --before-offset 1")
        self.do("group reset-offsets middle -t t --to-offset 5")
        self.do("consume t --at-most-once --share workers -e")
        records, settings = self.records("t"), self.settings("t")
        self.assertEqual(len(records), 4)
        self.back_up_and_lose_cluster()
        self.use(self.one_broker())
        self.do(f"restore {self.saved}")
        self.assertEqual((self.records("t"), self.settings("t")), (records, settings))
        self.assertEqual([self.offsets(one) for one in ("early", "middle")], [[3, 0], [5, 1]])
        self.do("produce t -p 0", stdin="new\n")
        self.assertEqual(self.values("t --share workers"), ["new"])
        self.fails(f"restore {self.saved}", REFUSED, "exists already")

    def test_brokers_without_acls_get_no_message_of_a_backup_with_rules(self):
        self.use_secured_broker()
        self.do("acl deny bob read --topic t")
        self.do("produce t", stdin="secret\n")
        self.back_up_and_lose_cluster()
        self.use(self.one_broker())
        for flags in "--dry-run", "":
            self.fails(f"restore {self.saved} {flags}", REFUSED, "--users FILE --acls true")
        self.assertEqual(self.ask("topic list"), [])
        self.assertEqual(self.ask(f"restore {self.saved} --without-rules")["rules"], 0)
        self.assertEqual(self.values("t"), ["secret"])

    def test_a_copy_denies_what_its_original_denies(self):
        self.use_secured_broker()
        self.do("user add bob", stdin="builder\n")
        self.do("queue create payroll")
        for topic in "payroll", "dlq.payroll":
            self.do(f"produce {topic}", stdin="secret\n")
        self.do(f"backup {self.home}/saved")
        self.do("acl allow bob read --topic *")
        self.do("acl deny bob read --topic payroll --topic dlq.pay*")
        rules = self.ask("acl list")
        self.fails(f"restore {self.home}/saved --topic payroll --as old --dry-run", 0, "would get 2 ACLs")
        self.do(f"restore {self.home}/saved --topic payroll --as open --without-rules")
        self.assertEqual(self.ask("acl list"), rules)
        self.assertIn("and 2 rules", self.do(f"restore {self.home}/saved --topic payroll --as old"))
        self.log_in("bob", "builder")
        for topic in "old", "dlq.old":
            self.fails(f"consume {topic} -e", REFUSED, "AUTHORIZATION_FAILED")
        self.assertEqual(self.values("open"), ["secret"])

    def test_rules_return_and_users_are_listed(self):
        self.use_secured_broker()
        self.do("user add bob", stdin="builder\n")
        self.do("acl deny bob read,write --topic t-* --host 127.0.0.1")
        self.do("produce t", stdin="a\n")
        self.do("group reset-offsets g -t t --to-latest")
        rules = self.ask("acl list")
        self.back_up_and_lose_cluster("--no-records")
        self.use_secured_broker()
        self.assertEqual(self.ask(f"restore {self.saved}")["users_without_password"], ["bob"])
        self.assertEqual((self.ask("acl list"), self.values("t"), self.offsets("g")), (rules, [], [0]))

    def test_old_records_and_foreign_settings(self):
        self.use(self.one_broker())
        self.send("t", {"value": "old", "timestamp_ms": hours_ago(48)})
        self.back_up_and_lose_cluster()
        self.edit_first_topic(settings={"retention.ms": "1000", "message.timestamp.before.max.ms": "5", "foreign": "1"},
                              inherited={"cleanup.policy": "delete", "max.message.bytes": "10"}, replication_factor=3)
        self.use(self.one_broker())
        self.fails(f"restore {self.saved}", REFUSED, "--replication-factor 1")
        self.fails(f"restore {self.saved} -r 1 --keep-expired", REFUSED, "foreign")
        self.assertEqual(self.values("t"), ["old"])
        self.assertEqual(self.settings("t"),
                         {"retention.ms": "-1", "message.timestamp.before.max.ms": "5", "max.message.bytes": "10"})

    def test_delayed_messages_are_not_delivered_again(self):
        self.use(self.one_broker())
        self.do("produce later", stdin="delivered long ago\n")
        self.back_up_and_lose_cluster()
        self.edit_first_topic(settings={"delivery.topic": "t"})
        self.use(self.one_broker())
        self.fails(f"restore {self.saved}", REFUSED, "delivered again")
        self.assertEqual(self.settings("later"), {"retention.ms": "-1", "retention.bytes": "-1"})

    def test_a_damaged_backup_changes_nothing(self):
        self.use(self.one_broker())
        self.do("produce t", stdin="first\nsecond\n")
        self.back_up_and_lose_cluster()
        self.use(self.one_broker())
        file = self.saved / "records/t.jsonl"
        whole = file.read_text()
        for damaged in whole.replace("first", "fyrst"), whole.splitlines()[0], whole[:-9]:
            file.write_text(damaged)
            self.fails(f"restore {self.saved}", DAMAGED, "t.jsonl is damaged")
        self.edit_first_topic(topic="../t")
        self.fails(f"restore {self.saved}", DAMAGED, "valid topic name")
        self.fails(f"restore {self.home}", NOT_FOUND, "not a finished backup")
        self.assertEqual(self.ask("topic list"), [])


if __name__ == "__main__":
    unittest.main()
