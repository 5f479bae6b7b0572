"""The row of SQS's FIFO queues. Each group's messages must also come in the order of their sending."""
from itertools import count

from _sqs_row import Sqs

GROUPS = 3  # in each partition


class SqsFifo(Sqs):
    """The queue has the partitions that the column asks for. Only a queue of one partition can drop repeats."""

    def __init__(self, name, admin):
        super().__init__(name + ".fifo", admin)
        self.name = name
        self.next_turns = count()
        self.sent = {}  # the turn, by value
        self.newest = {}  # the turn of the last finished message, by group

    def create_topic(self, name, settings=""):
        unique = "queue.unique.ms=300000" if self.partitions == 1 else ""
        super().create_topic(name, f"{settings} queue.ordered=true sqs.deduplication.by.content=true {unique}")

    def stamp(self, records):
        """Kafka's producers must place each key as SQS does."""
        return [{**one, "key": self.group_for(one)} for one in records]

    def writer(self, _user, _topic, records, _patient):
        messages = []
        for one in records:
            turn = self.sent[one["value"]] = next(self.next_turns)
            group = self.group_for({"key": f"group-{turn // self.partitions % GROUPS}", "partition": one["partition"]})
            messages.append({"MessageBody": one["value"], "MessageGroupId": group})
        for at in range(0, len(messages), 10):
            self.call_batches("SendMessageBatch", messages[at:at + 10])

    def allow_reordering(self):
        self.newest.clear()

    def call(self, action, **arguments):
        if action == "ReceiveMessage":
            arguments["AttributeNames"] = ["MessageGroupId"]
        return super().call(action, **arguments)

    def settle(self, action, messages, **fields):
        super().settle(action, messages, **fields)
        for one in messages:
            if action == "DeleteMessageBatch" and one["Body"] in self.sent:  # others come from Kafka's producers
                group, turn = one["Attributes"]["MessageGroupId"], self.sent[one["Body"]]
                assert turn > self.newest.get(group, -1), f"{one['Body'][:20]} came after a later one of {group}"
                self.newest[group] = turn
