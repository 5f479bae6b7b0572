"""A tool can write back all settings that it has read, also those in which it may not see the name of a topic."""
import json

from _cluster import wait_until
from _commands import CommandTest
from _edits import GROUP, SET, TOPIC, Tool, text
from _http import Http
from _login_wire import Wire, array, numbers
from _sqs import JsonSqs, SqsError, arn, main_in_own_network
from _sqs_queues import create_probe, redrive_to, refusal_of

APPEND = 2
REFUSAL = "cannot get a value with (hidden)"


class User(Tool):
    """A tool on one connection, which may log in."""

    def __init__(self, test, broker, *login):
        super().__init__(broker)
        self.wire = Wire(broker)
        test.addCleanup(self.wire.close)
        if login:
            self.wire.as_user(*login)

    def ask(self, key, version, kind, name, rest):
        self.answer = self.wire.call(key, version, numbers("ib", 1, kind) + text(name) + rest)
        code, message = self.take(">iih")[-1], self.take_text()
        self.take(">b")
        self.take_text()
        return (message or str(code)) if code else None

    def set_all(self, kind, name, settings):
        return self.change(kind, name, [(setting, SET, value) for setting, value in settings.items()])

    def create(self, name, settings):
        entries = array(*(text(setting) + text(value) for setting, value in settings.items()))
        topic = text(name) + numbers("ih", 1, 1) + array() + entries
        self.answer = self.wire.call(19, 2, array(topic) + numbers("ib", 30_000, 0))[8 + len(text(name)):]
        code, = self.take(">h")
        return (self.take_text() or str(code)) if code else None


class AllSettings(CommandTest):
    def start(self, *options):
        self.broker, = self.use(self.one_broker(*options))
        self.tool = User(self, self.broker)
        self.do("topic create plain")

    def round_trip(self, *names):
        for name in names:
            with self.subTest(name):
                values = self.tool.describe(TOPIC, name)[0]
                for number, write in enumerate((self.tool.replace, self.tool.set_all)):
                    values["retention.bytes"] = str(1_000_000_000 + number)
                    self.assertIsNone(write(TOPIC, name, values))
                    self.assertEqual(self.tool.describe(TOPIC, name)[0], values)
                self.assertIsNone(self.tool.create("copy-" + name, values))
                self.assertEqual(self.tool.describe(TOPIC, "copy-" + name)[0], values)

    def test_of_each_kind_of_topic(self):
        self.start("--sqs-accept-unenforced", "true")
        create_probe(self.broker)
        for line in ("queue create jobs", "queue create lossy --no-dead-letters -c retention.unfinished=false",
                     "queue create keyed --ordered -p 2 -c queue.partitioners=crc32 -c key.partitioner=crc32",
                     "topic create older -c key.partitioner=per-writer",
                     "topic create letters -c errors.deadletterqueue.group.enable=true -c retention.unfinished=false"):
            self.do(line)
        sqs = JsonSqs(self.broker.http)
        sqs("CreateQueue", QueueName="dead.fifo", Attributes={"FifoQueue": "true"})
        sqs("CreateQueue", QueueName="full.fifo", tags={"a": "b"}, Attributes={
            "FifoQueue": "true", "DelaySeconds": "1", "MaximumMessageSize": "2000", "VisibilityTimeout": "9",
            "ReceiveMessageWaitTimeSeconds": "2", "ContentBasedDeduplication": "true", "Policy": "{}",
            "DeduplicationScope": "messageGroup", "FifoThroughputLimit": "perMessageGroupId", "KmsMasterKeyId": "k",
            "KmsDataKeyReusePeriodSeconds": "60", "SqsManagedSseEnabled": "true",
            "RedrivePolicy": redrive_to("dead.fifo"), "RedriveAllowPolicy": '{"redrivePermission":"denyAll"}'})
        self.round_trip("plain", "jobs", "dlq.jobs", "lossy", "keyed", "older", "letters", "dead.fifo", "full.fifo")
        # The copied defaults of a plain topic are no choices for a later queue.
        for name in "plain", "copy-plain":
            self.do(f"queue create {name} --adopt")
            values = self.tool.describe(TOPIC, name)[0]
            self.assertEqual((values["queue.dead.letters"], values["retention.unfinished"]), ("dlq." + name, "true"))
        self.do("queue create chosen --tries 5")
        self.assertEqual(self.tool.stored(TOPIC, "chosen")["queue.tries"], "5")


