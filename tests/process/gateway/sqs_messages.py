"""SQS's messages: FIFO groups and their dead letters, traces, and signed calls through proxies."""
import json
from itertools import product
from pathlib import Path

import boto3
from botocore.exceptions import ClientError

from _cluster import HANG_SECONDS, wait_until
from _sqs import REGION, JsonSqs, SqsError, arn, main_in_own_network
from _sqs_queues import QueuesTest, redrive_to, refusal_of


def bodies(messages):
    return [one["Body"] for one in messages]


def entry(name, group="g"):
    return {"Id": name, "MessageBody": name, "MessageGroupId": group, "MessageDeduplicationId": name}


class Messages(QueuesTest):
    def setUp(self):
        super().setUp()
        self.use(self.one_broker())

    def send(self, queue, *entries):
        self.assertEqual(self.sqs("SendMessageBatch", QueueUrl=queue, Entries=entries)["Failed"], [])

    def test_ten_groups_keep_ten_workers_busy(self):
        for padding in 0, 20_000:  # large messages are far apart in the log
            queue = self.create(f"orders-{padding}.fifo", VisibilityTimeout="600")
            for turn in range(10):
                self.send(queue, *({**entry(f"{group}-{turn}", str(group)), "MessageBody": str(turn) + " " * padding}
                                   for group in range(10)))
            for group in range(10):
                got = [(one["Attributes"]["MessageGroupId"], int(one["Body"])) for one in self.receive(queue)]
                self.assertEqual(got, [(str(group), turn) for turn in range(10)])

    def test_a_batch_with_an_entry_that_lacks_an_id_stores_nothing(self):
        queue = self.create("orders.fifo")
        for field, value, code in (("MessageGroupId", None, "MissingParameter"),
                                   ("MessageGroupId", "", "InvalidParameterValue"),
                                   ("MessageDeduplicationId", None, "InvalidParameterValue"),
                                   ("MessageDeduplicationId", "", "InvalidParameterValue")):
            entries = [entry("a"), {**entry("b"), field: value}, entry("c")]
            self.assertEqual(refusal_of(self.sqs, "SendMessageBatch", QueueUrl=queue, Entries=entries).name, code)
        self.assertEqual(self.counts(queue), [0, 0, 0])

    def test_no_letter_is_dropped_on_its_way_back(self):
        def by_hand(letters, queue):
            for letter in self.receive(letters):
                ids = {name: letter["Attributes"][name] for name in ("MessageGroupId", "MessageDeduplicationId")}
                self.assertEqual(ids["MessageDeduplicationId"], letter["MessageId"])
                for _ in range(2):  # a script that starts again repeats nothing
                    self.sqs("SendMessage", QueueUrl=queue, MessageBody=letter["Body"], **ids)
                self.sqs("DeleteMessage", QueueUrl=letters, ReceiptHandle=letter["ReceiptHandle"])

        def by_task(letters, _):
            wait_until("the task starts", lambda: not refusal_of(
                self.sqs, "StartMessageMoveTask", SourceArn=arn(letters)), HANG_SECONDS)

        def by_command(letters, _):
            self.kontiki("dlq", "redrive", letters, "-b", self.broker.kafka)
        for way, scope in product((by_hand, by_task, by_command), ("queue", "messageGroup")):
            with self.subTest(way=way.__name__, scope=scope):
                letters = self.create(f"dead-{way.__name__}-{scope}.fifo")
                queue = self.create(f"{way.__name__}-{scope}.fifo", DeduplicationScope=scope,
                                    RedrivePolicy=redrive_to(letters), VisibilityTimeout="0")
                self.send(queue, entry("a"), entry("b"))
                for _ in range(2):
                    self.assertEqual(bodies(self.receive(queue)), ["a", "b"])
                    self.wait_for_counts(letters, 2, 0, 0)
                    way(letters, queue)
                    self.wait_for_counts(queue, 2, 0, 0)
                    self.wait_for_counts(letters, 0, 0, 0)

    def test_a_message_whose_dead_letter_queue_is_gone_is_counted_and_goes_on(self):
        endings = {"removed": lambda queue, _: self.assertIsNone(self.change(queue, RedrivePolicy="")),
                   "anew": lambda _, letters: self.create(letters),
                   "other": lambda queue, letters: self.assertIsNone(
                       self.change(queue, RedrivePolicy=redrive_to(self.create("other-" + letters))))}
        for name, ending in endings.items():
            with self.subTest(ending=name):
                letters = self.create(f"dead-{name}.fifo")
                queue = self.create(f"{name}.fifo", RedrivePolicy=redrive_to(letters))
                self.send(queue, entry("a"), entry("b"))
                self.sqs("DeleteQueue", QueueUrl=letters)
                self.assertEqual(bodies(self.receive(queue, MaxNumberOfMessages=1, VisibilityTimeout=0)), ["a"])
                wait_until("its lock has ended", lambda: json.loads(
                    self.do(f"queue describe {queue} --json")[1])["dead"] == 1, HANG_SECONDS)
                self.assertEqual(self.counts(queue), [1, 1, 0])
                ending(queue, letters)
                self.assertEqual(bodies(self.receive(queue)), ["a", "b"] if name == "removed" else ["b"])
                if name != "removed":
                    self.wait_for_counts(letters if name == "anew" else "other-" + letters, 1, 0, 0)

    def test_a_trace_passes_through_the_queue(self):
        queue = self.create("jobs")
        own = {"MessageSystemAttributes": {"AWSTraceHeader": {"DataType": "String", "StringValue": "Root=own"}}}

        def send(action, trace, **arguments):
            return self.sqs.post(json.dumps({"QueueUrl": queue, **arguments}).encode(),
                                 {"X-Amz-Target": f"AmazonSQS.{action}", "X-Amzn-Trace-Id": trace})
        self.assertNotIn("MD5OfMessageSystemAttributes", send("SendMessage", "Root=1", MessageBody="x"))
        send("SendMessage", "Root=2", MessageBody="x", **own)
        send("SendMessageBatch", "Root=3",
             Entries=[{"Id": "a", "MessageBody": "x"}, {"Id": "b", "MessageBody": "x", **own}])
        with self.assertRaisesRegex(SqsError, "X-Amzn-Trace-Id may have 4096 bytes"):
            send("SendMessage", "x" * 4097, MessageBody="x")
        self.assertEqual([one["Attributes"]["AWSTraceHeader"] for one in self.receive(queue)],
                         ["Root=1", "Root=own", "Root=3", "Root=own"])


