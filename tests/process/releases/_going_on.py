"""How the queues that tests/released has written go on, at one broker and in a cluster. Mix them into a CommandTest."""
import json
import sys
from pathlib import Path

from _cluster import wait_until
from _sqs import JsonSqs

RELEASED = Path(__file__).resolve().parents[2] / "released"
sys.path.insert(0, str(RELEASED))

from write_jobs import COLOUR, STANDARD, settle, take  # noqa: E402  (its folder has to be known first)
from write_queues import YEAR_2100_MS, answer, post, records  # noqa: E402


class Groups:
    """The share groups, dead letters and delays of write_queues.py."""

    def work_on(self, broker, group):
        """Accepts the open jobs, but releases `released` until the group's limit makes it a dead letter."""
        deliveries = []

        def is_finished():
            taken = post(broker, f"{group}/take?max=9&wait=1s")
            self.assertTrue(not taken["messages"] or taken["lock_ms"] == 5000, taken)
            for job in taken["messages"]:
                deliveries.append((job["value"], job["delivery_count"]))
                answer(broker, group, "release" if job["value"] == "released" else "accept", job)
            return not taken["messages"] and self.offsets(group) == [6]
        wait_until(f"{group} has finished its jobs", is_finished)
        self.assertCountEqual(deliveries, [("locked", 2), ("new", 1), *(("released", count) for count in range(2, 8))])

    def groups_go_on(self, broker):
        self.assertEqual(self.settings("jobs")["retention.unfinished"], "true")
        waiting, = self.ask("topic delayed later")["messages"]
        self.assertEqual((waiting["id"], waiting["due_ms"]), ("waits", YEAR_2100_MS))

        for group, letters in (("copying", ["rejected", "released"]), ("pointing", [None, None])):
            self.work_on(broker, group)
            wait_until("the second letter is written", lambda: len(records(self, broker, f"dlq.{group}")) > 1)
            self.assertEqual([one["value"] for one in records(self, broker, f"dlq.{group}")], letters)
        for group in ("copying", "pointing"):
            self.do(f"dlq redrive dlq.{group}")
        self.assertEqual(self.values("jobs")[6:], ["rejected", "released"] * 2)

        self.do("produce later", stdin="now\n")
        wait_until("a new record is copied", lambda: "now" in self.values("due"))
        self.assertEqual(self.values("due"), ["copied", "now"])
        self.do("topic delayed later --cancel waits")


class Jobs:
    """The queues of write_jobs.py, at `self.broker`."""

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

    def jobs_go_on(self):
        self.delayed_goes_on()
        self.unique_goes_on()
        self.sqs_goes_on()
        self.ordered_goes_on()
