"""The group of an HTTP worker that may only read starts each of its topics at the oldest message."""
import unittest

from _commands import CommandTest
from _http import Http

OLD = [f"old-{number}" for number in range(6)]


class ReadersFurtherTopics(CommandTest):
    def setUp(self):
        super().setUp()
        self.use_secured_broker()
        self.do("user add worker", stdin="secret\n")
        self.do("acl allow worker read --topic orders --topic refunds --topic jobs --group g --group jobs")
        for topic in "orders", "refunds":
            self.fill(topic)
        self.do("topic create dlq.g -c errors.deadletterqueue.group.enable=true")
        self.do("group alter g --set errors.deadletterqueue.topic.name=dlq.g")
        self.worker = Http(self.brokers[0], "worker:secret")

    def fill(self, topic):
        self.do(f"topic create {topic} -p 2")
        self.do(f"produce {topic} -K :", stdin="".join(f"{value}:{value}\n" for value in OLD))

    def drain(self, topic, group="g"):
        values = []
        while messages := self.worker.post(f"/queues/{topic}/{group}/take?max=100&wait=2s")["messages"]:
            values += [one["value"] for one in messages]
            self.worker.post(f"/queues/{topic}/{group}/accept", {"receipts": [one["receipt"] for one in messages]})
        return sorted(values)

    def test_a_second_topic_starts_at_the_oldest_message(self):
        self.assertEqual([self.drain("orders"), self.drain("refunds"), self.drain("orders")], [OLD, OLD, []])

    def test_a_start_that_was_set_meanwhile_counts_for_the_second_topic(self):
        self.assertEqual(self.drain("orders"), OLD)
        self.do("group alter g --set share.auto.offset.reset=latest")
        self.assertEqual(self.drain("refunds"), [])

    def test_the_group_of_a_queue_starts_another_topic_at_the_end(self):
        self.do("queue create jobs")
        self.assertEqual(self.drain("orders", "jobs"), [])

    def test_a_topic_that_is_created_again_starts_at_the_oldest_message(self):
        self.assertEqual(self.drain("orders"), OLD)
        self.do("topic delete orders -y")
        self.fill("orders")
        self.assertEqual(self.drain("orders"), OLD)


if __name__ == "__main__":
    unittest.main()
