"""A site with a queue and a schedule is lost under load, and takes its work back. The commands are the manual's."""
import itertools
import threading
import unittest
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from http.client import HTTPException

from _http import Http
from _second_site import SecondSiteTest

EVERY_MS = 500
OUTAGE_MS = 15_000  # after a longer one, a schedule makes only its newest job


class SecondSite(SecondSiteTest):
    def setUp(self):
        super().setUp()
        self.numbers = itertools.count()
        self.acknowledged = set()
        self.runs = Counter()

    def add(self, http):
        values = [f"job-{next(self.numbers)}" for _ in range(5)]
        places = http.produce("jobs", values)
        self.acknowledged.update(value for value, place in zip(values, places) if place["offset"] is not None)

    def work(self, http):
        jobs = http.post("/queues/jobs/jobs/take?max=100&wait=100ms&lock=1h")["messages"]
        self.runs.update(job["value"] for job in jobs)
        if jobs:
            http.post("/queues/jobs/jobs/accept", {"receipts": [job["receipt"] for job in jobs]})

    @contextmanager
    def load(self, broker, is_lost=False):
        """A producer and a worker. They are at work when the block begins."""
        stop = threading.Event()

        def repeat(step):
            try:
                while not stop.wait(0.05):
                    step(Http(broker))
            except (OSError, HTTPException):
                if not is_lost:
                    raise
        with ThreadPoolExecutor() as pool:
            before = Counter(self.runs)
            clients = [pool.submit(repeat, step) for step in (self.add, self.work)]
            try:
                self.eventually("jobs run",
                                lambda: len(self.runs) > len(before) + 50 and self.runs["tick"] > before["tick"])
                yield
            finally:
                stop.set()
                for client in clients:
                    client.result()

    def await_resting_schedule(self):
        self.eventually("the schedule rests", lambda: [one["problem"] for one in self.ask("schedule list")] == ["copy"])

    def test_no_job_is_lost_and_no_time_is_repeated(self):
        with self.source():
            self.do("queue create jobs --keep 1d --unique-for 12h")
            self.do("produce jobs --id once", stdin="once")
            self.do("produce jobs --id reminder --delay 30d", stdin="reminder")
            self.do(f"schedule create tick --queue jobs --every {EVERY_MS}ms --value tick")
        with self.load(self.main, is_lost=True):
            self.paste()
            self.await_resting_schedule()
            self.eventually("an outcome is copied",
                            lambda: Http(self.spare).ask("GET", "/api/queues/jobs/job?id=once")[1].get("outcome"))
            # The link fails first, so that the second site lacks some jobs.
            self.spare.pause()
            count = len(self.acknowledged)
            self.eventually("more jobs are added", lambda: len(self.acknowledged) > count + 50)
            self.main.kill()
            self.spare.resume()
        before_the_loss, self.runs = self.runs, Counter()
        self.paste()
        with self.load(self.spare):
            self.main.start()
            self.main.wait_ready()
            self.paste()
            self.assertTrue(list(self.home.glob("replaced-spare/jobs/clients-*.jsonl")))
            self.paste()
            with self.source():
                self.await_resting_schedule()
        for _ in range(4):
            self.add(Http(self.spare))
        self.paste()
        with self.load(self.main):
            self.paste()
            self.await_resting_schedule()
        self.assertEqual(self.blocks, [])

        with self.source():
            self.do("schedule pause tick")
            self.do("produce jobs --id once", stdin="once")
            self.eventually("all jobs have run",
                            lambda: self.work(Http(self.main)) or not self.ask("queue describe jobs")["ready"])
            self.assertEqual(self.ask("queue describe jobs")["waiting"], 1)
        self.await_copy("jobs")
        stored = self.assert_same_messages("jobs")
        counts = Counter(one["value"] for one in stored)
        self.assertEqual([job for job in self.acknowledged | {"once", "reminder"} if counts[job] != 1], [])
        self.assertEqual(self.acknowledged - set(before_the_loss + self.runs), set())
        self.assertEqual([job for job, runs in self.runs.items() if runs > 1 or job == "once"], ["tick"])
        times = [int(one["headers"][0]["value"]) for one in stored if one["value"] == "tick"]
        steps = {later - earlier for earlier, later in itertools.pairwise(times)}
        self.assertEqual({step for step in steps if step < OUTAGE_MS}, {EVERY_MS})

    def test_a_letter_finds_its_record_after_the_way_back(self):
        http = Http(self.main)
        with self.source():
            self.do("topic create orders")
            self.do("topic create dlq.orders --set errors.deadletterqueue.group.enable=true")
            self.do("group alter workers --set share.auto.offset.reset=earliest",
                    "--set", "errors.deadletterqueue.topic.name=dlq.orders",
                    "--set", "errors.deadletterqueue.copy.record.enable=false")
            self.do("produce orders", stdin="order")
            job, = self.eventually("a job is taken",
                                   lambda: http.post("/queues/orders/workers/take?wait=1s")["messages"])
            http.post("/queues/orders/workers/reject", {"receipts": [job["receipt"]]})
            self.eventually("the letter is written", lambda: self.ranges("dlq.orders") == [(0, 1)])
        self.create_mirror()
        self.do("mirror promote old")
        spare = self.at[1]
        with self.source():
            self.do("topic delete --force orders dlq.orders")
            self.do(f"mirror create back --from {spare}")
            self.do("mirror promote back")
            self.do(f"backup {self.home}/backup --records")
            self.do("dlq redrive dlq.orders")
            self.eventually("the job is back", lambda: self.values("orders") == ["order"] * 2)
        self.do("topic delete --force orders dlq.orders")
        self.do(f"restore {self.home}/backup")
        self.do("dlq redrive dlq.orders")
        self.eventually("the restored job is back", lambda: self.values("orders") == ["order"] * 2)


if __name__ == "__main__":
    unittest.main()
