"""Ordered, delayed, unique and SQS queues of released versions go on where they were: see write_jobs.py."""
import json
import sys
import tarfile
import unittest
from pathlib import Path

from _cluster import wait_until
from _commands import CommandTest
from _sqs import JsonSqs

RELEASED = Path(__file__).resolve().parents[2] / "released"
sys.path.insert(0, str(RELEASED))

from write_jobs import COLOUR, STANDARD, contents, settle, take  # noqa: E402  (its folder has to be known first)
from write_queues import YEAR_2100_MS  # noqa: E402


class ReleasedJobs(CommandTest):
    def open(self, name):
        with tarfile.open(RELEASED / "jobs" / f"{name}.tar.xz") as packed:
            packed.extractall(self.folder)
        self.broker, = self.use(*self.make_brokers(1))
        self.broker.data = self.home / "data"
        self.broker.start()
        self.broker.wait_ready()
        self.assertEqual(contents(self, self.broker), json.loads((self.home / "contents.json").read_text()))

    def drain(self, queue, count):
        """Accepts that many jobs; returns their values and tries."""
        done = []

        def is_drained():
            jobs = take(self.broker, queue, "max=9&wait=1s&lock=1m")
            keys = [job["key"] for job in jobs if job["key"]]
            self.assertEqual(len(keys), len(set(keys)), jobs)
            for job in jobs:
                done.append((job["value"], job["delivery_count"]))
                settle(self.broker, "accept", job)
            return len(done) >= count
        wait_until(f"{queue} has handed out {count} jobs", is_drained, 60)
        self.assertEqual(take(self.broker, queue, "max=9"), [])
        return done

    def ordered_goes_on(self):
        done = self.drain("ordered", 10)
        self.assertEqual({key: [one for one in done if one[0][0] == key] for key in "abcd"}, {
            "a": [("a2", 1), ("a3", 1)], "b": [("b1", 2), ("b2", 1), ("b3", 1)],
            "c": [("c2", 1), ("c3", 1)], "d": [("d1", 2), ("d2", 1), ("d3", 1)]})
        self.do("dlq redrive dlq.ordered --reason broken")
        self.assertEqual(self.drain("ordered", 1), [("c1", 1)])

    def delayed_goes_on(self):
        self.assertEqual(self.drain("delayed", 1), [("ready", 1)])
        waiting, = self.ask("topic delayed delayed")["messages"]
        self.assertEqual((waiting["id"], waiting["due_ms"]), ("waits", YEAR_2100_MS))

    def unique_goes_on(self):
        for value in ("second", "repeat"):
            self.do("produce unique --id two", stdin=value + "\n")
        self.assertEqual(self.drain("unique", 2), [("first", 1), ("second", 1)])

    def receive(self, sqs, queue, count):
        url = sqs("GetQueueUrl", QueueName=queue)["QueueUrl"]
        found = []

        def has_all():
            for message in sqs("ReceiveMessage", QueueUrl=url, WaitTimeSeconds=1, VisibilityTimeout=60,
                               AttributeNames=["All"], MessageAttributeNames=["All"]).get("Messages", []):
                found.append(message)
                sqs("DeleteMessage", QueueUrl=url, ReceiptHandle=message["ReceiptHandle"])
            return len(found) >= count
        wait_until(f"{queue} has handed out {count} messages", has_all, 60)
        self.assertFalse(sqs("ReceiveMessage", QueueUrl=url).get("Messages"))
        return found

    def sqs_goes_on(self):
        sqs = JsonSqs(self.broker.http)
        url = sqs("GetQueueUrl", QueueName="standard")["QueueUrl"]
        self.assertEqual(sqs("ListQueueTags", QueueUrl=url)["Tags"], {"team": "mail"})
        attributes = sqs("GetQueueAttributes", QueueUrl=url, AttributeNames=["All"])["Attributes"]
        self.assertEqual(attributes["VisibilityTimeout"], STANDARD["VisibilityTimeout"])
        self.assertEqual(json.loads(attributes["RedrivePolicy"]), json.loads(STANDARD["RedrivePolicy"]))
        found = {one["Body"]: (one["Attributes"]["ApproximateReceiveCount"], one.get("MessageAttributes"))
                 for one in self.receive(sqs, "standard", 2)}
        self.assertEqual(found, {"received": ("2", COLOUR), "new": ("1", None)})
        self.assertEqual([one["Body"] for one in self.receive(sqs, "steps.fifo", 3)], ["one", "two", "three"])

    def goes_on(self, name):
        self.open(name)
        self.delayed_goes_on()
        self.unique_goes_on()
        self.sqs_goes_on()
        self.ordered_goes_on()

    def test_ca227f1_stopped(self):
        self.goes_on("ca227f1-stopped")

    def test_ca227f1_killed(self):
        self.goes_on("ca227f1-killed")

    def test_3ac2c59_stopped(self):
        self.goes_on("3ac2c59-stopped")

    def test_3ac2c59_killed(self):
        self.goes_on("3ac2c59-killed")


if __name__ == "__main__":
    unittest.main()
