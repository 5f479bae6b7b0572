"""librdkafka's share consumer, boto3 and HTTP work on one limited queue at once, and share its limits."""
import collections
import sys
import threading
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "process"))

from _cluster import wait_until  # noqa: E402
from _commands import CommandTest  # noqa: E402
from _http import Http  # noqa: E402
from _sqs import boto, main_in_own_network  # noqa: E402
from share_workers import Worker, compile_worker  # noqa: E402

RATE, KEY_RATE = 30, 10


class LimitedQueue(CommandTest):
    @classmethod
    def setUpClass(cls):
        compile_worker()

    def setUp(self):
        super().setUp()
        self.use(*self.cluster(1, 2, 3))
        self.do("queue create mail --lock 1h --fair")
        self.wait_in_step(self.brokers, "mail", 3)
        self.sqs = boto(self.brokers[1])
        self.url = self.sqs.get_queue_url(QueueName="mail")["QueueUrl"]

    def send(self, key, *values):
        for first in range(0, len(values), 10):
            entries = [{"Id": str(number), "MessageBody": value, "MessageGroupId": key}
                       for number, value in enumerate(values[first:first + 10])]
            self.assertFalse(self.sqs.send_message_batch(QueueUrl=self.url, Entries=entries).get("Failed"))

    def kafka_worker(self):
        worker = Worker(self.folder, 0, [self.addresses(self.brokers), "mail", "mail"])
        self.addCleanup(worker.kill)
        return worker

    def by_http(self, wait="1s", count=10):
        jobs = Http(self.brokers[0]).post(f"/queues/mail/mail/take?max={count}&wait={wait}")["messages"]
        return {job["value"]: job["receipt"] for job in jobs}

    def by_sqs(self, wait=1):
        answer = self.sqs.receive_message(QueueUrl=self.url, MaxNumberOfMessages=10, WaitTimeSeconds=wait)
        return {job["Body"]: job["ReceiptHandle"] for job in answer.get("Messages", [])}

    def accept_by_http(self, jobs):
        Http(self.brokers[0]).post("/queues/mail/mail/accept", {"receipts": list(jobs.values())})

    def accept_by_sqs(self, jobs):
        for receipt in jobs.values():
            self.sqs.delete_message(QueueUrl=self.url, ReceiptHandle=receipt)

    def test_locks_of_all_protocols_count_also_under_a_new_leader(self):
        self.do("queue alter mail --concurrency 3 --key-concurrency 2")
        self.send("ann", "hang")
        worker = self.kafka_worker()
        wait_until("the share consumer holds a job", worker.taken, 60)
        self.send("ann", "ann-1", "ann-2")
        self.send("bob", "bob-1", "bob-2")
        first = self.by_http("20s", 1) | self.by_sqs(20)
        self.assertEqual(sorted(first), ["ann-1", "bob-1"])
        self.assertEqual((self.by_http(), self.by_sqs()), ({}, {}))
        self.assertEqual(self.ask("queue describe mail")["limited_by"], "concurrency")

        leader = self.leader_of(self.brokers, "mail")
        leader.kill()
        leader.start()
        leader.wait_ready()
        self.wait_in_step(self.brokers, "mail", 3)
        self.assertEqual((self.by_http(), self.by_sqs()), ({}, {}))
        self.do("queue alter mail --concurrency unlimited")
        self.assertEqual(list(self.by_sqs(20)), ["bob-2"])
        shown = self.ask("queue describe mail")
        self.assertEqual((shown["ready"], shown["locked"], shown["waiting"]), (0, 4, 1))

    def test_deliveries_of_all_protocols_share_the_rates(self):
        self.do(f"queue alter mail --rate {RATE}/s --key-rate {KEY_RATE}/s")
        keys = ("ann", "bob", "cat", "dan")
        for key in keys:
            self.send(key, *(f"{key}-{number}" for number in range(20)))
        self.do("produce mail -K :", stdin="".join(f"{key}:{key}-more-{n}\n" for n in range(1000) for key in keys))
        is_over, got = threading.Event(), {"http": [], "sqs": []}

        def work(name, take, accept):
            while not is_over.is_set():
                if jobs := take():
                    got[name] += jobs
                    accept(jobs)
                    time.sleep(0.1)

        began = time.monotonic()
        worker = self.kafka_worker()
        threads = [threading.Thread(target=work, args=one) for one in
                   (("http", self.by_http, self.accept_by_http), ("sqs", self.by_sqs, self.accept_by_sqs))]
        for thread in threads:
            thread.start()

        def each_has_worked():
            by_protocol = [list(got["http"]), list(got["sqs"]), [one.value for one in worker.taken()]]
            spans = time.monotonic() - began + 0.15
            by_key = collections.Counter(value[:3] for values in by_protocol for value in values)
            self.assertLessEqual(by_key.total(), RATE * spans)
            self.assertLessEqual(max(by_key.values(), default=0), KEY_RATE * spans)
            return by_key.total() >= 4 * RATE and min(map(len, by_protocol)) >= 5
        try:
            wait_until("each protocol has got jobs", each_has_worked, 90)
        finally:
            is_over.set()
            for thread in threads:
                thread.join()


if __name__ == "__main__":
    main_in_own_network()
