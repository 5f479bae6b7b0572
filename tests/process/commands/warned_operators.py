"""Commands and brokers warn where a check, a setting or a deletion does less than it seems to."""
import json
import unittest

from _cluster import wait_until
from _mirrors import MirrorTest


class WarnedOperators(MirrorTest):
    def warning(self, line, *words):
        code, _, err = self.attempt(line, *words)
        self.assertEqual(code, 0, err)
        return err

    def checked(self, *flags):
        code, _, err = self.try_kontiki("server", "--check", *flags)
        self.assertEqual(code, 0, err)
        return err

    def logins(self):
        (self.home / "users").write_text("admin:secret\n")
        return "--users", str(self.home / "users"), "--acls", "true"

    def test_a_key_that_no_variable_holds(self):
        self.use(self.one_broker())
        self.do("queue create q")
        for key, warnings in ("plain", 0), ("\0avro", 1):
            self.do("produce q --input json", stdin=(json.dumps({"key": key, "value": "v"}) + "\n") * 2)
            self.assertEqual(self.warning("queue work q -e --exec true").count("KONTIKI_KEY is empty"), warnings)

    def test_a_drain_that_sees_only_some_topics(self):
        brokers = self.use(*self.make_brokers(1, 2, 3, options=self.logins()))
        for broker in brokers:
            broker.start()
        for broker in brokers:
            broker.wait_ready()
        self.log_in("admin", "secret")
        self.do("cluster health --wait")
        self.do("user add oncall", stdin="secret\n")
        self.do("acl allow oncall describe --cluster")
        self.assertNotIn("every topic", self.warning("cluster drain 1"))
        self.log_in("oncall", "secret")
        self.assertEqual(self.warning("cluster drain 1").count("may not describe every topic"), 1)

    def test_a_promoted_topic_of_a_running_mirror(self):
        self.start_source()
        self.start_target()
        with self.source():
            for topic in "early", "late":
                self.do(f"produce {topic}", stdin="v\n")
        self.create_mirror()
        for topic in "early", "late":
            self.await_copy(topic)
        self.do("mirror promote old --topics early")
        self.assertIn("'old' copies early again", self.warning("topic delete early"))
        self.do("mirror promote old --force")
        self.assertEqual(self.warning("topic delete late"), "")

    def test_delayed_messages_from_a_topic_that_has_grown(self):
        broker, = self.use(self.one_broker())
        self.do("topic create now -p 2")
        self.do("topic create later --set delivery.topic=now")
        self.assertIn("First give that topic 3 partitions", self.attempt("topic alter now --partitions 3")[2])
        for count in 0, 1:
            for value in "ab":
                self.do("produce later -p 0", stdin=f"{value}{count}\n")
                wait_until("it is delivered", lambda: f"{value}{count}" in self.do("consume now -e"))
            self.assertEqual(broker.log_text().count("later-0 delivers to the topic now"), count)
            self.do(f"topic alter later --partitions {3 + count}")

    def test_settings_that_let_in_too_many(self):
        self.assertIn("may change the rules", self.checked(*self.logins(), "--allow.everyone.if.no.acl.found", "true"))
        self.assertNotIn("may change the rules", self.checked(*self.logins()))


if __name__ == "__main__":
    unittest.main()
