"""POST /queues/{queue}/add, --unique-until and `produce --id`. See docs/build/libraries.md and unique-jobs.md."""
import unittest

from _cluster import HANG_SECONDS, wait_until
from _commands import USAGE, CommandTest
from _http import Http


class AddingJobs(CommandTest):
    def start(self):
        self.http = Http(*self.use(self.one_broker("--shards", "1")))

    def add(self, queue, *jobs):
        return self.http.post(f"/queues/{queue}/add", {"jobs": [{"value": "v", **job} for job in jobs]})["jobs"]

    def is_taken(self, queue, **job):
        """Adds a job with the id "u", and says whether it was dropped."""
        return self.add(queue, {"unique_id": "u", **job})[0]["is_repeat"]

    def take(self, queue):
        return self.http.post(f"/queues/{queue}/{queue}/take?max=1&wait=20s")["messages"][0]["receipt"]

    def settle(self, queue, verdict, receipt):
        self.http.post(f"/queues/{queue}/{queue}/{verdict}", {"receipts": [receipt]})

    def test_a_repeat_gets_the_first_answer_at_any_broker_and_after_a_restart(self):
        brokers = self.use(*self.cluster(1, 2, 3, options=("--shards", "1")))
        self.do("queue create mail --partitions 3")
        jobs = [{"token": f"t{n}", **({"key": f"k{n}"} if n % 3 == 0 else {})} for n in range(30)]
        jobs[0].update(value="grüß€" * 20_000, id="größe", delay="1h")
        self.http = Http(brokers[0])
        first = self.add("mail", *jobs)
        self.assertEqual({(job["partition"], job["is_repeat"]) for job in first}, {(0, False), (1, False), (2, False)})
        shown = self.ask("queue job show mail größe")
        self.assertEqual((shown["value"], shown["key"], shown["why"]), (jobs[0]["value"], "k0", "delay"))
        self.assertEqual([one["name"] for one in shown["headers"]], ["x-opt-delivery-delay", "x-opt-delivery-id"])
        self.settle("mail", "accept", self.take("mail"))
        for broker in brokers:
            broker.kill()
        for broker in brokers:
            broker.start()
        for broker in brokers:
            broker.wait_ready(HANG_SECONDS)
            self.http = Http(broker)
            self.assertEqual(self.add("mail", *reversed(jobs)), first[::-1])
        self.assertEqual(sum(self.ends(brokers, "mail")), 30)
        self.assertGreaterEqual(sum(Http(one).metric("kontiki_queue_repeated_adds_total") for one in brokers), 90)
        wait_until("the leaders count the tokens",
                   lambda: sum(Http(one).metric("kontiki_queue_add_tokens") for one in brokers) == 30)

    def test_a_mistake_stores_and_creates_nothing(self):
        self.start()
        self.do("queue create mail --partitions 2")
        self.do("topic create plain")
        fine = [{"value": "v", "token": str(n)} for n in range(8)]
        for name in ("misspelled", "plain"):
            self.assertEqual(self.http.code("POST", f"/queues/{name}/add", {"jobs": fine}), 40401)
        self.assertNotIn("misspelled", self.http.get("/topics"))
        for status, text, job in ((400, "dealy", {"dealy": "1s"}), (400, "unit", {"delay": "10"}),
                                  (400, "unit", {"delay": 10}), (400, "job 8", {"delay": "99999999d"}),
                                  (400, "one partition", {"unique_id": "u"}), (400, "value", {"value": None}),
                                  (400, "token", {"token": ""}), (413, "Job 8", {"value": "x" * 1_100_000})):
            got, answer = self.http.ask("POST", "/queues/mail/add", {"jobs": [*fine, {"value": "v", **job}]})
            self.assertEqual((got, text in answer["message"]), (status, True), answer)
        for body in ("", "[]", "{", {}, {"jobs": []}, {"jobs": [1]}, {"jobs": fine * 126}, {"jobs": fine, "key": "k"}):
            self.assertEqual(self.http.code("POST", "/queues/mail/add", body), 40001, body)
        self.assertEqual(self.values("mail"), [])

        self.add("mail", *fine)
        self.do("queue delete mail --force")
        self.do("queue create mail")
        self.assertEqual([job["offset"] for job in self.add("mail", *fine)], list(range(8)), "the tokens are gone")

    def test_an_id_is_taken_until_its_job_finishes_or_starts(self):
        self.start()
        self.assertIn("finished", self.do("queue create q --unique-until finished --backoff 0"))
        self.assertFalse(self.is_taken("q"))
        for verdict, stays_taken in (("release", True), ("give-back", True), ("accept", False), ("reject", False)):
            receipt = self.take("q")
            self.assertTrue(self.is_taken("q"))
            self.settle("q", verdict, receipt)
            self.assertEqual(self.is_taken("q"), stays_taken, verdict)
        for ending in ("queue job cancel q u", "queue purge q"):
            self.do(ending)
            self.assertFalse(self.is_taken("q", delay="30d"), ending)
            self.do("produce q --id u", stdin="twin")
            self.assertNotIn("twin", self.values("q"))
        self.assertEqual(self.http.metric("kontiki_queue_unique_ids"), 1)

        self.do("queue alter q --unique-until started")
        self.do("queue job run q u")
        receipt = self.take("q")
        self.assertTrue(self.is_taken("q"), "a new rule concerns later jobs")
        self.settle("q", "accept", receipt)
        self.assertEqual([self.is_taken("q"), self.is_taken("q")], [False, True])
        receipt = self.take("q")
        self.assertFalse(self.is_taken("q"))
        self.settle("q", "accept", receipt)
        self.assertTrue(self.is_taken("q"), "the end of a job leaves the id of its successor")

        for change in ({"unique_ms": 1000, "unique_until": "started"}, {"partitions": 2}, {"unique_until": "never"}):
            self.assertEqual(self.http.ask("PATCH", "/api/queues/q", change)[0], 400, change)
        wide = {"name": "wide", "partitions": 2, "unique_until": "started"}
        self.assertEqual(self.http.ask("POST", "/api/queues", wide)[0], 400)
        self.fails("queue alter q --unique-until never", USAGE, "finished, started, off")
        self.assertIsNone(self.http.must("PATCH", "/api/queues/q", {"unique_until": None})["unique_until"])

        self.fails("produce q --id u", USAGE, "unique ids are turned off", stdin="x")
        self.do("topic create plain")
        self.fails("produce plain --id u", USAGE, "needs a queue", stdin="x")
        for flag in "--id u", "--priority high", "--delay 1m":
            self.assertNotEqual(self.attempt(f"produce typo {flag}", stdin="x")[0], 0)
        self.do("queue create typo")

    def test_adding_takes_the_right_to_write(self):
        self.use_secured_broker("--shards", "1")
        admin, self.http = (Http(self.brokers[0], login) for login in ("admin:secret", "ada:secret-of-ada"))
        admin.post("/api/queues", {"name": "mail"})
        self.do("user add ada", stdin="secret-of-ada\n")
        body = {"jobs": [{"value": "v", "token": "t"}]}
        admin.post("/queues/mail/add", body)
        rule = {"user": "ada", "host": "*", "resource": "topic", "name": "mail", "is_prefix": False}
        for name in ("mail", "missing"):
            self.assertEqual(self.http.ask("POST", f"/queues/{name}/add", body)[0], 403)
        for allow, status in ((True, 200), (False, 403)):
            admin.post("/api/rules", {**rule, "allow": allow, "operation": "write"})
            self.assertEqual(self.http.ask("POST", "/queues/mail/add", body)[0], status)


if __name__ == "__main__":
    unittest.main()
