"""Every job fails for a while, a broker dies, and then all jobs succeed. Each is done, and none is out of order."""
import json
import os
import signal
import unittest
from collections import defaultdict

from _cluster import HANG_SECONDS, wait_until
from _commands import CommandTest

KEYS, JOBS_OF_KEY = 30, 8
# The script writes one line with one call, so the lines of several workers do not mix.
WORK = """read -r number
if [ -e database-is-up ]; then verdict=done; else verdict=failed; fi
echo "$verdict $KONTIKI_KEY $number $KONTIKI_DELIVERY" >> runs
[ $verdict = done ]
"""


class BadDay(CommandTest):
    def runs(self):
        path = self.home / "runs"
        return [line.split() for line in path.read_text().split("\n")[:-1]] if path.exists() else []

    def keys_with(self, tries):
        return {key for _, key, _, delivery in self.runs() if int(delivery) >= tries}

    def test_all_jobs_are_done_in_order(self):
        brokers = self.use(*self.cluster(1, 2, 3))
        self.do("queue create jobs --ordered --tries unlimited --backoff 200ms..1s --lock 10s")
        self.wait_in_step(brokers, "jobs", 3)
        self.send("jobs", *({"key": f"k{key}", "value": f"{number}\n"}
                            for number in range(JOBS_OF_KEY) for key in range(KEYS)))
        (self.home / "work.sh").write_text(WORK)
        workers = [self.spawn("queue work jobs --jobs 4 --exec", "sh work.sh") for _ in range(2)]
        for worker in workers:  # nobody reads their messages
            os.set_blocking(worker.stderr.fileno(), False)

        def has(condition):
            for one in workers:
                self.assertIsNone(one.poll(), "a worker has ended")
                one.stderr.buffer.read()
            return condition()

        wait_until("each key has failed twice", lambda: has(lambda: len(self.keys_with(2)) == KEYS), HANG_SECONDS)
        self.assertEqual({number for _, _, number, _ in self.runs()}, {"0"})
        counts = self.ask("queue describe jobs")
        self.assertEqual(counts["ready"] + counts["locked"] + counts["waiting"], KEYS * JOBS_OF_KEY, json.dumps(counts))
        self.assertGreaterEqual(counts["waiting"], KEYS * (JOBS_OF_KEY - 1))

        leader = self.leader_of(brokers, "jobs")
        leader.kill()
        tries = max(int(delivery) for *_, delivery in self.runs()) + 1
        wait_until("the tries go on", lambda: has(lambda: len(self.keys_with(tries)) == KEYS), HANG_SECONDS)
        (self.home / "database-is-up").touch()
        living = [broker for broker in brokers if broker is not leader]

        def is_empty():
            left = self.look_up(living, "queue", "describe", "jobs")
            return left["ready"] + left["locked"] + left["waiting"] + left["dead"] == 0
        wait_until("the queue is empty", lambda: has(is_empty), HANG_SECONDS)
        for worker in workers:
            worker.send_signal(signal.SIGTERM)

        numbers, done = defaultdict(list), set()
        for verdict, key, number, _ in self.runs():
            numbers[key].append(int(number))
            if verdict == "done":
                done.add((key, number))
        self.assertEqual(len(done), KEYS * JOBS_OF_KEY)
        for key, ran in numbers.items():
            self.assertEqual(ran, sorted(ran), key)


if __name__ == "__main__":
    unittest.main()
