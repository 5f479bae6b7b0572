"""SQS's protocol with boto3 and in JSON: queues, messages and errors; logins; FIFO across a killed leader; redrives."""
import base64
import datetime
import hashlib
import json
import struct
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

from botocore.exceptions import ClientError

from _cluster import HANG_SECONDS, ProcessTest, wait_until
from _http import Http
from _sqs import JsonSqs, SqsError, arn, boto, main_in_own_network

OLD = "AWS.SimpleQueueService."
COUNTS = ["ApproximateNumberOfMessages", "ApproximateNumberOfMessagesNotVisible", "ApproximateNumberOfMessagesDelayed"]
TRICKY = "<a href='x'>&amp; ]]> \"1+1\" 100%\r\n\tä\U0001F600 "
ATTRIBUTES = {"text": {"DataType": "String", "StringValue": TRICKY},
              "ttl": {"DataType": "Number.java.lang.Long", "StringValue": "1"},
              "x-opt-delivery-delay": {"DataType": "String", "StringValue": "600000"},
              "raw.bytes": {"DataType": "Binary.gif", "BinaryValue": b"\0\xff"}}


def md5_of(attributes):
    def sized(data):
        return struct.pack(">I", len(data)) + data
    return hashlib.md5(b"".join(
        sized(name.encode()) + sized(one["DataType"].encode()) +
        (b"\2" + sized(one["BinaryValue"]) if "BinaryValue" in one else b"\1" + sized(one["StringValue"].encode()))
        for name, one in sorted(attributes.items()))).hexdigest()


def bodies(messages):
    return [one["Body"] for one in messages]


class SqsTest(ProcessTest):
    def boto(self, *arguments, **options):
        client = boto(*arguments, **options)
        self.addCleanup(client.close)
        return client

    def code_of(self, call, **arguments):
        with self.assertRaises(ClientError) as caught:
            call(**arguments)
        answer = caught.exception.response
        return answer["Error"]["Code"], answer["ResponseMetadata"]["HTTPStatusCode"]

    def json_error(self, call, *words, **arguments):
        with self.assertRaises(SqsError) as caught:
            call(*words, **arguments)
        return caught.exception

    def create(self, name, **attributes):
        return self.sqs.create_queue(QueueName=name, Attributes=attributes)["QueueUrl"]

    def receive(self, url, wait=10, **arguments):
        return self.sqs.receive_message(**{"QueueUrl": url, "MaxNumberOfMessages": 10, "WaitTimeSeconds": wait,
                                           "AttributeNames": ["All"], "MessageAttributeNames": ["All"],
                                           **arguments}).get("Messages", [])

    def delete(self, url, messages):
        entries = [{"Id": str(i), "ReceiptHandle": one["ReceiptHandle"]} for i, one in enumerate(messages)]
        self.assertEqual(len(self.sqs.delete_message_batch(QueueUrl=url, Entries=entries)["Successful"]), len(entries))

    def counts(self, url):
        found = self.sqs.get_queue_attributes(QueueUrl=url, AttributeNames=COUNTS)["Attributes"]
        return [int(found[name]) for name in COUNTS]

    def wait_for_counts(self, url, *counts):
        wait_until(f"the counts of {url} are {counts}", lambda: self.counts(url) == list(counts))


