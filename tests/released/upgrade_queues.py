#!/usr/bin/env python3
"""Three brokers of a release with queues get this version, one after the other, while jobs are sent and done.

    RELEASED=build/released/ca227f1/kontiki KONTIKI=build/release/kontiki python3 -B tests/released/upgrade_queues.py
"""
import itertools
import subprocess
import threading
import unittest

from upgrade import RELEASED
from _cluster import HANG_SECONDS, KONTIKI, wait_until
from _commands import CommandTest
from _http import Http

KEYS = "abcdefgh"
ROUNDS_MAX = 10_000
# A job's value is its key and its number. Each key's job 0 is rejected, and so becomes a dead letter.
WORK = 'job=$(cat); echo "$job" >>done; test "${job#?}" != 0 || exit 65'


class UpgradeQueues(CommandTest):
    def setUp(self):
        super().setUp()
        self.all = self.use(*self.make_brokers(1, 2, 3))
        for broker in self.all:
            broker.binary = RELEASED
            broker.start()
        for broker in self.all:
            broker.wait_ready()
        self.wait_for_brokers(self.all, 3)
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

    def replace_all(self):
        for broker in self.all:
            self.wait_for_work()
            broker.stop()
            broker.binary = KONTIKI
            broker.start()
            broker.wait_ready()
            self.wait_in_step(self.all, "jobs", 3, seconds=HANG_SECONDS)
        health = self.ask("cluster health --wait")
        self.assertEqual(health["level_held_back_by"], [])
        self.wait_for_work()

    def assert_restored_follower_waits(self):
        self.do(f"restore {self.home / 'saved'} --topic jobs --as copy")
        self.assertEqual(self.do("consume copy --share copy -e").split(), ["part", "other"])
        self.do("queue job run-all copy --why batch --yes")
        self.assertEqual(self.do("consume copy --share copy -n 1").split(), ["join"])

    def test_next_settles_and_takes_at_a_leader_of_the_release(self):
        self.do("queue create jobs --ordered")
        self.do("produce jobs --key-delimiter :", stdin="k:a\nk:b\nk:c\n")
        leader = self.leader_of(self.all, "jobs")
        new = next(broker for broker in self.all if broker is not leader)
        new.stop()
        new.binary = KONTIKI
        new.start()
        new.wait_ready()
        receipt = ""
        for value in "abc":
            answer = Http(new).post(f"/queues/jobs/jobs/next?wait=20s&accept={receipt}")
            job, = answer["messages"]
            self.assertEqual((job["value"], answer["done"], answer["failed"]), (value, int(bool(receipt)), []))
            receipt = job["receipt"]

    def test_batches_work_after_the_last_broker(self):
        self.do("queue create jobs")
        version = subprocess.check_output([RELEASED, "--version"], text=True).split()[1]
        has_batches = tuple(map(int, version.split("."))) >= (0, 6, 0)
        for broker in self.all:
            self.assertEqual(self.attempt("queue alter jobs --batches")[0] == 0, has_batches)
            broker.stop()
            broker.binary = KONTIKI
            broker.start()
            broker.wait_ready()
            self.wait_in_step(self.all, "jobs", 3, seconds=HANG_SECONDS)
        wait_until("the rule is taken", lambda: self.attempt("queue alter jobs --batches")[0] == 0, HANG_SECONDS)
        self.do("produce jobs --batch parts", stdin="part\n")
        self.do("produce jobs --after parts", stdin="join\n")
        self.do("produce jobs", stdin="other\n")
        # A release before 0.6.0 cannot carry batches, so its backup fails if it saves the states of jobs.
        # Its worker obeys them.
        at = ("-b", self.addresses(self.all))
        backup = subprocess.run([RELEASED, "backup", self.home / "saved", "--records", *at], capture_output=True,
                                timeout=HANG_SECONDS, check=False)
        if has_batches:
            self.assertEqual(backup.returncode, 0, backup.stderr)
        elif version == "0.1.0":
            self.assertEqual(backup.returncode, 0)
            self.assert_restored_follower_waits()
        else:
            self.assertIn(b"UNSUPPORTED_VERSION", backup.stderr)
            self.assertNotEqual(backup.returncode, 0)
        work = subprocess.run([RELEASED, "consume", "jobs", "--share", "jobs", "-n", "3", *at], capture_output=True,
                              text=True, timeout=HANG_SECONDS, check=True)
        self.assertEqual(work.stdout.split(), ["part", "other", "join"])

    def test_each_job_is_done_in_order_and_letters_ids_and_delays_stay(self):
        self.do("queue create jobs --ordered --partitions 3 --lock 5s --backoff 1ms --tries 100")
        self.do("queue create mail --unique-for 1h")
        self.do("produce mail --id one", stdin="first\n")
        self.do("produce mail --delay 1h", stdin="later\n")
        self.spawn("queue work jobs --exec", WORK)
        with self.background(self.send_jobs):
            try:
                self.replace_all()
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
