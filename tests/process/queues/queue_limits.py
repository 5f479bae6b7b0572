"""The limits and the fairness of a queue: their rules, their counts, deep backlogs, restarts and backups."""
import time
import unittest

from _cluster import wait_until
from _commands import USAGE, CommandTest
from _http import Http

MANY = 40_000  # more than a leader keeps in memory
RULES = ("rate", "concurrency", "key_rate", "key_concurrency", "fair")


class QueueLimits(CommandTest):
    def setUp(self):
        super().setUp()
        self.broker, = self.use(self.one_broker("--shards", "1"))
        self.http = Http(self.broker)
        self.do("queue create jobs --lock 1h --fair")
        self.do("queue alter jobs --no-fair")

    def rules(self, queue):
        shown = self.ask(f"queue describe {queue}")
        return [shown[name] for name in RULES]

    def counts(self):
        shown = self.ask("queue describe jobs")
        return shown["ready"], shown["locked"], shown["waiting"], shown["limited_by"]

    def take(self, query="max=1000&wait=20s"):
        return self.http.post(f"/queues/jobs/jobs/take?{query}")["messages"]

    def keys(self, query="max=1000&wait=20s"):
        return [job["key"] for job in self.take(query)]

    def settle(self, verdict, jobs):
        return self.http.ask("POST", f"/queues/jobs/jobs/{verdict}", {"receipts": [job["receipt"] for job in jobs]})

    def restart(self):
        self.broker.stop()
        self.broker.start()
        self.broker.wait_ready()

    def test_the_rules_are_set_shown_lifted_and_restored(self):
        made = self.do("queue create mail --rate 100/s --concurrency 20 --key-rate 5/m --key-concurrency 2 --fair")
        self.assertRegex(made, r"rate +100/s\n +concurrency +20\n +key rate +5/m\n +key concurrency +2\n +fair ")
        self.do("backup", f"{self.folder}/saved")
        self.do("queue alter mail --rate unlimited --key-concurrency unlimited --no-fair")
        self.assertEqual(self.rules("mail"), [None, 20, "5/m", None, False])
        changed = self.http.must("PATCH", "/api/queues/mail", {"rate": "3/h", "concurrency": None, "key_rate": None})
        self.assertEqual([changed[name] for name in RULES], ["3/h", None, None, None, False])
        self.do("queue delete mail -y")
        self.do("restore", f"{self.folder}/saved", "--topic", "mail")
        self.assertEqual(self.rules("mail"), ["100/s", 20, "5/m", 2, True])

    def test_bad_limits_and_further_partitions_are_refused(self):
        self.fails("queue alter jobs --key-rate 5/w", USAGE, "--key-rate")
        self.fails("queue alter jobs --concurrency 0", USAGE, "--concurrency")
        status, answer = self.http.ask("PATCH", "/api/queues/jobs", {"rate": "fast"})
        self.assertEqual(status, 400)
        self.assertIn('"rate" must be', answer["message"])
        self.do("queue create wide -p 2 --fair")
        self.do("queue alter jobs --key-concurrency 1")
        for line, text in (("topic alter jobs -c queue.rate=0/s", "queue.rate must be N/s"),
                           ("topic alter jobs -c queue.concurrency=0", "queue.concurrency must be 1 to"),
                           ("queue create other -p 2 --rate 1/s", "needs a queue of one partition"),
                           ("queue alter wide --key-rate 1/s", "needs a queue of one partition"),
                           ("queue alter jobs -p 2", "cannot get more partitions")):
            code, _, err = self.attempt(line)
            self.assertNotEqual(code, 0, line)
            self.assertIn(text, err)

    def test_concurrency_counts_locks_through_a_restart_and_a_verdict_wakes_a_worker(self):
        self.do("queue alter jobs --concurrency 2 --backoff 1h")
        self.do("produce jobs", stdin="job\n" * 5)
        held = self.take()
        self.restart()
        self.assertEqual((len(held), self.take("wait=200ms")), (2, []))
        self.assertEqual(self.counts(), (3, 2, 0, "concurrency"))
        self.assertIn("the concurrency of 2 holds ready jobs back", self.do("queue describe jobs"))
        wait_until("the metric", lambda: 'kontiki_queue_limited{queue="jobs"} 1' in self.broker.get("/metrics")[1])
        got = []
        with self.background(lambda: got.extend(self.take())):
            self.settle("release", held[:1])
        self.assertEqual(len(got), 1)
        self.do("queue alter jobs --concurrency 1")
        self.assertEqual(self.counts(), (2, 2, 1, "concurrency"))

    def test_a_late_extension_takes_no_lock_beyond_the_limit(self):
        self.do("queue alter jobs --concurrency 1 --backoff 1h")
        self.do("produce jobs", stdin="a\nb\n")
        late = self.take("wait=20s&lock=1s")
        self.assertEqual([job["value"] for job in self.take()], ["b"])
        self.settle("extend", late)
        self.assertEqual(self.counts(), (0, 1, 1, None))

    def test_a_backlog_flows_within_the_bound_of_its_rate(self):
        self.do("queue alter jobs --rate 20/s")
        self.do("produce jobs", stdin="job\n" * 50)
        began, done = time.monotonic(), 0
        while done < 50:
            jobs = self.take()
            self.assertTrue(jobs)
            done += len(jobs)
            self.assertLessEqual(done, 20 * (time.monotonic() - began + 0.1))

    def test_slow_rates_outlive_a_restart_and_hold_up_no_other_key(self):
        self.do("queue alter jobs --key-rate 1/h")
        self.do("produce jobs -K :", stdin="ann:1\nann:2\n")
        self.assertEqual(self.keys(), ["ann"])
        self.restart()
        self.do("produce jobs -K :", stdin="bob:1\n")
        self.assertEqual(self.keys(), ["bob"])
        self.assertEqual(self.counts(), (0, 2, 1, None))
        self.do("queue alter jobs --key-rate unlimited --rate 1/h")
        self.do("produce jobs -K :", stdin="cat:1\n")
        self.assertEqual(self.keys(), ["ann"])
        self.restart()
        self.assertEqual((self.take("wait=200ms"), self.counts()), ([], (1, 3, 0, "rate")))
        self.do("queue alter jobs --rate 100/s")
        self.assertEqual(self.keys(), ["cat"])

    def test_new_rules_act_on_a_deep_backlog(self):
        self.do("produce jobs -K :", stdin="hot:job\n" * MANY + "quiet:job\n" * 2)
        self.assertEqual(self.counts(), (MANY + 2, 0, 0, None))
        self.do("queue alter jobs --key-concurrency 1")
        wait_until("the jobs wait", lambda: self.counts() == (2, 0, MANY, None))
        self.assertEqual(self.keys(), ["hot", "quiet"])
        self.restart()
        wait_until("they wait again", lambda: self.counts() == (0, 2, MANY, None))
        self.do("queue alter jobs --key-concurrency unlimited --fair")
        wait_until("the jobs are ready", lambda: self.counts() == (MANY, 2, 0, None))
        self.assertEqual(sorted(self.keys("max=2&wait=20s")), ["hot", "quiet"])
        left = MANY - 2
        while left > 0:
            jobs = self.take()
            self.assertTrue(jobs)
            left -= len(jobs)

    def test_a_limit_holds_for_retries_that_were_parked_before_it(self):
        self.do("produce jobs -K :", stdin="hot:job\n" * MANY)
        held = []
        while len(held) < MANY:
            held += self.take()
        for first in range(0, MANY, 2000):
            self.settle("accept", held[first:first + 2000:2])
        for first in range(1, MANY, 2000):
            self.http.post("/queues/jobs/jobs/release?wait=5s",
                           {"receipts": [job["receipt"] for job in held[first:first + 2000:2]]})
        self.do("queue alter jobs --key-concurrency 3")
        wait_until("the retries are due", lambda: self.counts()[0] == 3)
        self.assertEqual(len(self.take()), 3)
        wait_until("all others wait", lambda: self.counts() == (0, 3, MANY // 2 - 3, None))
        self.assertEqual(self.take("wait=500ms"), [])


if __name__ == "__main__":
    unittest.main()