class OneBroker(SqsTest):
    def setUp(self):
        super().setUp()
        self.broker = self.one_broker()
        self.sqs, self.json = self.boto(self.broker), JsonSqs(self.broker.http)
        self.url = self.create("jobs")

    def test_queues(self):
        sqs, url = self.sqs, self.url
        self.assertEqual(url, f"http://{self.broker.http}/000000000000/jobs")
        self.assertEqual(self.create("jobs", VisibilityTimeout="30"), url)
        self.assertEqual(self.code_of(sqs.create_queue, QueueName="jobs", Attributes={"DelaySeconds": "1"}),
                         ("QueueAlreadyExists", 400))
        sqs.set_queue_attributes(QueueUrl=url, Attributes={"VisibilityTimeout": "77"})
        shown = sqs.get_queue_attributes(QueueUrl=url, AttributeNames=["All"])["Attributes"]
        self.assertEqual([shown[name] for name in ("VisibilityTimeout", "MessageRetentionPeriod", "QueueArn")],
                         ["77", "345600", arn("jobs")])
        self.assertEqual(Http(self.broker).get("/api/queues/jobs")["lock_ms"], 77_000)
        sqs.tag_queue(QueueUrl=url, Tags={"team": TRICKY, "old": ""})
        sqs.untag_queue(QueueUrl=url, TagKeys=["old"])
        self.assertEqual(sqs.list_queue_tags(QueueUrl=url)["Tags"], {"team": TRICKY})

        others = [self.create(name) for name in ("more-1", "more-2")]
        self.create_topic([self.broker], "plain")
        pages = sqs.get_paginator("list_queues").paginate(PaginationConfig={"PageSize": 2})
        self.assertEqual([page["QueueUrls"] for page in pages], [[url, others[0]], others[1:]])
        self.assertEqual(self.json("ListQueues", QueueNamePrefix="more"), {"QueueUrls": others})
        self.assertEqual(self.code_of(sqs.create_queue, QueueName="plain"), ("QueueAlreadyExists", 400))
        for name in "plain", "none":
            self.assertEqual(self.code_of(sqs.send_message, QueueUrl=name, MessageBody="x"),
                             (OLD + "NonExistentQueue", 400))

        sqs.send_message(QueueUrl=url, MessageBody="deleted")
        sqs.delete_message(QueueUrl=url, ReceiptHandle=self.receive(url)[0]["ReceiptHandle"])
        sqs.send_message(QueueUrl=url, MessageBody="locked")
        self.receive(url)
        sqs.send_message(QueueUrl=url, MessageBody="ready")
        sqs.send_message(QueueUrl=url, MessageBody="delayed", DelaySeconds=900)
        self.wait_for_counts(url, 1, 1, 1)
        sqs.purge_queue(QueueUrl=url)
        self.wait_for_counts(url, 0, 0, 0)
        self.assertEqual(self.kontiki("consume", url.rpartition("/")[2], "--from", "beginning", "--exit-at-end",
                                      "-b", self.broker.kafka), "")
        with ThreadPoolExecutor(1) as pool:
            waiting = pool.submit(self.code_of, sqs.receive_message, QueueUrl=url, WaitTimeSeconds=20)
            sqs.delete_queue(QueueUrl=url)
            self.assertEqual(waiting.result(), (OLD + "NonExistentQueue", 400))

    def test_messages_in_both_encodings_and_of_kafka(self):
        sent = self.sqs.send_message(QueueUrl=self.url, MessageBody=TRICKY, MessageAttributes=ATTRIBUTES)
        self.assertEqual((sent["MD5OfMessageBody"], sent["MD5OfMessageAttributes"]),
                         (hashlib.md5(TRICKY.encode()).hexdigest(), md5_of(ATTRIBUTES)))
        first, = self.receive(self.url, VisibilityTimeout=0)
        self.assertEqual((first["Body"], first["MessageAttributes"], first["MD5OfMessageAttributes"]),
                         (TRICKY, ATTRIBUTES, md5_of(ATTRIBUTES)))
        self.assertEqual(first["MessageId"], str(uuid.UUID(sent["MessageId"])))
        self.assertAlmostEqual(int(first["Attributes"]["SentTimestamp"]) / 1000, time.time(), delta=HANG_SECONDS)
        second, = self.json("ReceiveMessage", QueueUrl=self.url, WaitTimeSeconds=10, MessageAttributeNames=["raw.*"],
                            MessageSystemAttributeNames=["ApproximateReceiveCount"])["Messages"]
        self.assertEqual((second["Body"], second["Attributes"], second["MessageAttributes"]),
                         (TRICKY, {"ApproximateReceiveCount": "2"},
                          {"raw.bytes": {"DataType": "Binary.gif", "BinaryValue": "AP8="}}))

        change = self.sqs.change_message_visibility
        self.assertEqual(self.code_of(change, QueueUrl=self.url, ReceiptHandle=first["ReceiptHandle"],
                                      VisibilityTimeout=5), (OLD + "MessageNotInflight", 400))
        self.delete(self.url, [first])  # it is overtaken, and deletes nothing
        self.assertEqual(self.counts(self.url), [0, 1, 0])
        change(QueueUrl=self.url, ReceiptHandle=second["ReceiptHandle"], VisibilityTimeout=0)
        third, = self.receive(self.url)
        for _ in range(2):
            self.assertEqual(self.json("DeleteMessage", QueueUrl=self.url, ReceiptHandle=third["ReceiptHandle"]), {})
        self.assertEqual(self.code_of(change, QueueUrl=self.url, ReceiptHandle=third["ReceiptHandle"],
                                      VisibilityTimeout=5), ("InvalidParameterValue", 400))
        self.assertEqual(self.json("ReceiveMessage", QueueUrl=self.url), {})

        self.kcat(self.broker, "-P", "-t", "jobs", "-H", "from=kafka", stdin=b"\x01\xfe\n")
        foreign, = self.receive(self.url)
        self.assertEqual(base64.b64decode(foreign["Body"]), b"\x01\xfe")
        self.assertEqual({name: one["StringValue"] for name, one in foreign["MessageAttributes"].items()},
                         {"from": "kafka", "contentTransferEncoding": "base64"})
        self.assertEqual(self.kcat(self.broker, "-C", "-t", "jobs", "-e", "-c", "1", "-f", "%s").decode(), TRICKY)

        began = time.monotonic()
        self.sqs.send_message(QueueUrl=self.url, MessageBody="<" * (1 << 20), DelaySeconds=1)
        self.assertEqual(bodies(self.receive(self.url)), ["<" * (1 << 20)])
        self.assertGreater(time.monotonic() - began, 0.99)

    def test_letters_of_a_fifo_queue_return_in_order_and_are_no_repeats(self):
        letters = self.create("letters.fifo", FifoQueue="true")
        policy = json.dumps({"deadLetterTargetArn": arn("letters.fifo"), "maxReceiveCount": "1"})
        self.assertEqual(self.code_of(self.sqs.set_queue_attributes, QueueUrl=self.url,
                                      Attributes={"RedrivePolicy": policy}), ("InvalidParameterValue", 400))
        url = self.create("jobs.fifo", FifoQueue="true", RedrivePolicy=policy)
        for name in "abc":
            self.json("SendMessage", QueueUrl=url, MessageBody=name, MessageGroupId="g", MessageDeduplicationId=name)
        self.assertEqual(bodies(self.receive(url, VisibilityTimeout=0)), list("abc"))
        self.wait_for_counts(letters, 3, 0, 0)
        self.json("StartMessageMoveTask", SourceArn=arn("letters.fifo"))
        self.wait_for_counts(url, 3, 0, 0)
        self.assertEqual(bodies(self.receive(url)), list("abc"))

    def ended_task(self, source):
        def task():
            found, = self.json("ListMessageMoveTasks", SourceArn=arn(source))["Results"]
            return found["Status"] != "RUNNING" and found
        return wait_until("the task has ended", task)

    def test_a_queue_of_the_command_keeps_its_rules_and_gets_its_letters_back(self):
        self.kontiki("queue", "create", "own", "--tries", "1", "--lock", "1500ms", "-b", self.broker.kafka)

        def settings():
            shown = self.kontiki("topic", "settings", "own", "-b", self.broker.kafka)
            return [line for line in shown.splitlines() if not line.startswith("sqs.")]
        before = settings()
        shown = self.json("GetQueueAttributes", QueueUrl="own", AttributeNames=[
            "MessageRetentionPeriod", "VisibilityTimeout", "RedrivePolicy"])["Attributes"]
        self.json("SetQueueAttributes", QueueUrl="own", Attributes=shown)
        url = self.create("own", **shown)
        self.assertEqual(settings(), before)

        self.json("SendMessage", QueueUrl=url, MessageBody="x")
        self.receive(url, VisibilityTimeout=0)
        wait_until("it has a letter", lambda: self.kcat(self.broker, "-C", "-t", "dlq.own", "-e"))
        self.assertIn("holds dead letters", str(self.json_error(self.json, "ReceiveMessage", QueueUrl="dlq.own")))
        self.assertEqual(self.json("ListDeadLetterSourceQueues", QueueUrl="dlq.own"), {"queueUrls": [url]})
        self.json("StartMessageMoveTask", SourceArn=json.loads(shown["RedrivePolicy"])["deadLetterTargetArn"])
        self.assertEqual((self.ended_task("dlq.own")["Status"], bodies(self.receive(url))), ("COMPLETED", ["x"]))

    def test_a_message_without_an_origin_holds_up_no_letter(self):
        policy = json.dumps({"deadLetterTargetArn": arn("jobs"), "maxReceiveCount": 1})
        url = self.create("origin", RedrivePolicy=policy)
        for count, queue in enumerate((self.url, url, self.url, url, self.url), 1):
            self.json("SendMessage", QueueUrl=queue, MessageBody=str(count))
            wait_until("it is there", lambda: not self.receive(url, wait=0, VisibilityTimeout=0) and
                       self.counts(self.url)[0] == count)
        self.json("StartMessageMoveTask", SourceArn=arn("jobs"))
        task = self.ended_task("jobs")
        self.assertEqual((task["Status"], task["ApproximateNumberOfMessagesMoved"]), ("FAILED", 2))
        self.assertIn("CouldNotDetermineMessageSource: all messages are moved but 3", task["FailureReason"])
        self.wait_for_counts(url, 2, 0, 0)
        self.assertEqual([bodies(self.receive(one)) for one in (url, self.url)], [["2", "4"], ["1", "3", "5"]])

    def test_errors(self):
        sqs, url = self.sqs, self.url
        answer = sqs.send_message_batch(QueueUrl=url, Entries=[{"Id": "bad", "MessageBody": "\0"},
                                                               {"Id": "good", "MessageBody": "x"}])
        self.assertEqual(([(one["Id"], one["Code"], one["SenderFault"]) for one in answer["Failed"]],
                          [one["Id"] for one in answer["Successful"]]),
                         ([("bad", "InvalidMessageContents", True)], ["good"]))

        def batch(*ids, body="x"):
            return {"Entries": [{"Id": one, "MessageBody": body} for one in ids]}
        for call, arguments, code in (
                (sqs.send_message_batch, batch(), OLD + "EmptyBatchRequest"),
                (sqs.send_message_batch, batch(*"abcdefghijk"), OLD + "TooManyEntriesInBatchRequest"),
                (sqs.send_message_batch, batch("a", "a"), OLD + "BatchEntryIdsNotDistinct"),
                (sqs.send_message_batch, batch("a b"), OLD + "InvalidBatchEntryId"),
                (sqs.send_message_batch, batch("a", "b", body="x" * 600_000), OLD + "BatchRequestTooLong"),
                (sqs.send_message, {}, "MissingParameter"),
                (sqs.send_message, {"MessageBody": "x" * ((1 << 20) + 1)}, "InvalidParameterValue"),
                (sqs.send_message, {"MessageBody": "x", "MessageDeduplicationId": "a"}, "InvalidParameterValue"),
                (sqs.receive_message, {"MaxNumberOfMessages": 11}, "InvalidParameterValue"),
                (sqs.get_queue_attributes, {"AttributeNames": ["<Color>"]}, "InvalidAttributeName"),
                (sqs.set_queue_attributes, {"Attributes": {"DelaySeconds": "901"}}, "InvalidAttributeValue"),
                (sqs.set_queue_attributes, {"Attributes": {"KmsMasterKeyId": "k"}}, OLD + "UnsupportedOperation"),
                (sqs.remove_permission, {"Label": "l"}, OLD + "UnsupportedOperation")):
            self.assertEqual(self.code_of(call, QueueUrl=url, **arguments), (code, 400))
        self.assertEqual(self.counts(url), [1, 0, 0])
        handle = self.receive(url)[0]["ReceiptHandle"]
        for queue, receipt in (url, "nonsense"), (self.create("other"), handle):
            self.assertEqual(self.code_of(sqs.delete_message, QueueUrl=queue, ReceiptHandle=receipt),
                             ("ReceiptHandleIsInvalid", 404))

        error = self.json_error(self.json, "GetQueueUrl", QueueName="none")
        self.assertEqual((error.name, error.headers["x-amzn-query-error"]),
                         ("QueueDoesNotExist", OLD + "NonExistentQueue;Sender"))
        listing = {"X-Amz-Target": "AmazonSQS.ListQueues"}
        for body, more in (b"[" * 100_000, {}), (b'{"maxResults": 1}', {}), (None, {"Content-Length": "100000000"}):
            self.assertEqual(self.json_error(self.json.post, body, {**listing, **more}).name, "InvalidParameterValue")

        purge = "/000000000000/jobs?Action=PurgeQueue"
        for method, headers in (("POST", {"Host": "example.org"}), ("POST", {"Origin": "http://example.org"}),
                                ("GET", {"Sec-Fetch-Site": "cross-site"}), ("GET", {"Accept-Language": "en"})):
            self.assertEqual(Http(self.broker, headers=headers).ask(method, purge)[0], 403, headers)
        self.assertEqual(self.counts(url), [0, 1, 0])
        self.assertIn("<PurgeQueueResponse", Http(self.broker).get(purge))


