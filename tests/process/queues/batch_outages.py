"""Batches on three brokers through elections and restarts, and with more followers than a leader keeps in memory."""
import unittest

from _batches import BatchTest, job, members
from _http import Http
from _levels import values

MANY = 40_000


class Outages(BatchTest):
    def restart(self):
        for broker in self.nodes:
            broker.kill()
        self.launch(*self.nodes)
        self.http = Http(self.nodes[0])

    def test_a_new_leader_and_a_restart_keep_counts_followers_and_results(self):
        self.start("--results 1h")
        self.put(*members("b", 3), *members("c", 1), job("next", after="b"), job("undo", after="c", when="failed"),
                 job("dead", after="c"), *members("d", 1, delay="1h"), job("forced", after="d"))
        first, second, third, other = self.grab("b-0", "b-1", "b-2", "c-0")
        self.accept(first)
        self.settle("give-back", [second, third])
        self.settle("reject", [other])
        self.do("queue job run jobs forced")
        self.launch(self.kill_leader())
        second, third, undo, forced = self.grab("b-1", "b-2", "undo", "forced")
        self.assert_counts("b", unfinished=2, accepted=1)
        self.assert_waits("next")
        self.accept(second, undo, forced)
        self.settle("give-back", [third])
        self.restart()
        third, = self.grab("b-2")
        self.assert_counts("b", unfinished=1, accepted=2)
        self.assert_counts("c", failed=1)
        self.assert_waits("next")
        self.accept(third)
        self.kill_leader()
        self.finish("next")
        self.assert_waits()
        self.assertEqual([row["result"] for row in self.pages("batch/results", "results", name="b")],
                         ["B-0", "B-1", "B-2"])
        self.await_counts(dead=2, followers=0)

    def test_parked_followers_are_all_decided_once(self):
        self.start()
        self.put(job("good", batch="good", delay="1h"), job("bad", batch="bad", delay="1h"))
        followers = [job(str(number), after="good") for number in range(MANY)]
        followers[500::1000] = [job(f"dead-{number}", after="bad") for number in range(MANY // 1000)]
        followers[501::1000] = [job(f"unneeded-{number}", after="good", when="failed")
                                for number in range(MANY // 1000)]
        for first in range(0, MANY, 5000):
            self.put(*followers[first:first + 5000])
        self.assert_waits("0", "20000", str(MANY - 1))
        self.await_counts(followers=MANY, delayed=2, retrying=0)
        self.launch(self.kill_leader())
        self.await_counts(followers=MANY, delayed=2, retrying=0)
        self.assert_waits("0", "20000", str(MANY - 1))
        self.assertEqual(self.get("jobs/count", why="batch")["count"], MANY)
        self.assertEqual(len(self.listed(after="bad")), MANY // 1000)
        self.do("queue job run jobs 30000")
        self.finish("30000")
        self.do("queue job cancel jobs bad")
        self.do("queue job run jobs good")
        self.finish("good")
        wanted = [value for value in values(followers) if value.isdigit() and value != "30000"]
        self.assertEqual(sorted(self.work(len(wanted)), key=int), wanted)
        self.await_counts(ready=0, waiting=0, followers=0, dead=MANY // 1000)
        self.assert_waits()


if __name__ == "__main__":
    unittest.main()
