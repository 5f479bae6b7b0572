"""No answer names a topic that its user may not describe, and a rule that could never match is refused."""
import json
import struct
import unittest

from _cluster import wait_until
from _commands import CommandTest
from _http import Http, v2_type
from _login_wire import Wire, array, compact, numbers, text

NULL = numbers("i", -1)
TOPIC, GROUP = b"\2", b"\x20"


def sized(data):
    return numbers("i", len(data)) + data


def settings_of(kind, name):
    return 32, 1, array(kind + text(name) + NULL) + b"\1"


# The key, the version, the body, and whether that is flexible.
REQUESTS = {
    "Metadata": (3, 1, NULL),
    "OffsetFetch": (9, 2, text("classic") + NULL),
    "DescribeGroups": (15, 0, array(text("classic"))),
    "ListGroups": (16, 0, b""),
    "DescribeAcls": (29, 1, numbers("bhbhhbb", 1, -1, 1, -1, -1, 1, 1)),
    "DescribeConfigs of a delay": settings_of(TOPIC, "open-later"),
    "DescribeConfigs of a queue": settings_of(TOPIC, "open-jobs"),
    "DescribeConfigs of a group": settings_of(GROUP, "share"),
    "DescribeLogDirs": (35, 1, NULL),
    "ConsumerGroupDescribe": (69, 0, b"\2" + compact("modern") + b"\0", True),
    "ListConfigResources": (74, 1, b"\3" + TOPIC + GROUP, True),
    "DescribeTopicPartitions": (75, 0, b"\1" + numbers("ib", 1000, -1), True),
    "ShareGroupDescribe": (77, 1, b"\2" + compact("share") + b"\0", True),
    "DescribeShareGroupOffsets": (90, 0, b"\2" + compact("share") + b"\0\0", True),
}
ROUTES = ("/topics", "/api/topics", "/api/topics?kind=waiting", "/api/topics/open-later/settings", "/api/queues",
          "/api/queues/open-jobs", "/api/groups", "/api/group?name=classic", "/api/group?name=modern",
          "/api/group?name=share", "/api/rules")


