"""Batches on three brokers beside other features: order, fairness, priorities, results, other workers, and rights."""
import os
import unittest
from unittest import mock

from _batches import BatchTest, job, members
from _commands import REFUSED
from _http import Http
from _levels import ONE_SHARD, values
from _sqs import JsonSqs


class Neighbours(BatchTest):
    def test_an_ordered_queue_takes_no_follower_that_must_keep_its_place(self):
        self.start("--ordered")
        self.put(job("member", batch="b", key="k"), job("follower", after="b", key="k", keeps_place=False))
        self.refuses_job("would overtake", after="b", key="k")
        member, = self.grab("member")
        self.assert_waits("follower")
        self.accept(member)
        self.finish("follower")

    def test_a_follower_takes_no_turn_and_no_place_in_a_fair_queue(self):
        self.start("--fair --key-concurrency 1")
        self.put(job("follower", after="b", key="k"), job("member", batch="b", key="k"), job("other", key="k"))
        member, = self.grab("member")
        self.assert_waits("follower")
        self.accept(member)
        self.assertEqual(sorted(self.work(2, 1)), ["follower", "other"])

    def test_a_follower_keeps_its_priority(self):
        self.start("--priorities")
        self.put(job("member", batch="b"), job("high", after="b", priority="high"),
                 job("low", after="b", priority="low"))
        member, = self.grab("member")
        self.assert_waits("high", "low")
        self.put(job("normal"))
        self.accept(member)
        self.await_counts(ready=3)
        self.assertEqual(self.listed(state="ready", sort="priority", after="b"), ["high", "low"])
        self.expect(["high", "normal", "low"])

    def test_results_come_in_pages_and_a_missing_one_has_a_row(self):
        self.start("--results 1h")
        jobs = members("b", 12)
        self.put(*jobs)
        for one in reversed(self.grab(*values(jobs))):
            self.accept(one, result=lambda value: value.ljust(200_000))
        self.assertLess(len(self.get("batch/results", name="b")["results"]), 12)
        for limit in (1000, 7, 1):
            rows = self.pages("batch/results", "results", name="b", limit=limit)
            self.assertEqual([row["result"].strip() for row in rows], values(jobs))
        self.do("topic trim results.jobs --before now")
        rows = self.pages("batch/results", "results", name="b")
        self.assertEqual([(row["offset"], row["result"], bool(row["result_error"])) for row in rows],
                         [(offset, None, True) for offset in range(12)])
        self.assertIn("raise the queue's results_ms", rows[0]["result_error"])
        self.fails("queue batch jobs b --results", REFUSED, "lacks the result of 12 accepted members")

    def test_all_workers_obey_and_other_groups_ignore_batches(self):
        self.start()
        log = self.home / "log"
        work = ("queue work jobs -e --jobs 4 --exec", f'echo "$(cat) $KONTIKI_BATCH $KONTIKI_AFTER" >>{log}')
        for sessions in ({}, {"KONTIKI_SHARE_SESSIONS": "1"}):
            name = f"flow{len(sessions)}"
            self.put(job("third", after=f"{name}/1"), job("second", after=f"{name}/0", batch=f"{name}/1"),
                     job("first", batch=f"{name}/0", delay="300ms"))
            with mock.patch.dict(os.environ, sessions):
                self.do(*work)
            self.assertEqual(log.read_text(), f"first {name}/0 \nsecond {name}/1 {name}/0\nthird  {name}/1\n")
            log.unlink()

        self.kcat(self.nodes[0], "-P", "-t", "jobs", "-H", "x-opt-batch=b", stdin=b"member\n")
        self.kcat(self.nodes[0], "-P", "-t", "jobs", "-H", "x-opt-after=b", stdin=b"follower\n")
        self.assertEqual(self.values("jobs --share other")[-2:], ["member", "follower"])
        self.assert_counts("b", unfinished=1)

        sqs, url = JsonSqs(self.http.address), f"http://{self.http.address}/000000000000/jobs"

        def receive(wanted):
            message, = sqs("ReceiveMessage", QueueUrl=url, MaxNumberOfMessages=10, WaitTimeSeconds=20)["Messages"]
            self.assertEqual(message["Body"], wanted)
            return message["ReceiptHandle"]
        handle = receive("member")
        counts = sqs("GetQueueAttributes", QueueUrl=url, AttributeNames=["All"])["Attributes"]
        self.assertEqual([counts[f"ApproximateNumberOfMessages{one}"] for one in ("", "NotVisible", "Delayed")],
                         ["0", "1", "1"])
        sqs("SendMessage", QueueUrl=url, MessageBody="sent", MessageAttributes={
            name: {"DataType": "String", "StringValue": "b"} for name in ("x-opt-batch", "x-opt-after")})
        receive("sent")
        self.assert_counts("b", unfinished=1)
        sqs("DeleteMessage", QueueUrl=url, ReceiptHandle=handle)
        receive("follower")

    def test_a_letter_in_a_queue_of_letters_joins_nothing(self):
        self.start()
        self.do("queue create letters --batches")
        self.do("queue alter jobs --dead-letters letters")
        self.put(job("member", batch="b"), job("follower", after="b"))
        self.settle("reject", self.grab("member"))
        for name in ("member", "follower"):
            letter, = self.http.post("/queues/letters/letters/take?wait=30s")["messages"]
            self.assertEqual((letter["value"], {"batch", "after", "when"} & set(letter)), (name, set()))
        self.assertEqual(self.http.get("/api/queues/letters/batches")["batches"], [])

    def test_counts_need_the_right_to_read_and_results_that_to_read_their_topic(self):
        (self.home / "users").write_text("admin:secret\n")
        brokers = self.make_brokers(1, 2, 3,
                                    options=(*ONE_SHARD, "--users", str(self.home / "users"), "--acls", "true"))
        self.use(*self.launch(*brokers))
        self.log_in("admin", "secret")
        self.do("queue create jobs --batches --results 1h")
        self.do("user add worker", stdin="password\n")
        self.do("produce jobs --batch b", stdin="member\n")
        self.http = Http(brokers[0], "admin:secret")
        self.finish("member")
        worker = Http(brokers[0], "worker:password")

        def statuses():
            return [worker.ask("GET", f"/api/queues/jobs/{route}")[0]
                    for route in ("batches", "batch?name=b", "jobs?batch=b", "batch/results?name=b")]
        for grant, wanted in (("write --topic jobs", [403] * 4), ("read --topic jobs", [200, 200, 200, 403])):
            self.do(f"acl allow worker {grant}")
            self.eventually(f"{grant} gives {wanted}", lambda: statuses() == wanted)
        self.assertIn("results.jobs", worker.ask("GET", "/api/queues/jobs/batch/results?name=b")[1]["message"])
        self.do("acl allow worker read --topic results.jobs")
        self.eventually("the worker may read results", lambda: statuses() == [200] * 4)
        self.assertEqual(worker.get("/api/queues/jobs/batch/results?name=b")["results"][0]["result"], "MEMBER")


if __name__ == "__main__":
    unittest.main()