class HiddenNames(CommandTest):
    def setUp(self):
        super().setUp()
        self.use_secured_broker("--sqs-accept-unenforced", "true")
        self.broker, = self.brokers
        self.admin = User(self, self.broker, "admin", "secret")
        self.do("queue create secret -c sqs.sse=false")
        for line in ("queue create open-letters", "topic create open-later -c delivery.topic=secret",
                     "group alter open-group --set errors.deadletterqueue.topic.name=dlq.secret",
                     "queue create secret-source --dead-letters open-letters", "acl allow bob all --topic open*",
                     "acl allow bob all --group open*"):
            self.do(line)
        self.do("user add bob", stdin="pw\n")
        self.sqs_of_admin, self.sqs = (JsonSqs(self.broker.http, self.ask(f"user key add {user}"))
                                       for user in ("admin", "bob"))
        self.policies = {
            "RedrivePolicy": redrive_to("secret", 3),
            "RedriveAllowPolicy": json.dumps({"redrivePermission": "byQueue",
                                              "sourceQueueArns": [arn("open-letters"), arn("secret-later")]}),
            "Policy": json.dumps({"Resource": [arn("open"), arn("secret")], "Principal": "arn:aws:iam::1:root"})}
        self.sqs_of_admin("CreateQueue", QueueName="open", Attributes=self.policies)
        self.sqs_of_admin("StartMessageMoveTask", SourceArn=arn("open-letters"), DestinationArn=arn("secret"))
        wait_until("the task ends", lambda: "COMPLETED" in self.admin.stored(TOPIC, "open-letters")["sqs.move.task"])
        self.bob = User(self, self.broker, "bob", "pw")

    def test_a_hidden_name_stays_or_is_refused(self):
        bob, http = self.bob, Http(self.broker, "bob:pw")

        def patch(_, name, settings):
            status, answer = http.ask("PATCH", f"/api/topics/{name}/settings", {"settings": settings})
            return answer["message"] if status >= 400 else None

        for kind, name, count in ((TOPIC, "open", 5), (TOPIC, "open-later", 1), (TOPIC, "open-letters", 1),
                                  (GROUP, "open-group", 1)):
            before, (values, shown) = self.admin.describe(kind, name)[0], bob.describe(kind, name)
            self.assertNotIn("secret", json.dumps(values))
            hidden = {setting: value for setting, value in shown.items() if "(hidden)" in value}
            self.assertEqual(len(hidden), count, hidden)
            for write in (bob.replace, bob.set_all, *([patch] if kind == TOPIC else [])):
                with self.subTest(name=name, way=write.__name__):
                    self.assertIsNone(write(kind, name, values if kind == TOPIC else shown))
                    for setting, value in hidden.items():
                        self.assertIsNotNone(write(kind, name, {setting: value + ",open"}))
                    self.assertEqual(self.admin.describe(kind, name)[0], before)
            for setting, value in hidden.items():
                with self.subTest(name=name, setting=setting):
                    self.assertIn(REFUSAL, self.admin.set_all(kind, name, {setting: value}))
                    self.assertIn(REFUSAL, bob.change(kind, name, [(setting, APPEND, value)]))
                    if kind == TOPIC:
                        self.assertIn(REFUSAL, bob.create("open-copy", {setting: value}))
        self.assertEqual(http.must("PATCH", "/api/queues/open", {"dead_letters": "(hidden)", "tries": 7})["tries"], 7)
        self.assertIsNone(bob.change_by_form(TOPIC, "open-later", {"retention.ms": "9000"}))
        self.assertEqual(self.admin.stored(TOPIC, "open")["queue.dead.letters"], "secret")
        self.assertEqual(self.admin.stored(TOPIC, "open-later")["delivery.topic"], "secret")

    def test_sqs_names_no_hidden_topic(self):
        everything = {"QueueUrl": "open", "AttributeNames": ["All"]}
        for action, arguments in (("GetQueueAttributes", everything),
                                  ("ListDeadLetterSourceQueues", {"QueueUrl": "open-letters"}),
                                  ("ListMessageMoveTasks", {"SourceArn": arn("open-letters")})):
            with self.subTest(action):
                self.assertIn("secret", json.dumps(self.sqs_of_admin(action, **arguments)))
                self.assertNotIn("secret", json.dumps(self.sqs(action, **arguments)))
        shown = self.sqs("GetQueueAttributes", **everything)["Attributes"]
        self.assertEqual(shown["Policy"], self.policies["Policy"].replace("secret", "(hidden)"))
        for name in self.policies:
            with self.subTest(name):
                self.sqs("SetQueueAttributes", QueueUrl="open", Attributes={name: shown[name]})
                self.sqs("CreateQueue", QueueName="open", Attributes={name: self.policies[name]})
                with self.assertRaisesRegex(SqsError, "other attributes") as refusal:
                    self.sqs("CreateQueue", QueueName="open", Attributes={name: ""})
                self.assertNotIn("secret", str(refusal.exception))
                self.assertIsNotNone(refusal_of(self.sqs, "SetQueueAttributes", QueueUrl="open",
                                                Attributes={name: " " + shown[name].replace("3", "4")}))
        after = self.sqs_of_admin("GetQueueAttributes", **everything)["Attributes"]
        self.assertEqual({name: after[name] for name in self.policies}, self.policies)


if __name__ == "__main__":
    main_in_own_network()
