"""The row of SQS's protocol. Its requests are JSON, and go only to the broker's port."""
from concurrent.futures import ThreadPoolExecutor

from _clients import Refused, java_key
from _cluster import HANG_SECONDS, wait_until
from _sqs import ANY_KEY, JsonSqs, SqsError
from _way import Way

AT_ONCE = 16  # requests; each has only ten messages


class Sqs(Way):
    """Batches that send, receive and delete. A message that is under way is not visible."""
    is_queue = is_named_queue = has_alerts = True
    holds = True
    held = ()
    key = None

    def create_topic(self, name, settings=""):
        self.admin.do(f"queue create {name} -p {self.partitions} --lock 10m --backoff 0 "
                      + " ".join(f"-c {one}" for one in settings.split()))

    def set_group(self, *settings):
        """A queue's own rules count."""

    def call(self, action, **arguments):
        if self.user.name and not self.key:
            self.key = self.admin.ask(f"user key add {self.user.name}")
        try:
            answer = JsonSqs(self.user.http.address, self.key or ANY_KEY)(action, QueueUrl=self.topic, **arguments)
        except SqsError as error:
            if error.status == 503 and action == "ReceiveMessage":
                print(f"{self.name} asks again after: {error}")
                return {}
            raise Refused(str(error)) from None
        if answer.get("Failed"):
            raise Refused(str(answer["Failed"]))
        return answer

    def group_for(self, record):
        """SQS names no partition, so this finds a group that has the record's."""
        return java_key(record["key"], record["partition"], self.partitions)

    def call_all(self, action, all_arguments):
        with ThreadPoolExecutor(AT_ONCE) as pool:
            return list(pool.map(lambda arguments: self.call(action, **arguments), all_arguments))

    def call_batches(self, action, items):
        entries = [{"Id": str(i), **one} for i, one in enumerate(items)]
        self.call_all(action, [{"Entries": entries[at:at + 10]} for at in range(0, len(entries), 10)])

    def writer(self, _user, _topic, records, _patient):
        self.call_batches("SendMessageBatch",
                          [{"MessageBody": one["value"], "MessageGroupId": self.group_for(one)} for one in records])

    def take(self):
        def receive(times):
            answers = self.call_all("ReceiveMessage", [{"MaxNumberOfMessages": 10}] * times)
            return [one for answer in answers for one in answer.get("Messages", [])]
        messages = receive(1)
        return messages + receive(2 * AT_ONCE) if len(messages) == 10 else messages

    def settle(self, action, messages, **fields):
        self.call_batches(action, [{"ReceiptHandle": one["ReceiptHandle"], **fields} for one in messages])

    def begin(self, records):
        self.write(records)
        self.held = wait_until("a message is received", self.take, HANG_SECONDS)

    def read(self):
        messages = self.held or self.take()
        self.settle("DeleteMessageBatch", messages)
        self.held = ()
        return [one["Body"] for one in messages]

    def fail_some(self):
        messages = self.take()
        self.settle("ChangeMessageVisibilityBatch", messages, VisibilityTimeout=0)
        return [one["Body"] for one in messages]

    def stop(self):
        held, self.held = self.held, ()
        self.settle("ChangeMessageVisibilityBatch", held, VisibilityTimeout=0)

    def is_settled(self):
        shown = self.call("GetQueueAttributes", AttributeNames=["All"])["Attributes"]
        return {value for name, value in shown.items() if name.startswith("ApproximateNumber")} == {"0"}
