"""A restore brings back exactly the unfinished jobs and the open letters, with their tries and due times."""
import json
import unittest

from _cluster import wait_until
from _commands import DAMAGED, CommandTest
from _http import Http
from _jobs import JobCalls


class RestoredJobs(JobCalls, CommandTest):
    def start(self):
        self.broker, = self.use(self.one_broker())
        self.http = Http(self.broker)

    def back_up(self):
        self.do(f"backup {self.home}/backup --records")
        self.broker.kill()
        self.broker.data.rename(self.home / "old-data")

    def test_each_state_of_a_job(self):
        self.start()
        self.do("queue create jobs --backoff 1h")
        self.do("produce jobs", stdin="backs-off\naccepted\nlocked\ndropped\nopen-letter\nreleased\n")
        jobs = {job["value"]: job for job in self.take(6)}
        for value, verdict in (("backs-off", "release"), ("accepted", "accept"), ("dropped", "reject"),
                               ("open-letter", "reject"), ("released", "release?wait=0s")):
            self.settle(verdict, [jobs[value]])
        self.do("produce jobs --delay 5h", stdin="delayed\n")
        self.do("produce jobs --delay 10h -H x-opt-delivery-id=gone", stdin="cancelled\n")
        self.do("produce jobs", stdin="fresh\n")
        wait_until("the jobs have their states", lambda: self.counts() == [2, 1, 3, 2])
        self.do("topic delayed jobs --cancel gone")
        letters = {one["value"]: one for one in map(json.loads, self.do("consume dlq.jobs -e --json").splitlines())}
        self.do(f"dlq drop dlq.jobs --offset {letters['dropped']['offset']} --yes")
        self.back_up()

        self.start()
        self.do(f"restore {self.home}/backup")
        wait_until("the counts are those of the backup", lambda: self.counts() == [3, 0, 2, 1])
        self.assertEqual({job["value"]: job["delivery_count"] for job in self.take(3)},
                         {"locked": 2, "released": 2, "fresh": 1})
        self.assertEqual(self.http.post("/queues/jobs/jobs/take?wait=1s")["messages"], [])
        self.do("dlq redrive dlq.jobs")
        self.assertEqual(self.take(1)[0]["value"], "open-letter")

    def test_scattered_jobs_of_several_pages(self):
        count = 10_000
        self.start()
        self.do("queue create jobs --backoff 1h --partitions 2")
        self.do("produce jobs", stdin="".join(f"{number}\n" for number in range(count)))
        jobs = self.take(count)
        for rest, verdict in enumerate(("accept", "release", "accept", "release?wait=0s")):
            self.settle(verdict, [job for job in jobs if int(job["value"]) % 4 == rest])
        self.back_up()

        self.start()
        self.do(f"restore {self.home}/backup")
        wait_until("the counts are those of the backup", lambda: self.counts() == [count // 4, 0, count // 4, 0])
        self.assertEqual(sorted(int(job["value"]) for job in self.take(count // 4)), list(range(3, count, 4)))

    def test_a_damaged_file_restores_nothing(self):
        self.start()
        self.do("queue create jobs")
        self.do("produce jobs", stdin="locked\naccepted\n")
        self.settle("accept", self.take(2)[1:])
        self.back_up()

        self.start()
        pages = self.home / "backup/unfinished.jsonl"
        pages.write_text(pages.read_text().replace('"end":2', '"end":1'))
        self.fails(f"restore {self.home}/backup", DAMAGED, "unfinished.jsonl is damaged")
        self.assertEqual(self.ask("queue list"), [])


if __name__ == "__main__":
    unittest.main()
