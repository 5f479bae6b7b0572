"""A restore that has stopped half way degrades the health, and each refusal names it."""
import re
import unittest

from _bucket import PLACE, error
from _commands import DEGRADED, REFUSED, USAGE
from _http import Http, v2_type
from backup_schedule import ScheduleTest

NAMED = "restore of 'jobs' is unfinished."


class UnfinishedRestore(ScheduleTest):
    def stop_half_way(self):
        self.start()
        self.do("queue create jobs --keep 1d")
        self.do("produce jobs", stdin="done\n")
        self.assertEqual(self.values("jobs --share jobs"), ["done"])
        self.do("produce jobs", stdin="open\n")
        saved = self.ask(f"backup {PLACE} --records")["backup"]
        http = Http(self.start())
        self.bucket.trouble = lambda request, serve: (
            error(403, "AccessDenied") if "/jobs.jsonl" in request.path and self.ask("topic list") else serve())
        self.fails(f"restore {saved}", REFUSED, "the restore is incomplete")
        self.bucket.mend()
        return saved, http

    def test_it_can_be_given_up_and_its_jobs_kept(self):
        self.stop_half_way()
        advised, = re.findall(r"`kontiki (topic alter [^`]+)`", self.attempt("cluster health")[1])
        self.do(advised.replace("TOPIC", "jobs"))
        self.do("topic delete dlq.jobs --force")
        self.do("queue create jobs --adopt")
        self.assertEqual(self.health(), (0, {}))

    def test_it_is_named_until_it_ends(self):
        saved, http = self.stop_half_way()
        code, found = self.health()
        self.assertEqual(code, DEGRADED)
        self.assertRegex(found["unfinished_restore"], "unfinished in 2 topics, such as .*jobs")
        refusals = [http.ask("POST", "/queues/jobs/add", {"jobs": [{"value": "new"}]}),
                    http.ask("POST", "/topics/jobs?delay=1s", {"records": [{"value": "new"}]},
                             Content_Type=v2_type("text")),
                    http.ask("POST", "/", {"QueueName": "jobs"}, X_Amz_Target="AmazonSQS.GetQueueUrl",
                             Content_Type="application/x-amz-json-1.0"),
                    *(self.attempt(line, stdin="new\n") for line in (
                        "queue create jobs", "queue create jobs --adopt", "queue describe jobs",
                        "produce jobs --priority high", "produce jobs --delay 1s", f"restore {saved} -t jobs --merge"))]
        for refusal in refusals:
            self.assertIn(NAMED, " ".join(map(str, refusal)).replace("\\'", "'"))
            self.assertNotIn("--adopt", str(refusal))

        self.do(f"restore {saved}")
        self.assertEqual(self.health(), (0, {}))
        self.assertEqual(self.values("jobs --share jobs"), ["open"])
        self.do("topic create plain")
        self.fails("produce plain --priority high", USAGE, "--adopt", stdin="new\n")

    def test_a_mark_that_stays_is_named_and_not_restored(self):
        self.start()
        self.do(f"topic create t --set flush.ms={2**63 - 5}")
        code, found = self.health()
        self.assertEqual((code, list(found)), (DEGRADED, ["unfinished_restore"]))
        saved = self.ask(f"backup {PLACE}")["backup"]
        self.start()
        self.do(f"restore {saved}")
        self.assertEqual(self.health(), (0, {}))


if __name__ == "__main__":
    unittest.main()
