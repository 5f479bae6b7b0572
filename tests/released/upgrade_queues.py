#!/usr/bin/env python3
"""Three brokers of the release before get this version, one after the other, while jobs are sent and done.

    RELEASED=build/released/44df9351/kontiki KONTIKI=build/release/kontiki python3 -B tests/released/upgrade_queues.py
"""
import itertools
import threading
import unittest

from upgrade import HELD, RELEASED, ReleasedCluster, released_commands
from _cluster import HANG_SECONDS, KONTIKI, wait_until
from _http import Http

KEYS = "abcdefgh"
ROUNDS_MAX = 10_000
# A job's value is its key and its number. Each key's job 0 is rejected, and so becomes a dead letter.
WORK = 'job=$(cat); echo "$job" >>done; test "${job#?}" != 0 || exit 65'


class UpgradeQueues(ReleasedCluster):
    topic = "jobs"

    def setUp(self):
        super().setUp()
        self.rounds = 0
        self.has_ended = threading.Event()

    def send_jobs(self):
        while self.rounds < ROUNDS_MAX and not self.has_ended.wait(0.2):
            self.do("produce jobs --key-delimiter :", stdin="".join(f"{key}:{key}{self.rounds}\n" for key in KEYS))
            self.rounds += 1

    def done(self):
        file = self.home / "done"
        return file.read_text().split() if file.exists() else []

    def wait_for_work(self):
        last = f"{KEYS[-1]}{self.rounds + 1}"
        wait_until("a new job is done", lambda: last in self.done(), HANG_SECONDS)

    def take(self, broker, worker):
        """Locks one job of the queue `held`."""
        job, = Http(broker).post(f"/queues/held/held/take?wait=20s&lock=1h&worker={worker}")["messages"]
        return job

    def settle(self, broker, verdict, job):
        self.assertEqual(Http(broker).post(f"/queues/held/held/{verdict}", {"receipts": [job["receipt"]]})["done"], 1)

    def test_locks_outlast_the_rise_of_the_level(self):
        """Each broker takes a job between the steps, and extends the locks of the others."""
        self.topic = "held"
        self.do("queue create held --partitions 1 --results 1h")
        self.do("produce held", stdin="job\n" * 12)
        locked = {}

        def take_at_each_broker():
            for broker in self.all:
                for job in locked.values():
                    self.settle(broker, "extend", job)
                worker = f"worker-{len(locked)}"
                locked[worker] = self.take(broker, worker)
        for broker in self.all:
            take_at_each_broker()
            self.assert_old_level()
            self.replace(broker, KONTIKI)
        self.await_new_level()
        take_at_each_broker()
        self.assertEqual([(job["offset"], job["delivery_count"]) for job in locked.values()],
                         [(offset, 1) for offset in range(12)])
        self.replace(self.leader_of(self.all, "held"), KONTIKI)  # the next leader reads the locks from its log
        self.assertEqual(Http(self.all[0]).post("/queues/held/held/take?wait=1s")["messages"], [])
        for (worker, job), broker in zip(locked.items(), itertools.cycle(self.all)):
            self.assertEqual(self.ask(f"queue job show held --offset {job['offset']}")["worker"], worker)
            self.settle(broker, "accept", job)
        self.assertEqual(self.offsets("held"), [12])

    def test_the_release_reads_the_locks_of_a_cluster_that_has_held_its_level(self):
        self.topic = "held"
        self.do("queue create held --partitions 1")
        self.do("produce held", stdin="job\n")
        for broker in self.all:
            self.replace(broker, KONTIKI, HELD)
        job = self.take(self.all[0], "early")
        for broker in self.all:
            self.replace(broker, RELEASED)
        self.assertEqual(self.ask("queue job show held --offset 0")["worker"], "early")
        self.settle(self.all[1], "accept", job)

    def test_next_settles_and_takes_at_a_leader_of_the_release(self):
        self.do("queue create jobs --ordered")
        self.do("produce jobs --key-delimiter :", stdin="k:a\nk:b\nk:c\n")
        leader = self.leader_of(self.all, "jobs")
        new = next(broker for broker in self.all if broker is not leader)
        self.replace(new, KONTIKI)
        receipt = ""
        for value in "abc":
            answer = Http(new).post(f"/queues/jobs/jobs/next?wait=20s&accept={receipt}")
            job, = answer["messages"]
            self.assertEqual((job["value"], answer["done"], answer["failed"]), (value, int(bool(receipt)), []))
            receipt = job["receipt"]

    def test_the_commands_of_the_release_work_after_the_upgrade(self):
        self.do("queue create jobs --batches")
        self.do("produce jobs --batch parts", stdin="part\n")
        self.do("produce jobs --after parts", stdin="join\n")
        self.do("produce jobs", stdin="other\n")
        for broker in self.all:
            self.replace(broker, KONTIKI)
        self.await_new_level()
        with released_commands():
            self.do(f"backup {self.home / 'saved'} --records")
            self.assertEqual(self.do("consume jobs --share jobs -n 3").split(), ["part", "other", "join"])
        self.do(f"restore {self.home / 'saved'} --topic jobs --as copy")
        self.assertEqual(self.do("consume copy --at-most-once --share copy -n 3").split(),
                         ["part", "other", "join"])

    def test_each_job_is_done_in_order_and_letters_ids_and_delays_stay(self):
        self.do("queue create jobs --ordered --partitions 3 --lock 5s --backoff 1ms --tries 100")
        self.do("queue create mail --unique-for 1h")
        self.do("produce mail --id one", stdin="first\n")
        self.do("produce mail --delay 1h", stdin="later\n")
        self.spawn("queue work jobs --exec", WORK)
        with self.background(self.send_jobs):
            try:
                for binary, options in (KONTIKI, HELD), (RELEASED, ()), (KONTIKI, ()):
                    for broker in self.all:
                        self.wait_for_work()
                        self.assert_old_level()
                        self.replace(broker, binary, options)
                self.await_new_level()
                self.wait_for_work()
            finally:
                self.has_ended.set()
        wait_until("all jobs are done", lambda: len(set(self.done())) == self.rounds * len(KEYS), HANG_SECONDS)
        for key in KEYS:  # a job may come twice in a row
            numbers = [number for number, _ in itertools.groupby(int(one[1:]) for one in self.done() if one[0] == key)]
            self.assertEqual(numbers, list(range(self.rounds)), key)
        self.assertCountEqual(self.values("dlq.jobs"), [f"{key}0" for key in KEYS])
        self.do("produce mail --id one", stdin="repeat\n")
        self.assertEqual(self.values("mail"), ["first", "later"])
        self.assertEqual(len(self.ask("topic delayed mail")["messages"]), 1)


if __name__ == "__main__":
    unittest.main()
