"""A queue with priorities on three brokers. See docs/build/priorities.md."""
import unittest

from _commands import hours_ago
from _levels import DEEP, LEVELS, LevelTest, values
from _sqs import JsonSqs

FORMS = "highest, high, normal, low or lowest"


class Priorities(LevelTest):
    def test_a_take_has_the_oldest_jobs_of_the_highest_level(self):
        self.start()
        for level in reversed(LEVELS):
            self.add(f"{level}-1", level)
            self.do(f"produce jobs -z gzip --priority {level}", stdin=f"{level}-2\n")
        self.add("plain")
        self.do("schedule create tick --queue jobs --every 30d --value planned")
        self.do("schedule run tick")
        self.assertEqual([self.show(id)["priority"] for id in ("low-1", "plain")], ["low", "normal"])
        self.assertRegex(self.do("queue job show jobs low-1"), r"\npriority +low\n")
        for level in LEVELS:
            jobs = self.take()
            self.assertEqual(values(jobs), [f"{level}-1", f"{level}-2"] + ["plain", "planned"] * (level == "normal"))
            self.assertEqual(jobs[0]["priority"], level)

    def test_bad_input_is_refused_and_changes_nothing(self):
        self.start()
        for wrong in (1, "1", "urgent", "HIGH", "", True, ["high"]):
            self.refuses_job(FORMS, priority=wrong)
        self.do("topic create later -c delivery.topic=jobs")
        for line in ("jobs --priority 3", "jobs -H x-opt-priority=3", "jobs -z zstd -H x-opt-priority=",
                     "later -H x-opt-priority=3"):
            self.refuses(f"produce {line}", FORMS, "job\n")
        self.refuses("produce later --priority high", "needs a queue", "job\n")
        self.refuses("queue alter jobs --ordered", "exclude each other")
        self.refuses("queue create other --ordered --priorities", "exclude each other")
        self.refuses("queue create other -p 2 --priorities", "one partition")
        self.refuses("queue alter jobs -p 2", "cannot get more partitions")
        self.refuses("topic alter jobs --partitions 2", "cannot get more partitions")
        self.assertFalse(self.http.must("PATCH", "/api/queues/jobs", {"priorities": False})["priorities"])
        self.refuses("queue alter jobs -p 2 --priorities", "one partition")
        self.refuses_job("queue.priorities", priority="high")
        self.refuses("produce jobs --priority high", "queue.priorities", "job\n")
        self.await_counts(ready=0, partitions=1, ordered=False)

    def test_without_a_token_the_header_is_an_ordinary_one(self):
        self.start("")
        for level in ("low", "7", "high"):
            headers = [{"name": name, "value": level} for name in ("x-opt-delivery-id", "x-opt-priority")]
            self.http.post("/api/topics/jobs/messages", {"value": level, "headers": headers})
        jobs = self.take()
        self.assertEqual(values(jobs), ["low", "7", "high"])
        self.assertNotIn("priority", jobs[0])
        self.assertIsNone(self.show("high")["priority"])
        self.do("queue alter jobs --priorities")
        self.settle("give-back", jobs)
        self.expect(["high", "7", "low"])

    def test_a_job_keeps_its_level_and_holds_up_nobody_while_it_waits(self):
        self.start("--priorities --backoff 1h --tries 9")
        others = iter(self.fill(20, ["normal"]))

        def comes_first(query=""):
            self.eventually("the job is ready", lambda: self.show("urgent")["state"] == "ready")
            jobs = self.take(f"max=9&wait=30s{query}")
            self.assertEqual([(job["value"], job["priority"]) for job in jobs], [("urgent", "high")])
            return jobs
        self.add("urgent", "high", delay="1h")
        for verdict in ("release", "give-back?wait=1h", "release?wait=200ms"):
            self.expect([next(others)])
            self.do("queue job run jobs urgent")
            self.settle(verdict, comes_first())
        self.settle("give-back", comes_first())
        self.do("queue alter jobs --backoff 0")
        comes_first("&lock=1s")
        self.settle("reject", comes_first())
        self.assertEqual(self.show("urgent")["priority"], "high")
        self.do("dlq redrive dlq.jobs")
        comes_first()

    def test_levels_share_concurrency_rate_and_unique_ids(self):
        self.start("--priorities --concurrency 1 --unique-for 1h")
        self.add("first", "low", unique_id="once")
        self.add("second", "low")
        held = self.take()
        self.assertTrue(self.add("repeat", "highest", unique_id="once")["is_repeat"])
        self.add("urgent", "high")
        self.assertEqual(self.take("wait=100ms"), [])
        self.do("queue alter jobs --rate 1/h")
        held = self.http.post(f"/queues/jobs/jobs/next?wait=30s&accept={held[0]['receipt']}")["messages"]
        self.assertEqual(values(held), ["urgent"])
        self.settle("accept", held)
        self.add("late", "highest")
        self.assertEqual(self.take("wait=100ms"), [])
        self.await_counts(ready=2, limited_by="rate")

    def test_a_key_at_its_limit_holds_up_no_other_key(self):
        self.start("--priorities --key-concurrency 1")
        self.add("first", "lowest", key="ada")
        held = self.take()
        wanted = self.fill(key="ada")
        self.add("other", "lowest", key="bob")
        self.kill_leader()
        self.expect(["other"])
        self.await_counts(ready=0, locked=1, waiting=DEEP)
        self.settle("accept", held)
        self.expect(wanted[:3])
        self.assertEqual(values(self.take()), wanted[3:4])
        self.assertEqual(self.take("wait=100ms"), [])

    def test_keys_take_turns_within_a_level(self):
        self.start("--priorities --fair")
        for value, level in (("eve1", "low"), ("ada1", "high"), ("ada2", "high"), ("ada3", "high"), ("bob1", "high")):
            self.add(value, level, key=value[:3])
        self.expect(["ada1", "bob1", "ada2", "ada3", "eve1"], at_once=1)

    def test_jobs_on_disk_are_ready_and_keep_their_order_at_a_new_leader(self):
        self.start()
        oldest = ["old"] * 4096  # they fill a page
        self.send("jobs --priority lowest", *({"value": value, "timestamp_ms": hours_ago(1)} for value in oldest))
        wanted = self.fill(levels=LEVELS[1:4])
        self.add("urgent", "highest")
        self.assertEqual(values(self.take("max=9")), ["urgent"])
        self.await_counts(ready=DEEP + len(oldest), waiting=0)
        self.eventually("the age is known", lambda: self.ask("queue describe jobs")["oldest_ready_ms"] >= 3_600_000)
        listed = self.ask("queue job list jobs --state ready")["jobs"][0]
        self.assertEqual((listed["offset"], listed["state"], listed["priority"]), (0, "ready", "lowest"))
        self.add("again", "highest")
        self.kill_leader()
        self.expect(["again", *wanted, *oldest])

    def test_share_consumers_and_sqs_obey(self):
        self.start()
        sqs, url = JsonSqs(self.http.address), f"http://{self.http.address}/000000000000/jobs"
        self.add("low", "low")
        sqs("SendMessage", QueueUrl=url, MessageBody="normal")
        self.add("high", "high")
        self.assertEqual(self.values("jobs --share other"), ["high", "normal", "low"])
        for level in ("high", "normal", "low"):
            got = sqs("ReceiveMessage", QueueUrl=url, MaxNumberOfMessages=10, WaitTimeSeconds=20)["Messages"]
            self.assertEqual([one["Body"] for one in got], [level])


if __name__ == "__main__":
    unittest.main()
