"""The commands say so when a rule, a quota or a position would not mean what the user expects."""
import signal
import unittest

from _cluster import HANG_SECONDS, pause_process, wait_until
from _commands import NOT_FOUND, USAGE, CommandTest

UNREACHABLE = 3


class NothingSilent(CommandTest):
    def rules(self):
        return sorted((one["allows"], one["host"]) for one in self.ask("acl list"))

    def test_a_removal_names_host_and_permission_and_lists_its_rules(self):
        self.use_secured_broker()
        for rule in ("allow", "allow --host 10.1.0.0/16", "deny --host 10.1.0.0/16", "deny --host 127.0.0.0/8"):
            self.do(f"acl {rule} Group:ops write --topic p")
        self.fails("acl remove Group:ops --allow --deny", USAGE, "--allow")
        self.fails("acl remove Group:ops --host 10.1.0.1", NOT_FOUND, "no such rule")
        count, _, rule = self.do("acl remove Group:ops --topic p --host 10.1.0.0/16 --allow").splitlines()
        self.assertEqual(count, "removed 1 rule of Group:ops")
        self.assertEqual(rule.split(), ["Group:ops", "write", "topic", "p", "10.1.0.0/16"])
        self.assertEqual(self.rules(), [(False, "10.1.0.0/16"), (False, "127.0.0.0/8"), (True, "*")])
        self.assertEqual(self.do("acl remove Group:ops --deny").count("not write"), 2)
        self.assertEqual(self.rules(), [(True, "*")])

    def test_mapped_addresses_apply_and_misplaced_groups_are_named(self):
        self.use_secured_broker()
        self.fails("acl deny group:ops write --topic p", 0, "for the group, write Group:ops")
        self.fails("quota set --user Group:ops --produce 1MB", USAGE, "a group cannot have a quota")
        self.do("user add bob", stdin="pw\n")
        for topic, host in (("one", "127.0.0.1"), ("range", "127.0.0.0/104"), ("far", "10.0.0.0/104")):
            self.do(f"topic create {topic}")
            self.do(f"acl allow bob read --topic {topic} --host ::ffff:{host}")
        self.log_in("bob", "pw")
        self.assertEqual([line.split()[0] for line in self.do("topic list").splitlines()[1:]], ["one", "range"])

    def test_a_closed_connection_points_to_the_given_configuration(self):
        self.use_secured_broker()
        (self.home / "login.conf").write_text("security.protocol=PLAINTEXT\n")
        self.fails("topic list", UNREACHABLE, "see the broker's log")

    def test_consumers_end_when_their_topic_is_made_anew(self):
        self.use(self.one_broker("--group.initial.rebalance.delay.ms", "0"))
        self.do("topic create t --partitions 1")
        self.do("produce t", stdin="old\n")
        consumers = [self.spawn("consume t"), self.spawn("consume t --group g")]
        wait_until("the group commits",
                   lambda: '"committed":1' in self.attempt("group describe g --json")[1].replace(" ", ""))
        for consumer in consumers:
            self.assertEqual(consumer.stdout.readline(), "old\n")
            pause_process(consumer)
        self.do("topic delete t")
        self.do("topic create t --partitions 1")
        self.do("produce t", stdin="a\nb\nc\n")
        for consumer in consumers:
            consumer.send_signal(signal.SIGCONT)
            self.assertIn("deleted and created again", consumer.communicate(timeout=HANG_SECONDS)[1])
            self.assertEqual(consumer.returncode, NOT_FOUND)
        self.assertEqual(self.values("t --group g"), ["a", "b", "c"])
        self.assertEqual(self.offsets("g"), [3])


if __name__ == "__main__":
    unittest.main()
