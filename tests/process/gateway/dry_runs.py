"""A change takes what its dry run has shown, and its repeat takes nothing more. The commands keep the same rule."""
import os
import pty
import subprocess
import time
import unittest

from _cluster import HANG_SECONDS, KONTIKI, die_with_parent
from _http_steps import HttpStepsTest, Json

QUEUE = "/api/queues/jobs"
LETTERS = "/api/topics/dlq.jobs/dead-letters"
SWEEP_SECONDS = 10  # then a request ends with a cursor


class DryRuns(HttpStepsTest):
    def jobs(self, count: int, **fields: str) -> None:
        for first in range(0, count, 1000):
            self.http.post("/queues/jobs/add", {"jobs": [{"value": "v", **fields}] * min(count - first, 1000)})

    def cancel_all(self, body: Json) -> Json:
        """On a slow disk the sweep takes several requests, and their figures are added up."""
        began = time.monotonic()
        answer: Json = self.http.post(f"{QUEUE}/jobs/cancel-all", body)
        if answer["cursor"] is None or time.monotonic() - began < SWEEP_SECONDS:
            return answer
        rest = self.cancel_all({**body, "cursor": answer["cursor"]})
        return {**rest, "found": answer["found"] + rest["found"], "count": answer["count"] + rest["count"]}

    def test_a_sweep_keeps_to_its_ranges(self) -> None:
        self.serve("jobs -p 3")
        for _ in range(11):
            self.jobs(1000, key="acme")
            self.jobs(10)
        sweep: Json = {"where": {"key": "acme"}}
        first = self.http.post(f"{QUEUE}/jobs/cancel-all", {**sweep, "dry_run": True})
        rest = self.http.post(f"{QUEUE}/jobs/cancel-all", {**sweep, "dry_run": True, "cursor": first["cursor"]})
        self.assertEqual([(one["found"], one["count"]) for one in (first, rest)], [(10_000, 0), (1000, 0)])
        self.jobs(4, key="acme")
        for part, count in (rest, 1000), (rest, 0), (first, 10_000):
            self.assertEqual(self.cancel_all({**sweep, "ranges": part["ranges"]}),
                             {"found": count, "count": count, "cursor": None})
        for ranges in None, [], [{"partition": 0, "first": 2, "last": 1}]:
            self.assertEqual(self.http.ask("POST", f"{QUEUE}/jobs/cancel-all", {**sweep, "ranges": ranges})[0], 400)
        self.assertEqual(self.counts("jobs", "ready"), [114])

    def test_a_purge_keeps_to_its_ends_and_to_the_time_for_finished_jobs(self) -> None:
        self.serve()
        for keep, cancels in ("1m", False), ("1h", True):
            self.do(f"queue create jobs --keep {keep}")
            self.add("done")
            self.settle("accept", *self.take())
            self.jobs(2500)
            self.jobs(2, delay="1h")
            self.take()
            shown = self.http.post(f"{QUEUE}/purge", {"dry_run": True})
            self.assertEqual(shown, {"name": "jobs", "purged": 2502, "cancels": cancels, "ends": [2503]})
            self.jobs(3)
            for ends, status in (None, 400), ([-1], 400), ([9999], 409):
                self.assertEqual(self.http.ask("POST", f"{QUEUE}/purge", {"ends": ends})[0], status)
            for purged in 2502, 0:
                self.assertEqual(self.http.post(f"{QUEUE}/purge", {"ends": shown["ends"]})["purged"], purged)
            self.assertEqual(self.counts("jobs", "ready", "waiting"), [3, 0])
            self.assertEqual(self.http.ask("GET", f"{QUEUE}/job?id=done")[0], 200 if cancels else 404)
            self.do("queue delete jobs --force")

    def test_a_purge_leaves_finished_jobs_to_another_share_group(self) -> None:
        self.serve("jobs")
        self.jobs(3)
        self.settle("accept", *self.take(count=2))
        audit = "/queues/jobs/audit/take?max=1&wait=30s&lock=10m"
        self.assertEqual(len(self.http.post(audit, {})["messages"]), 1)
        self.assertEqual(self.do("queue purge jobs"), "cancelled 1 job of queue jobs\n")
        self.assertEqual([one["offset"] for one in self.http.post(audit, {})["messages"]], [1])

    def test_a_purge_that_cancels_releases_no_follower(self) -> None:
        self.serve("jobs --keep 1h --batches")
        self.add("done")
        self.settle("accept", *self.take())
        self.jobs(1, batch="b")
        self.jobs(1500)
        self.jobs(1, after="b")
        self.assertEqual(self.do("queue purge jobs"), "cancelled 1502 jobs of queue jobs\n")
        self.assertEqual(self.counts("jobs", "ready", "waiting", "dead"), [0, 0, 0])

    def test_a_repeated_redrive_leaves_the_jobs_that_have_died_again(self) -> None:
        self.serve("jobs")
        self.jobs(3)
        self.settle("reject", *self.take(count=3))
        shown = self.http.post(f"{LETTERS}/redrive", {"dry_run": True})
        self.assertEqual((shown["count"], self.counts("jobs", "dead")), (3, [3]))
        self.assertEqual(self.http.post(f"{LETTERS}/redrive", {"ranges": shown["ranges"]})["count"], 3)
        self.settle("reject", *self.take(count=3))
        self.assertEqual(self.http.post(f"{LETTERS}/redrive", {"ranges": shown["ranges"]})["count"], 0)
        self.assertEqual(self.counts("jobs", "dead"), [3])

    def test_dry_runs_of_definitions_and_deletions_change_nothing(self) -> None:
        self.serve("jobs")
        self.jobs(2)
        self.do("group reset-offsets audit -t jobs --to-earliest")
        before = self.http.get(QUEUE)["tries"], self.do("topic list --names")
        self.assertEqual(self.http.post("/api/queues", {"name": "new", "tries": 2, "dry_run": True})["tries"], 2)
        self.http.must("PATCH", QUEUE, {"tries": 9, "partitions": 2, "dry_run": True})
        queue = self.http.must("DELETE", f"{QUEUE}?dry_run=true&force=true")
        self.assertEqual(queue["topics"], ["jobs", "dlq.jobs"])
        self.assertIn("unfinished jobs: 2", queue["needs_force"])
        self.assertRegex(queue["warning"], r"have not read yet: audit\.$")
        self.assertEqual(self.http.must("DELETE", "/api/topics/jobs?dry_run=true&force=true")["messages"], 2)
        self.assertEqual(self.http.must("DELETE", "/api/group?name=audit&dry_run=true"), {})
        self.assertEqual((self.http.get(QUEUE)["tries"], self.do("topic list --names")), before)
        self.assertEqual((self.http.get(QUEUE)["partitions"], self.http.get("/api/group?name=audit")["lag_messages"]),
                         (1, 2))

    def test_the_commands_leave_what_arrives_during_their_question(self) -> None:
        self.serve("jobs")
        self.do("profile add live")

        def bury() -> None:
            self.jobs(2)
            self.settle("reject", *self.take(count=2))
        for line, fill, question, state in (
                ("dlq drop dlq.jobs", bury, "drop 2 dead letters of topic dlq.jobs?", "dead"),
                ("queue purge jobs", lambda: self.jobs(2), "delete 2 jobs of queue jobs?", "ready"),
                ("queue job cancel-all jobs --why delay", lambda: self.jobs(2, delay="1h"), "cancel 2 jobs",
                 "waiting")):
            fill()
            ours, theirs = pty.openpty()
            self.addCleanup(os.close, ours)
            command = subprocess.Popen([KONTIKI, *line.split(), "--profile", "live"], stdin=theirs, stderr=theirs,
                                       stdout=subprocess.DEVNULL, preexec_fn=die_with_parent)
            os.close(theirs)
            asked = ""
            while "[y/N]" not in asked:
                asked += os.read(ours, 4096).decode()
            self.assertIn(question, asked)
            fill()
            os.write(ours, b"y\n")
            self.assertEqual(command.wait(HANG_SECONDS), 0)
            self.assertEqual(self.counts("jobs", state), [2])


if __name__ == "__main__":
    unittest.main()
