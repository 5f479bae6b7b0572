"""A restore parks the waiting jobs of a deep queue."""
import os
import unittest

from _cluster import wait_until
from _commands import CommandTest
from _http import Http
from _jobs import JobCalls

JOBS = int(os.environ.get("JOBS", 60_000))


class RestoredDepth(JobCalls, CommandTest):
    def let_every_second_job_back_off(self, http):
        for _ in range(JOBS):
            jobs = http.post("/queues/jobs/jobs/take?max=1000&wait=2s&lock=1h")["messages"]
            if not jobs:
                return
            for rest, verdict in enumerate(("accept", "release")):
                receipts = [job["receipt"] for job in jobs if job["offset"] % 2 == rest]
                if receipts:
                    http.post(f"/queues/jobs/jobs/{verdict}", {"receipts": receipts})

    def test_back_offs_between_finished_jobs(self):
        broker, = self.use(self.one_broker())
        self.do("queue create jobs --backoff 10h --keep forever")
        self.do("produce jobs", stdin="job\n" * JOBS)
        self.let_every_second_job_back_off(Http(broker))
        self.do("produce jobs -H ttl=1", stdin="expired\n")
        self.do("produce jobs", stdin="ready\n")
        wait_until("the jobs have their states", lambda: self.counts() == [1, 0, JOBS // 2, 1])
        settings = self.ask("queue describe jobs")
        self.do(f"backup {self.home}/backup --records")
        broker.kill()
        broker.data.rename(self.home / "old-data")

        broker, = self.use(self.one_broker())
        self.do(f"restore {self.home}/backup")
        wait_until("the counts are those of the backup", lambda: self.counts() == [1, 0, JOBS // 2, 1])
        restored = self.ask("queue describe jobs")
        for rule in ("paused", "keep_ms", "dead_letters", "backoff_ms"):
            self.assertEqual(restored[rule], settings[rule], rule)
        self.assertNotIn("queue.restoring", self.do("topic describe jobs"))
        job, = Http(broker).post("/queues/jobs/jobs/take?max=9&wait=5s")["messages"]
        self.assertEqual(job["value"], "ready")


if __name__ == "__main__":
    unittest.main()