class ThreeBrokers(SqsTest):
    def setUp(self):
        super().setUp()
        users, settings = Path(self.folder, "users"), Path(self.folder, "admin.conf")
        users.write_text("admin:secret\n")
        settings.write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=admin\n"
                            "sasl.password=secret\n")
        self.nodes = self.make_brokers(1, 2, 3, options=("--users", str(users), "--acls", "true"))
        for broker in self.nodes:
            broker.start()
        for broker in self.nodes:
            broker.wait_ready()
        self.flags = ("-b", self.addresses(self.nodes), "-F", str(settings))
        self.key = self.add_key("admin")
        self.sqs = self.boto(self.nodes[0], self.key)

    def do(self, line, stdin=""):
        return self.kontiki(*line.split(), *self.flags, stdin=stdin)

    def add_key(self, user):
        """Waits until each broker takes it."""
        key = json.loads(wait_until("keys are on", lambda: self.try_kontiki("user", "key", "add", user, "--json",
                                                                            *self.flags)[1]))
        for broker in self.nodes:
            wait_until("the key works", lambda: self.outcome(JsonSqs(broker.http, key), "ListQueues") == "done")
        return key

    @staticmethod
    def outcome(call, *words, **arguments):
        try:
            call(*words, **arguments)
            return "done"
        except SqsError as error:
            return error.name

    def test_logins(self):
        url = self.create("jobs")
        self.do("user add alice", "one")
        self.do("acl allow alice write --topic jobs")
        key, spare = self.add_key("alice"), self.add_key("alice")
        alice = JsonSqs(self.nodes[0].http, key)
        wait_until("alice may send",
                   lambda: self.outcome(alice, "SendMessage", QueueUrl=url, MessageBody="x") == "done")
        for action in "ReceiveMessage", "PurgeQueue", "DeleteQueue":
            self.assertEqual(self.outcome(alice, action, QueueUrl=url), "AccessDenied")
        self.assertEqual(self.outcome(alice, "CreateQueue", QueueName="hers"), "AccessDenied")
        hidden = self.create("hidden")
        self.assertEqual(alice("ListQueues"), {"QueueUrls": [url]})
        self.assertEqual(self.outcome(alice, "GetQueueAttributes", QueueUrl=hidden), "AccessDenied")

        for wrong, code in (({**key, "secret": "wrong"}, "SignatureDoesNotMatch"),
                            ({**key, "id": "none"}, "InvalidClientTokenId")):
            self.assertEqual(self.code_of(self.boto(self.nodes[0], wrong).list_queues), (code, 403))
        headers = alice.signed("ListQueues", b"{}")
        self.assertEqual(self.outcome(alice.post, b"{ }", headers), "SignatureDoesNotMatch")
        self.assertEqual(self.outcome(alice.post, b"{}", {"X-Amz-Target": headers["X-Amz-Target"]}),
                         "MissingAuthenticationToken")
        with mock.patch("botocore.auth.datetime") as clock:
            clock.datetime.utcnow.return_value = clock.datetime.now.return_value = datetime.datetime(2020, 1, 1)
            self.assertRegex(str(self.json_error(alice, "ListQueues")), "Signature expired.*clock")
        signed = self.sqs.generate_presigned_url("purge_queue", {"QueueUrl": url}, HttpMethod="GET")
        self.assertIn("<PurgeQueueResponse", Http(self.nodes[0]).get(signed.split(self.nodes[0].http, 1)[1]))

        self.do("acl allow alice alter --cluster")
        hers = Path(self.folder, "alice.conf")
        hers.write_text(Path(self.flags[-1]).read_text().replace("admin", "alice").replace("secret", "one"))
        wait_until("alice gets no key of an administrator", lambda: "of --users" in self.try_kontiki(
            "user", "key", "add", "admin", *self.flags[:-1], str(hers))[2])
        listed = self.do("user key list alice --json")
        self.assertEqual({one["id"] for one in json.loads(listed)}, {key["id"], spare["id"]})
        self.do("acl allow alice read --topic jobs")
        self.do("acl allow alice read --group jobs")
        for one, line in (key, f"user key delete {key['id']}"), (spare, "user delete alice"):
            waiter = JsonSqs(self.nodes[0].http, one)
            wait_until("alice may receive", lambda: self.outcome(waiter, "ReceiveMessage", QueueUrl=url) == "done")
            with ThreadPoolExecutor(1) as pool:
                waiting = pool.submit(self.outcome, waiter, "ReceiveMessage", QueueUrl=url, WaitTimeSeconds=20)
                self.assertEqual(self.outcome(waiter, "ListQueues"), "done")
                self.do(line)
                self.assertEqual(waiting.result(), "InvalidClientTokenId")
        self.do("user add alice", "two")
        self.assertEqual(self.outcome(waiter, "ListQueues"), "InvalidClientTokenId")
        shown = listed + "".join(broker.log_text() for broker in self.nodes)
        self.assertIn("SQS PurgeQueue jobs", shown)
        for secret in key["secret"], self.key["secret"], signed.rsplit("=", 1)[1]:
            self.assertNotIn(secret, shown)

    def test_order_and_ids_outlast_the_leader(self):
        url = self.create("orders.fifo", FifoQueue="true", ContentBasedDeduplication="true", VisibilityTimeout="600")

        def send(*names):
            entries = [{"Id": f"e{i}", "MessageBody": one, "MessageGroupId": one[0]} for i, one in enumerate(names)]
            answer = self.sqs.send_message_batch(QueueUrl=url, Entries=entries)
            return [one["SequenceNumber"] for one in answer["Successful"]]
        numbers = send("a1", "a2", "a3", "b1")
        self.assertEqual(numbers, sorted(set(numbers)))
        held = self.receive(url, MaxNumberOfMessages=2)
        self.assertEqual(bodies(held), ["a1", "a2"])

        leader = json.loads(self.do("topic describe orders.fifo --json"))[0]["partitions"][0]["leader"]
        self.nodes.pop(leader - 1).kill()
        self.sqs = self.boto(self.nodes[0], self.key, tries=10)
        self.assertEqual(send("a1", "b2")[0], numbers[0])
        others = self.receive(url)
        self.assertEqual(bodies(others), ["b1", "b2"])
        self.delete(url, others)
        self.assertEqual(self.receive(url, wait=0), [])
        self.delete(url, held)
        last = self.receive(url)
        self.assertEqual((bodies(last), last[0]["Attributes"]["MessageGroupId"]), (["a3"], "a"))
        self.delete(url, last)
        self.assertEqual(self.counts(url), [0, 0, 0])

    def test_a_redrive_policy_and_move_tasks(self):
        letters, aside = self.create("letters"), self.create("aside")
        policy = {"deadLetterTargetArn": arn("letters"), "maxReceiveCount": 2}
        url = self.create("jobs", RedrivePolicy=json.dumps(policy), VisibilityTimeout="0")
        shown = self.sqs.get_queue_attributes(QueueUrl=url, AttributeNames=["RedrivePolicy"])["Attributes"]
        self.assertEqual(json.loads(shown["RedrivePolicy"]), policy)
        self.assertEqual(self.sqs.list_dead_letter_source_queues(QueueUrl=letters)["queueUrls"], [url])

        def let_die(*names):
            ids = [self.sqs.send_message(QueueUrl=url, MessageBody=one, MessageAttributes=ATTRIBUTES)["MessageId"]
                   for one in names]
            wait_until("all are letters", lambda: not self.receive(url, wait=0) and self.counts(letters)[0] == len(ids))
            return ids
        ids = let_die("one", "two", "three")
        letter, = self.receive(letters, MaxNumberOfMessages=1)
        self.assertIn(letter["MessageId"], ids)
        self.assertEqual((letter["MessageAttributes"], letter["Attributes"]["ApproximateReceiveCount"],
                          letter["Attributes"]["DeadLetterQueueSourceArn"]), (ATTRIBUTES, "3", arn("jobs")))
        self.delete(letters, [letter])

        here, there = (JsonSqs(broker.http, self.key) for broker in self.nodes[:2])

        def ended(status, started):
            def task():
                found = there("ListMessageMoveTasks", SourceArn=arn("letters")).get("Results", [{}])[0]
                return found.get("Status") == status and found.get("DestinationArn") == started and found
            return wait_until(f"the task is {status}", task)["ApproximateNumberOfMessagesMoved"]
        here("StartMessageMoveTask", SourceArn=arn("letters"))
        self.assertEqual(ended("COMPLETED", None), 2)
        self.wait_for_counts(url, 2, 0, 0)
        self.wait_for_counts(letters, 0, 0, 0)
        back = self.receive(url, VisibilityTimeout=600)
        self.assertEqual({*bodies(back), letter["Body"]}, {"one", "two", "three"})
        self.assertEqual((back[0]["MessageAttributes"], back[0]["Attributes"]["ApproximateReceiveCount"]),
                         (ATTRIBUTES, "1"))
        self.delete(url, back)

        let_die(*map(str, range(30)))
        slow = {"SourceArn": arn("letters"), "DestinationArn": arn("aside"), "MaxNumberOfMessagesPerSecond": 1}
        handle = here("StartMessageMoveTask", **slow)["TaskHandle"]
        self.assertEqual(self.outcome(here, "StartMessageMoveTask", **slow), "UnsupportedOperation")
        wait_until("one is moved", lambda: self.counts(aside)[0] > 0)
        there("CancelMessageMoveTask", TaskHandle=handle)
        moved = ended("CANCELLED", arn("aside"))
        self.assertLess(moved, 30)
        self.wait_for_counts(aside, moved, 0, 0)
        self.assertEqual(self.counts(letters), [30 - moved, 0, 0])


if __name__ == "__main__":
    main_in_own_network()
