"""The base of the tables for SQS: queues and messages through the JSON encoding."""
import json

from _cluster import HANG_SECONDS, ProcessTest, wait_until
from _sqs import JsonSqs, SqsError, arn

COUNTS = ["ApproximateNumberOfMessages" + kind for kind in ("", "NotVisible", "Delayed")]


def redrive_to(name, count=1):
    return json.dumps({"deadLetterTargetArn": arn(name), "maxReceiveCount": count})


def create_probe(broker):
    """Creates the queue `probe`, which has a policy."""
    denial = {"RedriveAllowPolicy": '{"redrivePermission":"denyAll"}'}
    JsonSqs(broker.http)("CreateQueue", QueueName="probe", Attributes=denial)


def refusal_of(sqs, action, **arguments):
    try:
        sqs(action, **arguments)
    except SqsError as error:
        return error
    return None


class QueuesTest(ProcessTest):
    def use(self, *brokers):
        create_probe(brokers[0])
        self.broker, self.sqs = brokers[0], JsonSqs(brokers[0].http)

    def do(self, line):
        return self.try_kontiki(*line.split(), "-b", self.broker.kafka)

    def create(self, name, **attributes):
        """Returns the name, which also serves as the queue's URL."""
        kind = {"FifoQueue": "true"} if name.endswith(".fifo") else {}
        self.sqs("CreateQueue", QueueName=name, Attributes={**kind, **attributes})
        return name

    def change(self, queue, **attributes):
        """Returns the refusal, or None."""
        return refusal_of(self.sqs, "SetQueueAttributes", QueueUrl=queue, Attributes=attributes)

    def shown(self, queue):
        return self.sqs("GetQueueAttributes", QueueUrl=queue, AttributeNames=["All"])["Attributes"]

    def counts(self, queue):
        shown = self.shown(queue)
        return [int(shown[name]) for name in COUNTS]

    def wait_for_counts(self, queue, *counts):
        wait_until(f"the counts of {queue} are {counts}", lambda: self.counts(queue) == list(counts), HANG_SECONDS)

    def receive(self, queue, **more):
        return self.sqs("ReceiveMessage", **{"QueueUrl": queue, "MaxNumberOfMessages": 10, "WaitTimeSeconds": 20,
                                             "AttributeNames": ["All"], **more}).get("Messages", [])