class Signatures(QueuesTest):
    def setUp(self):
        super().setUp()
        users, settings = Path(self.folder, "users"), Path(self.folder, "admin.conf")
        users.write_text("admin:secret\n")
        settings.write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=admin\n"
                            "sasl.password=secret\n")
        self.broker = self.one_broker("--users", str(users))
        self.key = json.loads(wait_until("keys are on", lambda: self.do(f"user key add admin --json -F {settings}")[1]))
        self.sqs = JsonSqs(self.broker.http, self.key)

    def test_a_signature_holds_behind_a_proxy(self):
        """Each request goes to the broker, with the headers that a proxy would give it."""
        self.create("jobs")
        body, inner = b'{"QueueName": "jobs"}', self.broker.http
        for used, host, forwarded, port in (("mq.test:8080", "mq.test:8080", None, None),
                                            ("mq.test:8080", "mq.test:8080", "mq.test", None),
                                            ("mq.test:8080", "mq.test:8080", "mq.test", "8080"),
                                            ("mq.test:8080", "mq.test:8080", "proxy.test", None),
                                            ("mq.test:8080", inner, "mq.test:8080", "8080"),
                                            ("mq.test:8080", inner, "mq.test", "8080, 80"),
                                            ("mq.test", inner, "mq.test", "8080")):
            with self.subTest(used=used, host=host, forwarded=forwarded, port=port):
                added = {"Host": host, "X-Forwarded-Host": forwarded, "X-Forwarded-Port": port}
                added = {name: value for name, value in added.items() if value}
                answer = self.sqs.post(body, {**JsonSqs(used, self.key).signed("GetQueueUrl", body), **added})
                self.assertEqual(answer["QueueUrl"], f"http://{used}/000000000000/jobs")
                with self.assertRaisesRegex(SqsError, "SignatureDoesNotMatch"):
                    self.sqs.post(body, {**JsonSqs("other.test", self.key).signed("GetQueueUrl", body), **added})

    def test_sts_names_the_user_of_a_key(self):
        def identity(secret):
            sts = boto3.client("sts", endpoint_url=f"http://{self.broker.http}", region_name=REGION,
                               aws_access_key_id=self.key["id"], aws_secret_access_key=secret)
            self.addCleanup(sts.close)
            return sts.get_caller_identity()
        answer = identity(self.key["secret"])
        self.assertEqual([answer[name] for name in ("Account", "UserId", "Arn")],
                         ["000000000000", "admin", "arn:aws:iam::000000000000:user/admin"])
        with self.assertRaisesRegex(ClientError, "SignatureDoesNotMatch"):
            identity("wrong")
        self.assertIn("must name the service 'sts'", str(refusal_of(self.sqs, "GetCallerIdentity")))


if __name__ == "__main__":
    main_in_own_network()
