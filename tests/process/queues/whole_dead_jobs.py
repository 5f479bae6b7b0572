"""A dead job keeps its content, and every call finds its letter at once or says that it is incomplete."""
import json
import os
import unittest

from _cluster import HANG_SECONDS, wait_until
from _commands import NOT_DELIVERED, CommandTest
from _http import Http

LETTERS = "/api/topics/dlq.q/dead-letters"
DEAD_JOBS = "/api/queues/q/jobs?state=dead&limit=100"


class WholeDeadJobs(CommandTest):
    def serve(self, broker):
        self.use(broker)
        self.http = Http(broker)

    def settle(self, verdict, count, topic="q", group="q"):
        jobs = []
        while len(jobs) < count:
            taken = self.http.post(f"/queues/{topic}/{group}/take?max={count - len(jobs)}&wait=20s")["messages"]
            self.assertTrue(taken)
            jobs += taken
        self.http.post(f"/queues/{topic}/{group}/{verdict}", {"receipts": [job["receipt"] for job in jobs]})

    def letters(self, topic="dlq.q"):
        return [json.loads(line)["value"] for line in self.do(f"dlq show {topic} --json").splitlines()]

    def test_each_call_finds_the_letters_of_the_verdicts_before_it(self):
        self.serve(*self.cluster(1))
        self.do("queue create q --lock 10m")
        self.assertEqual([(one["ready"], one["dead"]) for one in self.ask("queue list")], [(0, 0)])
        calls = (lambda: self.http.get("/api/queues/q")["dead"],
                 lambda: sum(one["count"] for one in self.http.get(LETTERS)["reasons"]),
                 lambda: sum(bool(one["letter"]) for one in self.http.get(DEAD_JOBS)["jobs"]))
        self.http.produce("q", ["v" * 50_000] * 60)
        for call in calls:
            self.settle("reject", 60)
            self.assertEqual(call(), 60)
            self.assertEqual(self.http.post(LETTERS + "/redrive"), {"count": 60, "is_complete": True})
        self.settle("reject", 60)
        self.assertIsNotNone(self.http.get("/api/queues/q/job?partition=0&offset=239")["letter"])
        self.assertEqual(self.http.post(LETTERS + "/redrive"), {"count": 60, "is_complete": True})
        self.settle("reject", 60)
        self.assertEqual(self.http.post(LETTERS + "/drop"), {"count": 60, "is_complete": True})

    def test_a_purged_dead_job_keeps_its_content_and_the_time_of_its_add(self):
        self.serve(*self.cluster(1))
        self.do("queue create q")
        self.http.produce("q", ["dead", "ready"])
        path = "/api/queues/q/job?partition=0&offset=0"
        added = self.http.get(path)["timestamp_ms"]
        self.settle("reject", 1)
        self.assertEqual(self.http.post("/api/queues/q/purge")["purged"], 1)
        job, = self.http.get(DEAD_JOBS)["jobs"]
        self.assertEqual([(one["value"], one["timestamp_ms"]) for one in (job, self.http.get(path))],
                         [("dead", added)] * 2)

    def test_the_first_letter_of_a_subscription_is_found(self):
        self.serve(*self.cluster(1))
        self.do("topic create t -p 1")
        self.http.post("/queues/t/billing/take")
        self.http.produce("t", ["event"])
        self.settle("reject", 1, "t", "billing")
        self.assertEqual(self.letters("dlq.billing"), ["event"])

    def test_a_full_disk_is_purged_and_keeps_its_dead_jobs(self):
        disk_bytes = 160 << 20
        self.mount(self.home / "disk", "-t", "tmpfs", "-o", f"size={disk_bytes}", "none")
        broker, = self.make_brokers(1, options=("--shards", "1"))
        broker.data = self.home / "disk/data"
        broker.start()
        broker.wait_ready()
        self.serve(broker)
        self.do("queue create q --lock 10m")
        dead = [f"order-{number}" for number in range(6)]
        self.http.produce("q", [*dead, "ready"])
        disk = os.statvfs(broker.data)
        with open(self.home / "disk/filler", "wb") as file:
            os.posix_fallocate(file.fileno(), 0, disk.f_bavail * disk.f_frsize - disk_bytes * 3 // 16)
        wait_until("the disk is full", lambda: self.http.metric("kontiki_disk_full"), HANG_SECONDS, every=0.2)
        for _ in dead:
            self.settle("reject", 1)

        # No letter frees room, so all of them wait.
        redrive = self.spawn("dlq redrive dlq.q --dry-run")
        listing = self.spawn("dlq list dlq.q")
        self.assertIn("incomplete", listing.communicate(timeout=HANG_SECONDS)[1])
        self.assertIn("incomplete", redrive.communicate(timeout=HANG_SECONDS)[1])
        self.assertEqual(redrive.returncode, NOT_DELIVERED)
        self.assertIn("incomplete", self.http.ask("POST", LETTERS + "/redrive")[1]["message"])

        self.assertEqual(self.ask("queue purge q --yes")["purged"], 1)
        self.assertEqual(self.letters(), dead)

    def test_a_purge_says_that_it_is_incomplete_until_the_letters_are_turned_off(self):
        self.serve(*self.cluster(1))
        self.do("queue create failed")
        self.do("queue create q --dead-letters failed")
        self.do("queue delete failed --force")
        self.http.produce("q", ["dead", "ready"])
        self.settle("reject", 1)
        status, answer = self.http.ask("POST", "/api/queues/q/purge")[:2]
        self.assertEqual(status, 503)
        self.assertIn("incomplete", answer["message"])
        self.assertEqual(self.http.get("/api/queues/q/job?partition=0&offset=1")["state"], "ready")
        self.do("queue alter q --no-dead-letters")
        self.assertEqual(self.http.post("/api/queues/q/purge")["purged"], 1)


if __name__ == "__main__":
    unittest.main()
