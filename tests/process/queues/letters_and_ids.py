"""Unique jobs with real producers, and dead letters that are chosen by reason or offset."""
import json
import unittest

from confluent_kafka import Producer

from _cluster import HANG_SECONDS
from _commands import USAGE, CommandTest
from _http import Http, v2_type

LETTERS = "/api/topics/dlq.jobs/dead-letters"


class LettersAndIds(CommandTest):
    def start(self, flags=""):
        self.broker, = self.use(self.one_broker("--offsets.topic.num.partitions", "1"))
        self.do(f"queue create jobs {flags}")
        self.http = Http(self.broker)

    def take(self):
        return self.http.post("/queues/jobs/jobs/take?max=100&wait=10s")["messages"]

    def reject(self, job, reason):
        self.http.post("/queues/jobs/jobs/reject", {"receipts": [job["receipt"]], "reason": reason})

    def reasons(self):
        return {one["reason"]: one["messages"] for one in self.ask("dlq list dlq.jobs")}

    def test_each_way_to_send_meets_the_same_ids(self):
        self.start("--unique-for 1h")
        for value in "first", "second":
            self.do("produce jobs --id a", stdin=value)
        self.assertEqual(self.attempt("produce jobs --id", "")[0], USAGE)
        send = "/api/topics/jobs/messages"
        self.assertEqual(self.http.post(send, {"value": "third", "unique_id": "a"}),
                         {"partition": 0, "offset": 0, "is_repeat": True})
        places = self.http.produce("jobs", ["b", "b again"], unique_id="b")
        self.assertEqual([(one["offset"], one.get("is_repeat")) for one in places], [(1, None), (1, True)])

        errors = []
        producer = Producer({"bootstrap.servers": self.broker.kafka, "enable.idempotence": True,
                             "compression.type": "zstd", "batch.num.messages": 7})
        ids = [str(number // 10 if number % 2 else 0) for number in range(300)]
        for one in ids:
            producer.produce("jobs", one, headers={"x-opt-unique-id": one},
                             on_delivery=lambda error, _: errors.append(error))
        self.assertEqual((producer.flush(HANG_SECONDS), errors), (0, [None] * len(ids)))
        self.assertEqual(self.values("jobs"), ["first", "b", *dict.fromkeys(ids)])
        self.assertEqual(self.ask("queue list")[0]["ready"], 32)

    def test_an_id_needs_a_unique_queue_and_ends_with_a_cancellation(self):
        self.start("--unique-until off")
        record = {"value": "x", "unique_id": "a"}
        self.assertEqual(self.http.code("POST", "/api/topics/jobs/messages", record), 40001)
        self.assertEqual(self.http.code("POST", "/topics/jobs", {"records": [record]}, Content_Type=v2_type("text")),
                         40001)
        self.do("queue alter jobs --unique-for 1h")
        self.do("produce jobs --id a --delay 1h", stdin="old")
        self.do("produce jobs --id b", stdin="other")
        self.do("topic delayed jobs --cancel a")
        for name in "ab":
            self.do(f"produce jobs --id {name}", stdin=f"new-{name}")
        self.assertEqual(self.values("jobs"), ["old", "other", "new-a"])

    def test_letters_are_chosen_and_the_others_stay(self):
        self.start("--unique-for 1h")
        self.send("jobs", *({"value": str(number), "unique_id": str(number)} for number in range(6)))
        for job, reason in zip(self.take(), ["timeout", "bad input", "timeout again"] * 2, strict=True):
            self.reject(job, reason)
        self.assertEqual(sum(self.reasons().values()), 6)

        self.assertEqual(self.http.post(LETTERS + "/redrive", {"reason": "timeout"}), {"count": 2, "is_complete": True})
        self.assertEqual(self.ask("dlq drop dlq.jobs --offset 3-4")["messages"], 1)
        self.assertEqual(self.reasons(), {"timeout again": 2, "bad input": 1})
        self.assertEqual(self.ask("queue list")[0]["dead"], 3)
        self.assertEqual([self.ask("dlq redrive dlq.jobs --reason again")["messages"] for _ in range(2)], [2, 0])
        self.fails("dlq drop dlq.jobs --offset 4-3", USAGE, "such as 10-19")
        self.assertEqual(self.http.code("POST", LETTERS + "/drop", {"ranges": []}), 40001)

        again = self.take()
        self.assertEqual([job["value"] for job in again], ["0", "3", "2", "5"])
        self.reject(again[0], "for good")
        self.assertIn("redrives: 1", self.do("dlq show dlq.jobs --reason good"))
        ranges = [{"partition": 0, "first": 2, "last": 99}]
        self.assertEqual(self.http.post(LETTERS + "/drop", {"ranges": ranges})["count"], 1)
        self.assertEqual(json.loads(self.do("dlq show dlq.jobs --json"))["value"], "1")


if __name__ == "__main__":
    unittest.main()
