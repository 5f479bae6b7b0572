"""A backup is held at random requests while jobs succeed, add jobs, fail, are sent back and are removed. A ledger says
which jobs the restored cluster must have. A trim of the finished jobs stands for --keep, which would take minutes.
The bucket fails at random. A copy by --as, and a purged queue after --merge, must have the same jobs."""
import json
import os
import random
import unittest
from typing import Any

from _bucket import PLACE, Answer, BucketTest, error
from _gate import FETCH, GateTest
from _http import Http

SEEDS = int(os.environ.get("SEEDS", 3))
HOLDS = 7  # a backup that is overtaken more often may give up


class Ledger(GateTest, BucketTest):
    def trouble(self, _: Any, serve: Any) -> Answer:
        """A request is refused, lost, or served without an answer. A command would give up after many in a row."""
        self.just_failed: bool = not self.just_failed and self.bucket_random.random() < 0.15
        if not self.just_failed:
            return serve()
        self.failures += 1
        if self.bucket_random.random() < 0.5:
            serve()
        return self.bucket_random.choice([error(503, "SlowDown"), error(500, "InternalError"), None])

    def add(self, queue: str, jobs: list[str]) -> None:
        if queue not in self.queues:
            self.http.post("/api/queues", {"name": queue})
            self.queues.append(queue)
        self.http.produce(queue, jobs)

    def take(self, queue: str, count: int) -> Any:
        if self.http.get(f"/api/queues/{queue}")["ready"] == 0:
            return []
        return self.http.post(f"/queues/{queue}/{queue}/take?max={count}&wait=30s")["messages"]

    def settle(self, queue: str, verdict: str, jobs: Any) -> None:
        self.http.post(f"/queues/{queue}/{queue}/{verdict}", {"receipts": [job["receipt"] for job in jobs]})

    def work(self, queue: str) -> None:
        jobs = self.take(queue, 4)
        for job in jobs:
            name = job["value"]
            if self.random.random() < 0.4:
                self.settle(queue, "reject", [job])
                self.letters[queue] = self.letters.get(queue, 0) + 1
                continue
            self.succeeded[name] = [f"{name}.{number}" for number in range(self.random.randrange(3))]
            for child in self.succeeded[name]:
                self.add(self.random.choice([*self.queues[:3], f"late{self.holds // 3}"]), [child])
            self.http.produce("events", [name])
            self.settle(queue, "accept", [job])
        if not jobs:
            return
        letters = self.letters.get(queue, 0)
        self.do(f"topic trim --force {queue} --before-offset {jobs[-1]['offset'] + 1} --yes")
        if letters and self.random.random() < 0.4:
            self.do(f"dlq redrive dlq.{queue}")
            self.do(f"topic trim --force dlq.{queue} --before-offset {letters} --yes")

    def hold(self, key: int, _: bytes) -> None:
        if self.holds < HOLDS and self.random.random() < (0.7 if key == FETCH else 0.04):
            self.holds += 1
            for queue in self.random.sample(self.queues, 2):
                self.work(queue)

    def drain(self, queue: str) -> list[str]:
        found = []
        self.do(f"dlq redrive dlq.{queue}")
        while jobs := self.take(queue, 1000):
            found += [job["value"] for job in jobs]
            self.settle(queue, "accept", jobs)
        return sorted(found)

    def copy_and_merge(self, backup: str, queue: str) -> list[list[str]]:
        self.do(f"restore {backup} --topic {queue} --as old-{queue}")
        self.do(f"queue purge {queue}")
        self.do(f"dlq drop dlq.{queue} --yes")
        for _ in range(2):
            self.do(f"restore {backup} --topic {queue} --merge")
        return [self.drain(f"old-{queue}"), self.drain(queue)]

    def missing(self, job: str, restored: set[str], events: list[str]) -> list[str]:
        if job in restored:
            return []
        if job not in self.succeeded or job not in events:
            return [job]
        return [one for child in self.succeeded[job] for one in self.missing(child, restored, events)]

    def check_seed(self, seed: int) -> None:
        self.random, self.holds = random.Random(seed), 0
        self.bucket_random, self.just_failed = random.Random(seed), False
        self.bucket.trouble = self.trouble
        self.queues: list[str] = []
        self.succeeded: dict[str, list[str]] = {}  # with the jobs that their handlers added
        self.letters: dict[str, int] = {}
        self.http = Http(self.start_gated())
        self.do("topic create events")
        first = {queue: [f"{queue}{number}" for number in range(12)] for queue in ("a", "m", "z")}
        for queue, jobs in first.items():
            self.add(queue, jobs)
        self.work("m")
        done = set(self.succeeded)
        code, out, err = self.gated(f"backup {PLACE} --records --json", self.hold)
        self.assertEqual(code, 0, err)
        backup = json.loads(out)["backup"]
        in_place = {queue: self.copy_and_merge(backup, queue) for queue in self.random.sample(list(first), 2)}
        self.brokers[-1].kill()
        self.http = Http(self.start_gated())
        self.do(f"restore {backup}")
        by_queue = {one["name"]: self.drain(one["name"]) for one in self.ask("queue list")}
        self.assertEqual(in_place, {queue: [by_queue[queue]] * 2 for queue in in_place})
        restored, events = {job for jobs in by_queue.values() for job in jobs}, self.values("events")
        self.brokers[-1].kill()
        self.assertEqual([one for jobs in first.values() for job in jobs
                          for one in self.missing(job, restored, events)], [])
        self.assertEqual(done & restored, set())
        self.overtaken += json.loads(out)["expired"]

    def test_no_job_is_missing(self) -> None:
        self.overtaken = self.failures = 0
        for seed in range(SEEDS):
            with self.subTest(seed=seed):
                self.check_seed(seed)
        self.assertGreater(self.overtaken, 0)
        self.assertGreater(self.failures, 0)


if __name__ == "__main__":
    unittest.main()