class HiddenTopics(CommandTest):
    def setUp(self):
        super().setUp()
        self.use_secured_broker()
        self.broker, = self.brokers
        self.admin = Http(self.broker, "admin:secret")

    def wire(self, user, password):
        wire = Wire(self.broker)
        self.addCleanup(wire.close)
        return wire.as_user(user, password)

    def join_classic_group(self):
        wire, topics = self.wire("admin", "secret"), (text("secret"), text("open"))
        subscription = numbers("h", 0) + array(*topics) + sized(b"sticky: secret")
        join = text("classic") + numbers("i", 300_000) + text("") + text("consumer")
        join += array(text("range") + sized(subscription))
        answer = wait_until("the member joins", lambda: (got := wire.call(11, 0, join))[:2] == b"\0\0" and got)
        generation, leader_at = answer[2:6], 6 + len(text("range"))
        member = answer[leader_at:leader_at + 2 + struct.unpack_from(">h", answer, leader_at)[0]]
        assignment = numbers("h", 0) + array(*(one + array(numbers("i", 0)) for one in topics)) + NULL
        synced = wire.call(14, 0, text("classic") + generation + member + array(member + sized(assignment)))
        self.assertEqual(synced[:2], b"\0\0")
        wire.call(8, 2, text("classic") + generation + member + numbers("q", -1)
                  + array(text("secret") + array(numbers("iq", 0, 0) + text(""))))

    def test_no_answer_names_a_hidden_topic(self):
        self.do("queue create secret-jobs")
        for line in ("topic create open", "topic create secret -c errors.deadletterqueue.group.enable=true",
                     "topic create open-later -c delivery.topic=secret",
                     "queue create open-jobs -c queue.dead.letters=secret",
                     "group alter share --set errors.deadletterqueue.topic.name=dlq.secret-jobs",
                     "acl allow bob read --topic secret", "acl allow alice describe,describe-configs --cluster",
                     "acl allow alice all --topic open* --group *"):
            self.do(line)
        self.do("user add alice", stdin="wonderland\n")
        self.spawn("consume secret --at-most-once --share share")
        self.spawn("consume secret-jobs --at-most-once --share secret-jobs")
        consumer = self.admin.post("/consumers/modern", {}, Content_Type="application/vnd.kafka.v2+json")["instance_id"]
        self.admin.post(f"/consumers/modern/instances/{consumer}/subscription", {"topics": ["secret", "open"]},
                        Content_Type=v2_type("json"))
        self.join_classic_group()

        of_admin, of_alice = self.wire("admin", "secret"), self.wire("alice", "wonderland")
        for name, request in REQUESTS.items():
            with self.subTest(name):
                wait_until("the administrator sees the topic", lambda: b"secret" in of_admin.call(*request))
                self.assertNotIn(b"secret", of_alice.call(*request))
        alice = Http(self.broker, "alice:wonderland")
        for route in ROUTES:
            with self.subTest(route):
                wait_until("the administrator sees the topic", lambda: "secret" in json.dumps(self.admin.get(route)))
                self.assertNotIn("secret", json.dumps(alice.get(route)))
        for group in ("classic", "modern"):
            member, = alice.get(f"/api/group?name={group}")["members"]
            self.assertEqual(member["partitions"], [{"topic": "open", "partition": 0}])

    def test_errors_and_the_settings_of_sqs_name_no_hidden_topic(self):
        self.do("queue create open-letters")
        self.do("queue create secret -c queue.dead.letters=open-letters")
        policy = {"redrivePermission": "byQueue", "sourceQueueArns": ["arn:aws:sqs:us-east-1:000000000000:secret"]}
        self.admin.must("PATCH", "/api/topics/open-letters/settings",
                        {"settings": {"sqs.redrive.sources": "open,secret",
                                      "sqs.redrive.allow.policy": json.dumps(policy)}})
        self.do("acl allow alice all --topic open*")
        self.do("user add alice", stdin="wonderland\n")
        of_admin, of_alice = self.wire("admin", "secret"), self.wire("alice", "wonderland")
        self.assertIn(b"secret", of_admin.call(*settings_of(TOPIC, "open-letters")))
        shown = of_alice.call(*settings_of(TOPIC, "open-letters"))
        self.assertEqual((b"secret" in shown, b"open,(hidden)" in shown, b':(hidden)"' in shown), (False, True, True))

        # A topic that was a queue still has the setting for its dead letters.
        def enable(wire, value):
            change = array(text("queue.enable") + b"\0" + text(value))
            return wire.call(44, 0, array(TOPIC + text("open") + change) + b"\0")

        self.do("queue create open -c queue.dead.letters=secret")
        enable(of_admin, "false")
        self.assertIn(b"write --topic (hidden)`", enable(of_alice, "true"))

    def test_moves_and_elections_name_no_hidden_topic(self):
        self.broker.kill()
        self.broker.has_company = True
        self.broker.start()
        self.broker.wait_ready()
        other, = self.join([self.broker], 2, options=self.broker.options)
        self.do("topic create secret -p 2 -r 1")
        self.do("acl allow alice describe,alter --cluster")
        self.do("user add alice", stdin="wonderland\n")
        other.kill()
        of_admin, of_alice = self.wire("admin", "secret"), self.wire("alice", "wonderland")
        moves = b"".join(numbers("i", partition) + b"\3" + numbers("ii", 2, 1) + b"\0" for partition in (0, 1))
        of_admin.call(45, 0, numbers("i", 1000) + b"\2" + compact("secret") + b"\3" + moves + b"\0", True)
        for name, request in {"ListPartitionReassignments": (46, 0, numbers("i", 1000) + b"\0", True),
                              "ElectLeaders": (43, 1, b"\0" + NULL + numbers("i", 100))}.items():
            with self.subTest(name):
                wait_until("the administrator sees the topic", lambda: b"secret" in of_admin.call(*request))
                self.assertNotIn(b"secret", of_alice.call(*request))

    def test_a_star_that_is_no_wildcard_is_refused(self):
        wait_until("rules may name groups", lambda: self.attempt("acl deny Group:ext read --topic t")[0] == 0)
        for words in ("Group:ext-* read --topic t", "Group:*-ext read --topic t", "ext-* read --topic t",
                      "bob read --topic t --host 10.*", "bob read --topic *-old"):
            with self.subTest(words):
                code, _, err = self.attempt("acl deny " + words)
                self.assertNotEqual(code, 0, err)
        rule = {"user": "Group:ext-*", "operation": "read", "resource": "topic", "name": "t", "allow": False}
        self.assertIn("no wildcard", self.admin.ask("POST", "/api/rules", rule)[1]["message"])
        self.assertEqual([one["user"] for one in self.ask("acl list")], ["Group:ext"])
        self.do("acl allow *.example.com read --topic t*")


if __name__ == "__main__":
    unittest.main()
