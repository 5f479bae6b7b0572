"""Jobs that `mirror create --replace` saves keep their due times, and their places if no other job can have them."""
import json
import unittest

from _http import Http
from _second_site import SecondSiteTest


class ResentJobs(SecondSiteTest):
    def resend_after(self, promotion):
        with self.source():
            self.do("queue create jobs")
        self.create_mirror()
        Http(self.main).produce("jobs", ["both"])
        self.await_copy("jobs")
        self.do(promotion)
        spare = self.at[1]
        with self.source():
            self.send("jobs", {"value": "late", "headers": [{"name": "x-opt-delivery-delay", "value": "3600000"}]})
            due_ms = self.records("jobs")[1]["timestamp_ms"] + 3_600_000
            self.do(f"mirror create back --from {spare} --replace --yes --save-to {self.home}/saved")
        file, = self.home.glob("saved/jobs/clients-*.jsonl")
        self.do(f"produce jobs --input json -f {file}")
        self.eventually("the job has its old due time", lambda: due_ms ==
                        Http(self.spare).ask("GET", "/api/queues/jobs/job?partition=0&offset=1")[1].get("due_ms"))
        return [header["name"] for header in json.loads(file.read_text())["headers"]]

    def test_a_skipped_offset_still_names_its_job(self):
        self.assertEqual(self.resend_after("mirror promote old --force --yes"),
                         ["x-opt-delivery-time", "x-opt-first-place"])

    def test_an_offset_that_the_source_uses_is_not_claimed(self):
        self.assertEqual(self.resend_after("mirror promote old"), ["x-opt-delivery-time"])

    def test_a_source_without_groups_is_no_failure(self):
        with self.source():
            self.do("topic create t -p 1")
        self.create_mirror()
        self.eventually("the note is shown", lambda: "Queues need none" in self.attempt("mirror status old")[1])


if __name__ == "__main__":
    unittest.main()
