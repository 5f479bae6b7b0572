"""A restore and a promotion bring the same state of a queue: outcomes, errors, ids, order, letters and schedules."""
import json
import os
import unittest

from _commands import DAMAGED, REFUSED
from _http import Http
from _mirrors import MirrorTest, lines

ID = "x-opt-unique-id"
NAMES = ("accepted", "retried", "failing", "dead", "cancelled")
MANY = 7000  # ids, which are three pages


class QueueState(MirrorTest):
    def setUp(self):
        super().setUp()
        self.old = Http(*self.start_source())

    def take(self, http, queue, count=1, group=None):
        jobs = []

        def has_all():
            jobs.extend(http.post(f"/queues/{queue}/{group or queue}/take?max={count - len(jobs)}&wait=1s")["messages"])
            return len(jobs) == count
        self.eventually(f"{count} jobs of {queue} are taken", has_all)
        return jobs

    def work(self, http, queue, verdict, count=1, **more):
        jobs = self.take(http, queue, count)
        http.post(f"/queues/{queue}/{queue}/{verdict}", {"receipts": [job["receipt"] for job in jobs], **more})
        return [job["value"] for job in jobs]

    def add_many(self):
        self.send("many", *({"value": "v", "headers": [{"name": ID, "value": str(n)}]} for n in range(MANY)))

    def fill(self):
        self.do("queue create jobs --keep 7d --unique-for 12h --backoff 1h")
        self.do("schedule create nightly --queue jobs --every 300d --value größe --skip-unfinished")
        for name, *verdicts in (("accepted", "accept"), ("retried", "release?wait=0s", "accept"), ("dead", "reject")):
            self.do(f"produce jobs --id {name}", stdin=name)
            for verdict in verdicts:
                self.work(self.old, "jobs", verdict)
        self.do("produce jobs --id failing", stdin="failing")
        self.work(self.old, "jobs", "release", reason="Größe\n" + "  at line\n" * 100)
        self.do("produce jobs --id cancelled", stdin="cancelled")
        self.do("queue job cancel jobs cancelled")
        self.do("queue create many --unique-for 12h")
        self.add_many()
        self.do("queue create ordered --ordered")
        self.send("ordered --delay 5h --no-keep-place --id close", {"key": "k", "value": "close"})
        self.send("ordered --delay 5h --no-keep-place --id warn", {"key": "k", "value": "warn"})
        self.send("ordered", {"key": "k", "value": "open"})
        self.do("queue job run ordered warn")
        self.do("queue job run ordered close")
        self.send("ordered", {"key": "k", "value": "reopen"})
        self.eventually("the letter is written", lambda: self.values("dlq.jobs") == ["dead"])

    def assert_same_state(self, new):
        def shown(http, name):
            job = http.get(f"/api/queues/jobs/job?id={name}")
            return {field: job[field] for field in ("state", "outcome", "delivery_count", "last_error", "trace")}
        for name in NAMES:
            self.assertEqual(shown(new, name), shown(self.old, name))
        self.assertEqual(shown(new, "cancelled")["outcome"], "cancelled")
        self.assertIn("at line", shown(new, "failing")["trace"])
        self.assertEqual(new.get("/api/schedules/nightly"), self.old.get("/api/schedules/nightly"))
        self.do("produce jobs --id accepted", stdin="repeat")
        self.do("produce jobs", stdin="last")
        self.assertCountEqual([job["value"] for job in self.take(new, "jobs", 5, "later")], [*NAMES[:4], "last"])
        self.add_many()
        self.assertEqual(len(self.records("many")), MANY)
        self.assertEqual([self.work(new, "ordered", "accept")[0] for _ in range(4)],
                         ["open", "warn", "close", "reopen"])

    def test_a_restore(self):
        with self.source():
            self.fill()
            self.do(f"backup {self.home}/backup --records")
        new = Http(*self.start_target())
        facts = self.home / "backup/facts.jsonl"
        sound = facts.read_text()
        facts.write_text(sound.replace("Größe", "Grüße"))
        self.fails(f"restore {self.home}/backup", DAMAGED, "facts.jsonl is damaged")
        facts.write_text(sound)
        self.do(f"restore {self.home}/backup")
        self.assert_same_state(new)

    def test_a_promotion(self):
        new = Http(*self.start_target())
        with self.source():
            self.fill()
            self.do("schedule create passing --queue jobs --every 300d --value v")
        self.create_mirror()
        self.eventually("both schedules rest",
                        lambda: [one["problem"] for one in self.ask("schedule list")] == ["copy"] * 2)
        self.fails("schedule delete passing", REFUSED, "mirror's copy")
        with self.source():
            self.do("schedule delete passing")
            self.do("schedule pause nightly")
        self.do("mirror promote old")
        self.assertEqual([one["name"] for one in self.ask("schedule list")], ["nightly"])
        self.assert_same_state(new)

    def test_an_id_outlasts_its_job(self):
        with self.source():
            self.do("queue create jobs --unique-for 12h")
            self.do("produce jobs --id gone", stdin="gone")
            self.work(self.old, "jobs", "accept")
            self.do(f"backup {self.home}/backup --records")
        # Retention takes minutes to delete the job. The backup then looks like this.
        path = self.home / "backup/cluster.json"
        manifest = json.loads(path.read_text())
        path.write_text(json.dumps({**manifest, "topics": [{**one, "records": 0} for one in manifest["topics"]]}))
        self.start_target()
        self.do(f"restore {self.home}/backup")
        self.do("produce jobs --id gone", stdin="repeat")
        self.do("produce jobs --id new", stdin="new")
        self.assertEqual((self.values("jobs"), self.ask("queue describe jobs")["ready"]), (["new"], 1))

    def test_a_skipped_job_is_not_accepted(self):
        with self.source():
            self.do("queue create jobs")
            self.do("produce jobs --id skipped", stdin="v")
            self.do("group reset-offsets jobs -t jobs --to-latest")
        job = self.old.get("/api/queues/jobs/job?id=skipped")
        self.assertEqual((job["state"], job["outcome"]), ("finished", None))

    def test_letters_stay_open_until_their_jobs_arrive(self):
        self.start_target()
        with self.source():
            self.do("queue create jobs")
            self.do("topic create clicks")
            self.do("produce jobs", stdin=lines("job", 5))
            self.work(self.old, "jobs", "reject", 5)
            self.eventually("the letters are written", lambda: len(self.values("dlq.jobs")) == 5)
        self.create_mirror("--rate", "2KB")
        for topic in ("jobs", "dlq.jobs", "clicks"):
            self.await_copy(topic)
        with self.source():
            self.do("produce clicks", stdin=os.urandom(450_000).hex())
        self.await_copy("clicks")  # the rate now allows nothing for minutes
        with self.source():
            self.do("dlq redrive dlq.jobs")
        self.await_status("the letters wait", lambda status: "redriven letters" in str(status["notes"]))
        self.do("mirror promote old --force")
        self.assertEqual(self.ask("queue describe jobs")["dead"], 5)


if __name__ == "__main__":
    unittest.main()
