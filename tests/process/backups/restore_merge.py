"""`restore --merge` gives a serving queue the jobs and letters that it has lost, once."""
import json
import unittest

from _cluster import HANG_SECONDS, wait_until
from _commands import DAMAGED, NOT_FOUND, REFUSED, USAGE
from _gate import PRODUCE, GateTest
from _http import Http
from _jobs import JobCalls
from _unfinished import await_finished, call


class Merge(JobCalls, GateTest):
    def setUp(self):
        super().setUp()
        self.http = Http(self.start_gated())
        self.saved = self.home / "saved"
        self.line = f"restore {self.saved} -t jobs --merge"

    def add(self, *names, **fields):
        self.http.post("/queues/jobs/add", {"jobs": [{"value": name, "id": name, **fields} for name in names]})

    def settle(self, verdict, **fields):
        job = self.take_one()
        self.http.post(f"/queues/jobs/jobs/{verdict}", {"receipts": [{"receipt": job["receipt"], **fields}]})
        await_finished(self.brokers[0], "jobs", job["offset"])

    def counts(self):
        described = self.http.get("/api/queues/jobs")
        return described["ready"], described["waiting"], described["dead"]

    def job(self, query):
        return self.http.get(f"/api/queues/jobs/job?{query}")

    def back_up(self):
        self.do(f"backup {self.saved} --records")

    def merge(self, flags=""):
        told = self.ask(f"{self.line} {flags}")
        return told["jobs"], told["letters"]

    def test_a_purge_and_a_drop_are_undone(self):
        self.do("queue create jobs --priorities --results 1d")
        self.do("queue create other")
        self.do("produce other", stdin="purged\n")
        self.add("done", "dead")
        self.settle("accept")
        self.settle("reject")
        self.add("plain", key="k", headers={"own": "header"})
        self.add("urgent", priority="high")
        self.add("later", "early", delay="1h")
        self.do("queue job run jobs early")
        due_ms = self.job("id=later")["due_ms"]
        self.back_up()
        self.assertEqual(self.merge(), (0, 0))
        for line in "queue purge jobs", "queue purge other", "dlq drop dlq.jobs --yes":
            self.do(line)
        self.assertIn("may run again", self.do(f"{self.line} --dry-run"))
        self.assertEqual((self.merge("--dry-run"), self.counts()), ((4, 1), (0, 0, 0)))
        self.assertEqual((self.merge(), self.merge(), self.merge("--again")), ((4, 1), (0, 0), (0, 0)))
        wait_until("the jobs are counted", lambda: self.counts() == (3, 1, 1), HANG_SECONDS)
        self.assertEqual((self.job("id=later")["due_ms"], self.job("id=plain")["key"]), (due_ms, "k"))
        self.assertIn("header", json.dumps(self.job("id=plain")["headers"]))
        self.settle("accept", result="of-urgent")
        self.assertEqual(self.job("partition=0&offset=3")["result"], "of-urgent")
        self.do("dlq redrive dlq.jobs")
        self.assertCountEqual(self.values("jobs --share jobs"), ["plain", "early", "dead"])
        self.assertEqual(self.values("other"), [])

    def test_a_result_outlasts_a_purge(self):
        def accept_and_purge(results):
            self.settle("accept")
            wait_until("the result is stored", lambda: len(self.records("results.jobs")) == results, HANG_SECONDS)
            self.do("queue purge jobs")
        self.do("queue create jobs --results 1d --unique-for 1h")
        self.send("jobs", {"value": "unique", "headers": [{"name": "x-opt-unique-id", "value": "u"}]})
        self.add("twin", "twin")
        self.do("produce jobs", stdin="nameless\n")
        self.back_up()
        for accepted in range(1, 5):
            accept_and_purge(accepted)
            told = self.ask(f"{self.line} --again")
            self.assertEqual((told["present"], told["jobs"]), (accepted, 4 - accepted))

    def test_only_the_cancelled_jobs_come_back(self):
        self.do("queue create jobs --keep 1d --lock 10m")
        self.add("redriven", "accepted", "failed", "locked", "revoked", "ready", "unwanted")
        self.add("delayed", delay="1h")
        self.do("queue job cancel jobs unwanted")
        self.settle("reject")
        self.back_up()
        self.do("dlq redrive dlq.jobs")
        self.settle("accept")
        self.settle("reject")
        self.assertEqual([self.take_one()["value"], self.take_one()["value"]], ["locked", "revoked"])
        self.do("queue job cancel jobs revoked")
        self.do("queue job cancel-all jobs --why delay --yes")
        self.assertEqual(self.merge(), (2, 0))
        self.assertEqual(self.values("jobs")[9:], ["revoked", "delayed"])
        self.assertEqual(self.job("partition=0&offset=7")["state"], "waiting")

    def test_forgotten_jobs_come_only_with_again(self):
        self.do("queue create jobs --unique-for 1h")
        for name in "a", "b":
            self.add(name, unique_id=name)
        self.back_up()
        self.do("queue purge jobs")
        self.add("newer", unique_id="b")
        told = self.ask(self.line)
        self.assertEqual((told["jobs"], told["repeats"], self.values("jobs")), (1, 1, ["newer", "a"]))
        self.do("queue purge jobs")
        self.assertIn("add --again", self.do(self.line))
        self.assertEqual(self.values("jobs"), [])
        self.assertEqual((self.merge("--again"), self.values("jobs")), ((2, 0), ["a", "b"]))

    def test_killed_runs_and_a_late_batch_add_each_job_once(self):
        def kill_at(is_due):
            def hook(key, request):
                batches.extend([request] * (key == PRODUCE))
                if is_due(key):
                    self.process.kill()
                    self.process.wait()
            self.assertLess(self.gated(self.line, hook)[0], 0)
        batches, names = [], [str(number % 7) for number in range(10_050)]
        self.do("queue create jobs")
        self.do("produce jobs", stdin="\n".join(names))
        self.back_up()
        self.do("queue purge jobs")
        kill_at(lambda key: key == PRODUCE)
        kill_at(lambda key: len(batches) > 1 and key != PRODUCE)
        self.do(self.line)
        self.assertTrue(call(self.brokers[0], batches[0]))
        self.assertTrue(self.values("jobs") == names)

    def test_a_queue_that_was_made_anew_with_more_partitions(self):
        self.do("queue create jobs --ordered")
        self.do("produce jobs -K :", stdin="".join(f"{key}:same\n" for key in "abcdef"))
        self.back_up()
        self.do("queue delete jobs --force")
        self.do("queue create jobs --ordered --partitions 3")
        self.do("produce jobs -K :", stdin="".join(f"{key}:same\n" for key in "abcdef"))
        self.assertEqual((self.merge(), self.merge("--again")), ((6, 0), (0, 0)))
        self.assertEqual(len({(one["key"], one["partition"]) for one in self.records("jobs")}), 6)
        self.do("queue job cancel jobs --partition 0 --offset 0")
        self.assertEqual(self.job("partition=0&offset=0")["outcome"], "cancelled")

    def test_a_restored_queue_has_its_jobs_already(self):
        self.do("queue create jobs")
        self.add("dead", "open")
        self.settle("reject")
        self.back_up()
        self.do("queue delete jobs --force")
        self.fails(self.line, NOT_FOUND, "without --merge")
        self.do(f"restore {self.saved}")
        self.assertEqual(self.merge(), (0, 0))
        self.do("queue purge jobs")
        self.assertEqual((self.merge(), self.job("partition=0&offset=1")["state"]), ((1, 0), "ready"))

    def test_bad_input_adds_nothing(self):
        self.do("queue create jobs")
        self.add("first", "second")
        self.back_up()
        self.do("queue purge jobs")
        for flags, text in (("--merge", "--topic"), ("-t jobs --again", "--merge"), ("-t dlq.jobs --merge", "a queue"),
                            ("-t jobs -t dlq.jobs --merge", "one"), ("-t jobs --merge --as old", "--as"),
                            ("-t jobs --merge -r 1", "--merge")):
            self.fails(f"restore {self.saved} {flags}", USAGE, text)
        file = self.saved / "records/jobs.jsonl"
        file.write_text(file.read_text().replace("second", "sekond"))
        self.fails(self.line, DAMAGED, "jobs.jsonl")
        self.assertEqual(self.values("jobs"), [])
        self.do("queue delete jobs --force")
        self.do("topic create jobs")
        self.fails(self.line, REFUSED, "--adopt")


if __name__ == "__main__":
    unittest.main()
