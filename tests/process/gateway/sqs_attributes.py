"""The attributes of SQS's queues: they read back, policies are obeyed or named as idle, and no change is lost."""
import json
from concurrent.futures import ThreadPoolExecutor

from _cluster import HANG_SECONDS, wait_until
from _sqs import JsonSqs, arn, main_in_own_network
from _sqs_queues import QueuesTest, redrive_to, refusal_of

SWITCH = ("--sqs-accept-unenforced", "true")
FOREIGN = "arn:aws:sqs:eu-west-1:123456789012:"
NUMBERS = {"DelaySeconds": "7", "MaximumMessageSize": "2048", "MessageRetentionPeriod": "1209600",
           "ReceiveMessageWaitTimeSeconds": "20", "VisibilityTimeout": "43200"}
FIFO = {"ContentBasedDeduplication": "true", "DeduplicationScope": "messageGroup",
        "FifoThroughputLimit": "perMessageGroupId"}
UNENFORCED = {"Policy": '{\n  "Version": "2012-10-17", "Id": "ä", "Statement": []\n}\n', "KmsMasterKeyId": "alias/a",
              "KmsDataKeyReusePeriodSeconds": "600", "SqsManagedSseEnabled": "true"}
ALWAYS_ACCEPTED = [
    *NUMBERS.items(), ("FifoQueue", "false"), ("ContentBasedDeduplication", "false"),
    ("KmsDataKeyReusePeriodSeconds", "300"), ("SqsManagedSseEnabled", "false"),
    ("RedrivePolicy", f' {{"maxReceiveCount": "3", "deadLetterTargetArn": "{FOREIGN}letters"}}\n'),
    ("RedriveAllowPolicy", '{"redrivePermission":"allowAll"}'),
    ("RedriveAllowPolicy", '{ "redrivePermission": "denyAll" }'),
    ("RedriveAllowPolicy", f'{{"sourceQueueArns": ["{FOREIGN}b", "{FOREIGN}a"], "redrivePermission": "byQueue"}}')]


def allowing(*names):
    if not names:
        return json.dumps({"redrivePermission": "denyAll"})
    return json.dumps({"redrivePermission": "byQueue", "sourceQueueArns": [arn(name) for name in names]})


