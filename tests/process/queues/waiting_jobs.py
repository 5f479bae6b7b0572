"""More jobs wait than a leader keeps in memory. They hold up no other job, and count exactly, also after a restart."""
import unittest

from _cluster import wait_until
from _commands import USAGE, CommandTest
from _http import Http
from _jobs import JobCalls
from _sqs import JsonSqs, SqsError

MANY = 40_000


class WaitingJobs(JobCalls, CommandTest):
    def setUp(self):
        super().setUp()
        self.broker, = self.use(self.one_broker("--shards", "1"))
        self.http = Http(self.broker)
        self.do("queue create jobs --lock 1h")

    def counts(self, queue="jobs"):
        shown = self.ask(f"queue describe {queue}")
        return shown["ready"], shown["locked"], shown["waiting"]

    def take(self, query="max=1000&wait=20s"):
        return Http(self.broker).post(f"/queues/jobs/jobs/take?{query}")["messages"]

    def restart(self):
        self.broker.stop()
        self.broker.start()
        self.broker.wait_ready()

    def test_a_hot_key_and_reminders_hold_up_nobody(self):
        self.do("queue alter jobs --ordered")
        self.do("produce jobs -K :", stdin="hot:job\n" * MANY)
        self.do("produce jobs -K : --delay 10m -H x-opt-delivery-id=reminder", stdin="ann:remind\n")
        self.do("produce jobs --delay 1d", stdin="remind\n" * MANY)
        self.do("produce jobs -K :", stdin="other:job\n")
        self.restart()
        wait_until("the counts", lambda: self.counts() == (2, 0, 2 * MANY))
        self.assertEqual(self.ask("queue describe jobs")["blocking_key"]["jobs"], MANY - 1)
        shown = JsonSqs(self.broker.http)
        url = shown("GetQueueUrl", QueueName="jobs")["QueueUrl"]
        attributes = shown("GetQueueAttributes", QueueUrl=url, AttributeNames=["All"])["Attributes"]
        counts = [int(attributes["ApproximateNumberOfMessages" + kind]) for kind in ("", "NotVisible", "Delayed")]
        self.assertEqual(counts, [MANY + 1, 0, MANY + 1])
        self.assertEqual([job["key"] for job in self.take()], ["hot", "other"])
        self.do("topic delayed jobs --cancel reminder -y")
        self.assertEqual(self.counts(), (0, 2, 2 * MANY - 1))
        self.do("queue purge jobs -y")
        self.assertEqual(self.counts(), (0, 0, 0))

    def test_a_take_beyond_the_bound_on_locks_gets_an_error(self):
        self.do("produce jobs", stdin="job\n" * 270_000)
        take, locked = "/queues/jobs/jobs/take?max=1000&wait=20s", []
        while (answer := Http(self.broker).ask("POST", take))[0] == 200:
            jobs = answer[1]["messages"]
            self.assertTrue(jobs)
            self.settle("accept", jobs[1::2])
            locked += jobs[0::2]
        self.assertEqual(answer[0], 429)
        self.assertGreaterEqual(len(locked), 131_072)
        sqs = JsonSqs(self.broker.http)
        with self.assertRaisesRegex(SqsError, "OverLimit"):
            sqs("ReceiveMessage", QueueUrl=sqs("GetQueueUrl", QueueName="jobs")["QueueUrl"])
        self.settle("accept", locked[:1000])
        self.assertTrue(self.take("wait=20s"))

    def test_a_job_that_is_given_back_goes_behind_the_others(self):
        self.do("produce jobs", stdin="a\nb\nc\n")
        self.settle("give-back", self.take("wait=20s"))
        self.assertEqual([self.take("wait=20s")[0]["value"] for _ in range(3)], ["b", "c", "a"])

    def test_a_tool_that_one_job_lacks_ends_no_worker(self):
        self.do("produce jobs", stdin="no-such-tool\necho\n")
        self.assertEqual(self.do("queue work jobs -n 1 --exec", "read tool; $tool done"), "done\n")
        self.fails("queue work jobs --exec no-such-tool", USAGE, "cannot run the command")

    def test_a_worker_that_ends_does_not_wait_for_a_long_delay(self):
        self.do("produce jobs --delay 1d", stdin="tomorrow\n")
        self.do("produce jobs --delay 1s", stdin="soon\n")
        code, out, err = self.attempt("queue work jobs -e --exec cat")
        self.assertEqual((code, out.split()), (0, ["soon"]))
        self.assertIn("not waiting for 1 delayed job of 'jobs'", err)


if __name__ == "__main__":
    unittest.main()
