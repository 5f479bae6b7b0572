"""Each job that `restore --merge` calls added is delivered, and a letter whose job has succeeded stays away."""
import unittest

from _cluster import HANG_SECONDS, wait_until
from _commands import CommandTest, hours_ago
from _http import Http
from _jobs import JobCalls
from _unfinished import await_finished


def job(value, age_hours=0, **headers):
    return {"value": value, "timestamp_ms": hours_ago(age_hours),
            "headers": [{"name": name.replace("_", "-"), "value": str(text)} for name, text in headers.items()]}


class MergedJobs(JobCalls, CommandTest):
    def setUp(self):
        super().setUp()
        self.broker, = self.use(self.one_broker())
        self.http = Http(self.broker)
        self.line = f"restore {self.home}/saved -t jobs --merge"

    def back_up(self):
        self.do(f"backup {self.home}/saved --records")

    def settle(self, verdict):
        taken = self.take_one()
        self.http.post(f"/queues/jobs/jobs/{verdict}", {"receipts": [taken["receipt"]]})
        await_finished(self.broker, "jobs", taken["offset"])

    def test_jobs_that_shared_a_unique_id_come_back_and_the_last_holds_it(self):
        self.do("queue create jobs --unique-until started --lock 1h")
        self.send("jobs", job("first", x_opt_unique_id="u"))
        self.take_one()
        self.send("jobs", job("second", x_opt_unique_id="u"))
        self.back_up()
        self.do("queue purge jobs")
        told = self.ask(self.line)
        self.assertEqual((told["jobs"], told["repeats"], self.ask(f"{self.line} --again")["present"]), (2, 0, 2))
        self.send("jobs", job("repeat", x_opt_unique_id="u"))
        self.assertEqual(self.values("jobs --share jobs"), ["first", "second"])

    def test_an_id_whose_time_is_over_drops_no_job(self):
        self.do("queue create jobs --unique-for 1h")
        self.send("jobs", job("old-a", 2, x_opt_unique_id="a"), job("old-b", 2, x_opt_unique_id="b"))
        self.back_up()
        self.do("queue purge jobs")
        self.send("jobs", job("new-a", x_opt_unique_id="a"))
        self.assertEqual(self.ask(self.line)["jobs"], 2)
        self.assertEqual(self.http.get("/api/queues/jobs/job?id=b")["state"], "ready")
        self.send("jobs", job("new-b", x_opt_unique_id="b"))
        self.assertEqual(self.values("jobs --share jobs"), ["new-a", "old-a", "old-b", "new-b"])

    def test_retention_begins_anew_and_a_ttl_keeps_running(self):
        self.do("queue create jobs")
        late = job("late", 2, ttl=2 * 3_600_000 + 10_000)
        timed = job("timed", 2, ttl=3 * 3_600_000)
        self.do("queue pause jobs")
        self.send("jobs", job("old", 2), timed, late)
        self.back_up()
        self.do("queue purge jobs")
        self.do("topic alter jobs --set retention.unfinished=false --set retention.ms=1h --yes")
        wait_until("a ttl is over", lambda: self.ask(f"{self.line} --dry-run")["expired"] == 1, HANG_SECONDS, 0.5)
        self.assertRegex(self.do(self.line), "added 2 jobs .*\nthe ttl of 1 further job has run out")
        renewed = self.records("jobs")[1]
        ttl, = (int(one["value"]) for one in renewed["headers"] if one["name"] == "ttl")
        self.assertEqual(renewed["timestamp_ms"] + ttl, timed["timestamp_ms"] + 3 * 3_600_000)
        self.do("queue resume jobs")
        self.assertEqual(self.values("jobs --share jobs"), ["old", "timed"])

    def test_a_letter_whose_job_has_succeeded_is_left_out(self):
        self.do("queue create jobs --results 1d")
        self.send("jobs", job("earlier", x_opt_delivery_id="dropped"))
        self.settle("accept")
        self.send("jobs", job("paid", x_opt_delivery_id="paid"), job("nameless"),
                  job("dropped", x_opt_delivery_id="dropped"))
        for _ in range(3):
            self.settle("reject")
        self.back_up()
        self.do("dlq redrive dlq.jobs")
        for _ in range(2):
            self.settle("accept")
        self.do("queue purge jobs")

        self.assertEqual(self.ask(f"{self.line} --without-letters")["letters"], 0)
        self.assertIn("whether 1 dead letter succeeded", self.do(f"{self.line} --dry-run"))
        told = self.ask(self.line)
        self.assertEqual((told["letters"], told["letters_in_doubt"], told["present"]), (2, 1, 1))
        self.do("dlq redrive dlq.jobs")
        self.assertEqual(self.values("jobs --share jobs"), ["nameless", "dropped"])


if __name__ == "__main__":
    unittest.main()
