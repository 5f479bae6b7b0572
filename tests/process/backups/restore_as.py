"""`restore --as` puts old data beside the new, and touches nothing that clients use."""
import itertools
import unittest

from _cluster import wait_until
from _commands import NOT_FOUND, REFUSED, USAGE
from _gate import PRODUCE, GateTest
from _http import Http


class RestoreAs(GateTest):
    def setUp(self):
        super().setUp()
        self.http = Http(self.start_gated())
        self.saved = self.home / "saved"

    def names(self):
        return {one["topic"] for one in self.ask("topic list")}

    def counts(self, queue):
        described = self.ask(f"queue describe {queue}")
        return described["ready"], described["dead"]

    def fail_one(self, queue, letters):
        before = len(self.values(letters))
        self.do(f"consume {queue} --share {queue} -n 1 --exec", "exit 65")
        wait_until("the letter is written", lambda: len(self.values(letters)) > before)

    def save_queue(self):
        """The first job is finished, the second is dead, and the third is ready. The original then gets a purge."""
        self.do("queue create jobs --results 1d --unique-for 1h")
        self.do("schedule create nightly --queue jobs --every 300d --value v")
        for name in "good", "bad", "open":
            self.do(f"produce jobs --id {name}", stdin=name)
            if name == "good":
                job, = self.http.post("/queues/jobs/jobs/take?max=1&wait=30s")["messages"]
                self.http.post("/queues/jobs/jobs/accept", {"receipts": [{"receipt": job["receipt"], "result": "42"}]})
            if name == "bad":
                self.fail_one("jobs", "dlq.jobs")
        self.do(f"backup {self.saved} --records")
        self.do("queue purge jobs")

    def test_a_queue_comes_whole_beside_its_original(self):
        self.save_queue()
        before, original = self.names(), self.counts("jobs")
        self.do(f"restore {self.saved} -t jobs --as old")
        self.assertEqual(self.names() - before, {"old", "dlq.old", "results.old"})
        self.assertEqual(self.counts("old"), (1, 1))
        self.assertEqual(self.http.get("/api/queues/old/job?id=good")["result"], "42")
        self.assertEqual(self.http.get("/api/queues/old/job?id=bad")["state"], "dead")
        self.do("dlq redrive dlq.old")
        self.assertCountEqual(self.values("old --share old"), ["open", "bad"])
        self.assertEqual(self.counts("jobs"), original)
        self.assertEqual([one["queue"] for one in self.ask("schedule list")], ["jobs"])
        self.fails(f"restore {self.saved} -t jobs --as old", REFUSED, "exists already")

    def test_a_dry_run_changes_nothing(self):
        self.save_queue()
        before = self.names()
        plan = self.ask(f"restore {self.saved} -t jobs --as old --dry-run")
        self.assertEqual((sorted(plan["topic_names"]), plan["messages"], plan["schedules"]),
                         (["dlq.old", "old", "results.old"], 5, 0))
        self.assertIn("nothing was changed", self.do(f"restore {self.saved} -t jobs --as old --dry-run"))
        self.fails(f"restore {self.saved} --dry-run", REFUSED, "exists already")
        self.assertEqual(self.names(), before)

    def test_a_killed_run_goes_on(self):
        def kill(key, _):
            if key == PRODUCE and next(batches) == 1:
                self.process.kill()
                self.process.wait()
        batches = itertools.count()
        self.save_queue()
        line = f"restore {self.saved} -t jobs --as old"
        self.assertLess(self.gated(line, kill)[0], 0)
        self.do(line)
        self.assertEqual((self.counts("old"), self.values("results.old")), ((1, 1), ["42"]))

    def test_groups_and_a_saved_topic_of_the_new_name_stay_out(self):
        for topic in "events", "other":
            self.do(f"produce {topic}", stdin=f"{topic}-1\n{topic}-2\n")
        self.do("consume events --at-most-once --share readers -n 1")
        self.do(f"backup {self.saved} --records")
        self.do("topic delete other")
        self.assertEqual(self.ask(f"restore {self.saved} -t events --as other")["groups"], 0)
        self.assertEqual(self.values("other"), ["events-1", "events-2"])
        self.assertEqual(self.values("events --share readers"), ["events-2"])

    def test_the_copy_writes_to_no_other_topic(self):
        self.do("queue create failed")
        self.do("queue create jobs --dead-letters failed")
        self.do("produce jobs", stdin="job\n")
        self.do("topic create due")
        self.do("topic create later -c delivery.topic=due")
        self.do("produce later --delay 1h", stdin="waits\n")
        self.do(f"backup {self.saved} --records")
        self.do(f"restore {self.saved} -t jobs --as old")
        self.fail_one("old", "dlq.old")
        self.assertEqual(self.values("failed"), [])
        self.do(f"restore {self.saved} -t later --as earlier")
        self.assertNotIn("delivery.topic", self.settings("earlier"))
        self.assertEqual(self.values("earlier"), ["waits"])

    def test_a_part_that_is_a_queue_keeps_its_state_and_gets_its_own_letters(self):
        self.do("queue create dlq.jobs")
        self.do("queue create jobs")
        self.do("produce dlq.jobs", stdin="done\nopen\n")
        self.do("consume dlq.jobs --at-most-once --share dlq.jobs -n 1")
        self.do(f"backup {self.saved} --records")
        self.do(f"restore {self.saved} -t jobs --as old")
        self.fail_one("dlq.old", "dlq.dlq.old")
        self.assertEqual((self.values("dlq.dlq.old"), self.values("dlq.dlq.jobs")), (["open"], []))

    def test_wrong_names_are_refused(self):
        self.do("queue create jobs")
        self.do(f"backup {self.saved}")
        for flags, code, text in (("--as old", USAGE, "--topic"), ("-t jobs -t dlq.jobs --as old", USAGE, "one"),
                                  ("-t jobs --as jobs", USAGE, "a new name"), ("-t jobs --as a/b", USAGE, "'a/b'"),
                                  (f"-t jobs --as {'x' * 249}", USAGE, "'dlq.xx"),
                                  ("-t none --as old", NOT_FOUND, "no topic 'none'")):
            self.fails(f"restore {self.saved} {flags}", code, text)


if __name__ == "__main__":
    unittest.main()