class Attributes(QueuesTest):
    def check_read_back(self, rows, ending=""):
        for number, (name, value) in enumerate(rows):
            with self.subTest(name=name, value=value):
                made = self.create(f"made-{number}{ending}", **{name: value})
                changed = self.create(f"changed-{number}{ending}")
                self.assertIsNone(self.change(changed, **{name: value}))
                self.assertEqual([self.shown(queue).get(name) for queue in (made, changed)], [value, value])
                self.create(made, **{name: value})

    def test_an_attribute_reads_back_or_is_refused(self):
        self.use(self.one_broker())
        self.create("letters")
        self.check_read_back(ALWAYS_ACCEPTED)
        self.check_read_back(FIFO.items(), ".fifo")
        for name, value in UNENFORCED.items():
            for refusal in (self.change("letters", **{name: value}),
                            refusal_of(self.sqs, "CreateQueue", QueueName="new", Attributes={name: value})):
                self.assertRegex(str(refusal), f"UnsupportedOperation.*{name}.*--sqs-accept-unenforced true")

        # The same meaning in other words is no other queue, and a command's change shows.
        self.create("jobs", RedrivePolicy=redrive_to("letters", "3"))
        self.create("jobs", RedrivePolicy=redrive_to("letters", 3), KmsDataKeyReusePeriodSeconds="300",
                    RedriveAllowPolicy='{"redrivePermission":"allowAll"}')
        self.assertEqual(self.do("queue alter jobs --tries 9")[0], 0)
        self.assertEqual(json.loads(self.shown("jobs")["RedrivePolicy"])["maxReceiveCount"], 9)

    def test_unenforced_attributes_are_stored_with_a_warning(self):
        self.use(self.one_broker(*SWITCH))
        self.check_read_back(UNENFORCED.items())
        for name, value in (("Policy", "[]"), ("Policy", json.dumps({"Id": "x" * 5000})),
                            ("KmsDataKeyReusePeriodSeconds", "59"), ("SqsManagedSseEnabled", "yes")):
            self.assertEqual(self.change("probe", **{name: value}).name, "InvalidAttributeValue")
        self.assertIsNone(self.change("made-0", Policy=""))
        self.assertNotIn("Policy", self.shown("made-0"))

        def wait_for_warnings(times):
            lines = [f"queue '{kind}-{number}' shows attributes that have no effect: {name}."
                     for number, name in enumerate(UNENFORCED) for kind in ("made", "changed")][1:]
            wait_until("each queue has its warning", lambda: all(
                self.broker.log_text().count(line) == times for line in lines), HANG_SECONDS)
        wait_for_warnings(1)
        self.assertEqual(self.broker.stop(), 0)
        self.broker.start()
        wait_for_warnings(2)
        self.assertNotIn("queue 'probe' shows", self.broker.log_text())

    def test_the_redrive_allow_policy_binds_every_way_to_name_a_dead_letter_queue(self):
        self.use(self.one_broker())
        self.create("closed", RedriveAllowPolicy=allowing())
        ways = {
            "create": lambda name, target: str(refusal_of(self.sqs, "CreateQueue", QueueName=name, Attributes={
                "RedrivePolicy": redrive_to(target)}) or ""),
            "set": lambda name, target: str(self.change(self.create(name), RedrivePolicy=redrive_to(target)) or ""),
            "command": lambda name, target: self.do(f"queue create {name} --dead-letters {target}")[2],
            "alter": lambda name, target: self.do(f"queue alter {self.create(name)} --dead-letters {target}")[2],
            "setting": lambda name, target: self.do(
                f"topic alter {self.create(name)} --set queue.dead.letters={target}")[2]}
        self.create("choosy", RedriveAllowPolicy=allowing(*ways))
        for name, way in ways.items():
            with self.subTest(way=name):
                self.assertIn("RedriveAllowPolicy", way(name, "closed"))
                self.assertIn("RedriveAllowPolicy", way(name + "-2", "choosy"))
                self.assertNotIn("RedriveAllowPolicy", way(name, "choosy"))
        self.assertEqual(len(self.sqs("ListDeadLetterSourceQueues", QueueUrl="choosy")["queueUrls"]), len(ways))
        self.assertIn("shuts out", str(self.change("choosy", RedriveAllowPolicy=allowing("create"))))
        self.assertIsNone(self.change("closed", RedriveAllowPolicy=""))
        self.assertEqual(ways["set"]("set", "closed"), "")
        for wrong in ("[]", '{"redrivePermission":"byQueue"}', allowing(*"abcdefghijk"), allowing("a,b"),
                      allowing("a").replace("byQueue", "allowAll")):
            self.assertEqual(self.change("probe", RedriveAllowPolicy=wrong).name, "InvalidAttributeValue", wrong)

    def test_keep_leaves_the_retention_period(self):
        self.use(self.one_broker())
        self.create("jobs", MessageRetentionPeriod="3600")
        for keep, is_obeyed in ("5m", True), ("1h", True), ("2h", False), ("forever", False):
            code, _, error = self.do(f"queue alter jobs --keep {keep}")
            self.assertEqual((code == 0, "MessageRetentionPeriod" not in error), (is_obeyed, is_obeyed), error)
            self.assertEqual(self.shown("jobs")["MessageRetentionPeriod"], "3600")

    def test_changes_at_the_same_moment_all_take_effect(self):
        brokers = self.cluster(1, 2, 3)
        self.use(*brokers)
        clients = [JsonSqs(broker.http) for broker in brokers]
        old, new = ({f"{age}-{number}": "x" for number in range(10)} for age in ("old", "new"))
        self.sqs("CreateQueue", QueueName="jobs", tags=old)

        def at_once(ways, calls):
            with ThreadPoolExecutor(len(calls)) as pool:
                asked = [pool.submit(refusal_of, ways[number % len(ways)], action, **arguments)
                         for number, (action, arguments) in enumerate(calls)]
            return [one.result() and one.result().name for one in asked]
        for ways, before, after in (clients, old, new), (clients[:1], new, old):
            calls = [*(("TagQueue", {"Tags": {key: "x"}}) for key in after),
                     *(("UntagQueue", {"TagKeys": [key]}) for key in before),
                     *(("SetQueueAttributes", {"Attributes": dict([one])}) for one in NUMBERS.items())]
            self.assertEqual(set(at_once(ways, [(action, {"QueueUrl": "jobs", **more}) for action, more in calls])),
                             {None})
            wait_until("all changes show", lambda: self.sqs("ListQueueTags", QueueUrl="jobs").get("Tags") == after and
                       NUMBERS.items() <= self.shown("jobs").items(), HANG_SECONDS)

        self.create("origin", RedrivePolicy=redrive_to(self.create("letters")))
        for _ in range(10):
            self.sqs("SendMessageBatch", QueueUrl="letters",
                     Entries=[{"Id": str(number), "MessageBody": "x"} for number in range(10)])
        task = {"SourceArn": arn("letters"), "DestinationArn": arn("jobs"), "MaxNumberOfMessagesPerSecond": 1}
        self.assertCountEqual(at_once(clients, [("StartMessageMoveTask", task)] * 6),
                              [None] + ["UnsupportedOperation"] * 5)


if __name__ == "__main__":
    main_in_own_network()
