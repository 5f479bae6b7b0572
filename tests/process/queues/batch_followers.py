"""When the followers of a batch run, by HTTP and commands on three brokers. See docs/reference/batch-requests.md."""
import json
import unittest

from _batches import DEAD_FOLLOWER, BatchTest, job, members
from _commands import NOT_FOUND, REFUSED


class Followers(BatchTest):
    def test_a_follower_waits_for_delayed_and_retrying_members(self):
        self.start("--backoff 1h --results 1h")
        self.put(job("now", batch="b"), job("retried", batch="b"), job("late", batch="b", delay="1h"))
        self.do("produce jobs --id last --after b --batch c", stdin="last\n")
        now, retried = self.grab("now", "retried")
        self.assertEqual((now["batch"], "after" in now, "when" in now), ("b", False, False))
        self.accept(now)
        self.settle("release", [retried])
        self.assert_waits("last")
        self.assert_counts("b", unfinished=2, accepted=1)
        self.await_counts(waiting=3, delayed=1, retrying=1, followers=1)
        self.assertRegex(self.do("queue describe jobs"), r"\(1 of them delayed\)(?s:.*)followers +1 of")
        self.assertRegex(self.do("queue job show jobs last"),
                         r"waiting \(batch b\)\nbatch +c\nafter +b\nwhen +accepted\n")
        self.assertRegex(self.do("queue batch jobs b"), r"\nb +3 +2 +1 +0\n")
        for name in ("late", "retried"):
            self.assert_waits("last")
            self.do(f"queue job run jobs {name}")
            self.finish(name)
        last, = self.grab("last")
        self.assertEqual([last[one] for one in ("batch", "after", "when", "delivery_count")], ["c", "b", "accepted", 1])
        rows = [{"id": name, "offset": offset, "result": name.upper(), "result_error": None}
                for offset, name in enumerate(("now", "retried", "late"))]
        self.assertEqual(self.get("batch/results", name="b"), {"results": rows, "cursor": None})
        self.assertEqual(list(map(json.loads, self.do("queue batch jobs b --results --json").splitlines())), rows)
        self.assertEqual(self.do("queue batch jobs b --results"), "0\tnow\tNOW\n1\tretried\tRETRIED\n2\tlate\tLATE\n")
        self.assertEqual([one["name"] for one in self.pages("batches", "batches", limit=1)], ["c", "b"])
        self.assertEqual(self.ask("queue batch jobs"), self.get("batches"))

    def test_when_decides_and_every_end_but_an_acceptance_fails(self):
        self.start("--tries 1")
        whens = ("accepted", "failed", "ended")
        ends = {"good": lambda one: self.accept(one),
                "rejected": lambda one: self.settle("reject", [one]),
                "spent": lambda one: self.settle("release", [one])}
        for name, end in ends.items():
            self.put(*members(name, 2), *(job(f"{name}-{when}", after=name, when=when) for when in whens))
            first, second = self.grab(f"{name}-0", f"{name}-1")
            end(first)
            self.assert_waits(*(f"{name}-{when}" for when in whens))
            self.accept(second)
            if name == "good":
                self.finish("good-accepted", "good-ended")
                self.await_job("good-failed", state="finished", outcome="cancelled")
                self.assert_counts(name, accepted=2)
            else:
                self.finish(f"{name}-failed", f"{name}-ended")
                self.await_job(f"{name}-accepted", state="dead", last_error=DEAD_FOLLOWER, after=name, when="accepted")
                self.assert_counts(name, accepted=1, failed=1)
        self.put(job("old", batch="expired", ttl="1ms", delay="100ms"), job("heir", after="expired", when="failed"))
        self.await_dead("old")
        self.finish("heir")

        self.put(job("held", batch="cancelled"), job("undo", after="cancelled", when="failed"))
        held, = self.grab("held")
        self.do("queue job cancel jobs held")
        self.assert_waits("undo")
        self.accept(held)
        self.finish("undo")
        self.assert_counts("cancelled", failed=1)

    def test_one_redrive_continues_a_chain(self):
        self.start("--results 1h")
        self.put(*members("f/0", 2), job("second", after="f/0", batch="f/1"), job("third", after="f/1", batch="f/2"),
                 job("undo", after="f/2", when="failed"), job("report", after="f/0", when="ended"))
        first, other = self.grab("f/0-0", "f/0-1")
        self.settle("reject", [first])
        self.accept(other)
        self.finish("undo", "report")
        self.await_dead("f/0-0", "second", "third")
        self.assertEqual(self.listed(state="dead"), ["f/0-0", "second", "third"])
        self.assertEqual(self.listed(state="dead", batch="f/1"), ["second"])
        self.assertEqual(self.listed(state="dead", after="f/1"), ["third"])
        self.assertEqual(self.ask("dlq redrive dlq.jobs --batch f/0 --dry-run")["messages"], 3)
        self.assertEqual(self.http.get("/api/topics/dlq.jobs/dead-letters?after=f/0")["read"]["messages"], 1)
        self.assertEqual(self.ask("dlq redrive dlq.jobs")["messages"], 3)
        again, = self.grab("f/0-0")
        self.assert_counts("f/0", unfinished=1, accepted=1)
        self.assert_waits("second", "third")
        self.accept(again)
        for name in ("second", "third"):
            self.finish(name)
        self.assert_waits()
        self.assert_counts("f/0", accepted=2)
        self.assert_counts("f/2", accepted=1)
        self.assertEqual([row["id"] for row in self.get("batch/results", name="f/0")["results"]], ["f/0-0", "f/0-1"])

    def test_members_add_members_and_repeats_count_nothing(self):
        self.start("--unique-for 1h")
        flow = [job("root", batch="b", token="t1", unique_id="root"), job("end", after="b", token="t2")]
        self.assertEqual(self.put(*flow), self.put(*flow))
        root, = self.grab("root")
        added = self.put(job("child", batch="b", unique_id="child"), job("root", batch="b", unique_id="root"),
                         job("child", batch="b", unique_id="child"))
        self.assertEqual([one["is_repeat"] for one in added], [False, True, True])
        self.accept(root)
        self.accept(root)
        child, = self.grab("child")
        self.assert_counts("b", unfinished=1, accepted=1)
        self.assert_waits("end")
        self.accept(child)
        self.finish("end")

        self.assertEqual(self.http.code("GET", "/api/queues/jobs/batch?name=none"), 40406)
        self.fails("queue batch jobs none", NOT_FOUND, "has no batch 'none'")
        self.refuses_job("has no members", after="none")
        self.put(job("alone", after="none", may_be_empty=True),
                 job("unneeded", after="none", when="failed", may_be_empty=True))
        self.finish("alone")
        self.await_job("unneeded", outcome="cancelled")
        self.assert_counts("none")
        self.do("queue alter jobs --results 0")
        self.assertEqual(self.http.code("GET", "/api/queues/jobs/batch/results?name=b"), 40903)
        self.fails("queue batch jobs b --results", REFUSED, "keeps no results")

    def test_an_operator_runs_cancels_and_purges(self):
        self.start()
        self.put(job("later", batch="o", delay="1h"), job("x", batch="p", after="o"), job("y", after="p"))
        self.refuses_job("for ever", batch="o", after="p")
        self.assertEqual(self.ask("queue job run-all jobs --state waiting")["count"], 1)
        later, = self.grab("later")
        self.assertEqual(self.http.post("/api/queues/jobs/jobs/run-all", {"where": {"batch": "p"}})["count"], 0)
        self.assert_waits("x", "y")
        self.do("queue job run jobs x")
        self.finish("x")
        self.finish("y")
        self.accept(later)

        self.put(*members("b", 3, delay="1h"), *members("c", 1, delay="1h"), job("undo", after="b", when="failed"),
                 job("forced", after="c"), job("kept", after="c", key="k"))
        self.assertEqual(self.listed(batch="b", limit=2), ["b-0", "b-1", "b-2"])
        self.assertEqual(self.listed(after="c"), ["forced", "kept"])
        self.assertEqual(self.listed(why="batch"), ["undo", "forced", "kept"])
        self.assertEqual(self.listed(why="delay", sort="due", batch="c"), ["c-0"])
        self.assertEqual(self.ask("queue job count jobs --batch b")["count"], 3)
        self.assertEqual(self.get("jobs/count", why="batch")["count"], 3)
        self.assertEqual(self.ask("queue job run-all jobs --why batch --after c --value-contains forced")["count"], 1)
        self.finish("forced")
        self.assertEqual(self.ask("queue job cancel-all jobs --batch b")["count"], 3)
        self.finish("undo")
        self.assertEqual(self.listed(batch="b", state="finished", limit=1), ["b-0", "b-1", "b-2"])

        self.do("queue alter jobs --no-batches")
        self.eventually("the rule has ended", lambda: not self.http.get("/api/queues/jobs")["batches"])
        self.refuses_job("queue.batches", after="c")
        self.assert_waits("kept")
        self.assertEqual(self.ask("queue purge jobs")["purged"], 2)
        self.assert_waits()
        self.await_counts(waiting=0, followers=0, dead=0)
        self.assert_counts("c", failed=1)


if __name__ == "__main__":
    unittest.main()
