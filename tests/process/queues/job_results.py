"""Results and progress by HTTP, on three brokers."""
import time
import unittest

from _commands import NOT_FOUND, REFUSED
from _http import Http
from _libraries.python import kontiki
from _results import LARGEST, WORK, ResultTest


class JobResults(ResultTest):
    def test_each_acceptance_shows_at_once_on_any_broker_and_has_one_record(self):
        self.start("--results 1h --partitions 3")
        ids = [f"größe-{number}" for number in range(30)]
        for number, name in enumerate(ids):
            self.add(name, key=name)
            receipts = self.take()
            self.assertIs(self.taken["keeps_results"], True)
            self.accept(receipts)
            self.http = Http(self.brokers[number % 3])
            self.assert_results(name)
            self.accept(receipts, lambda _: "a repeat")
        self.add("empty", "plain", "error", key="k")
        held = self.take(3)
        self.http.post(WORK + "next", {"accept": [{"receipt": held["empty"], "result": ""}, held["plain"],
                                                  {"receipt": held["error"], "result_error": "a cycle"}]})
        self.assertCountEqual(self.stored(33), [("empty", ""), ("plain", None), ("error", None),
                                                *((name, name.upper()) for name in ids)])
        self.assert_results(*ids)
        shown = [self.job(name) for name in ("empty", "plain", "error")]
        self.assertEqual([(one["result"], one["result_error"]) for one in shown],
                         [("", None), (None, None), (None, "a cycle")])

    def test_an_overtaken_or_cancelled_try_stores_nothing_and_an_id_is_free_again(self):
        self.start("--results 1h --backoff 0 --unique-until finished")
        self.add("a", unique_id="u")
        first = self.take(lock="1ms")["a"]
        second = self.take()
        self.assertEqual(self.verdict("accept", first, result="late"), 409)
        self.accept(second)
        self.assertFalse(self.add("a", unique_id="u")[0]["is_repeat"])
        self.assertEqual((self.job("a")["state"], self.job("a")["result"]), ("ready", None))
        held = self.take()
        self.do("queue job cancel q a")
        self.assertEqual(self.verdict("extend", held["a"], progress="1"), 409)
        self.accept(held, lambda _: "cancelled")
        self.assertEqual(self.stored(1), [("a", "A")])
        self.assertEqual((self.job("a")["outcome"], self.job("a")["result"]), ("cancelled", None))
        self.assertEqual(self.http.get("/api/queues/q/job?partition=0&offset=0")["result"], "A")

    def test_a_result_lasts_from_the_end_and_outlives_its_job_but_not_its_queue(self):
        self.start()
        headers = [{"name": "x-opt-delivery-id", "value": "old"}, {"name": "ttl", "value": str(10 ** 13)}]
        self.send("q -z gzip", {"value": "old", "timestamp_ms": 1000, "headers": headers})
        before_ms = int(time.time() * 1000)
        self.accept(self.take())
        self.stored(1)
        self.do("queue purge q")
        job = self.job("old")
        self.assertEqual((job["result"], job["value"], job["timestamp_ms"], job["offset"]), ("OLD", None, 1000, 0))
        self.assertGreaterEqual(job["ended_ms"], before_ms)
        self.assertEqual([one["name"] for one in self.records("results.q")[0]["headers"]], ["__result.job"])
        self.assertEqual(self.look("unknown")[0], 404)
        self.finish("kept")
        self.do("queue alter q --results 1s")
        self.assertIn("expired", self.eventually("the result expires", lambda: self.job("kept")["result_error"]))
        self.assertEqual(self.look("old")[0], 404)
        self.do("queue delete q")
        self.fails("topic describe results.q", NOT_FOUND, "results.q")

    def test_a_wait_takes_no_job_of_a_recreated_queue_for_its_own(self):
        self.start()
        with kontiki.Client(f"http://{self.http.address}") as client:
            added = client.queue("q").add("export", id="alice")
            self.do("queue delete q --force")
            self.do("queue create q --results 1h")
            self.finish("bob")
            self.assertRaisesRegex(kontiki.KontikiError, "Another job has its place", client.queue("q").wait, added)
            self.assertEqual(client.queue("q").wait(kontiki.Place(added.partition, added.offset)), "BOB")

    def test_a_job_from_before_the_setting_says_that_its_result_is_missing(self):
        self.start("--results 0")
        self.add("early")
        held = self.take()
        self.do("queue alter q --results 1h")
        self.eventually("the leader knows the setting", lambda: self.http.post(WORK + "take").get("keeps_results"))
        self.finish("later")
        self.assertEqual(self.verdict("accept", held["early"]), 200)
        self.fails("queue job wait q early", REFUSED, "had started before")

    def test_a_queue_with_automatic_results_gets_a_time_before_its_first_result(self):
        self.start("")
        self.do("queue alter q --results 1h")
        self.assertEqual(self.settings("results.q")["retention.ms"], "3600000")
        self.finish("a")
        self.assert_results("a")

    def test_bad_input_changes_nothing(self):
        self.start()
        self.add("a", "b")
        held = self.take(2)
        for status, fields in ((413, {"result": "é" * (LARGEST // 2) + "x"}), (400, {"result": 7}),
                               (400, {"result": "", "result_error": "e"}), (400, {"result_error": ""}),
                               (400, {"progress": "1"})):
            entries = [held["b"], {"receipt": held["a"], **fields}]
            self.assertEqual(self.http.ask("POST", WORK + "accept", {"receipts": entries})[0], status)
            self.assertEqual(self.http.ask("POST", WORK + "next", {"accept": entries})[0], status)
        self.assertEqual(self.verdict("release", held["a"], result="r"), 400)
        self.assertEqual(self.verdict("extend", held["a"], progress="p" * 1025), 413)
        self.assertEqual(self.http.get("/api/queues/q")["locked"], 2)
        self.accept(held, lambda _: "\0" * LARGEST)
        self.assertEqual(self.job("a")["result"], "\0" * LARGEST)

        self.do("topic create results.mine")
        self.fails("queue create mine --results 1d", REFUSED, "another topic has it")
        self.do("queue create mine")
        self.do("queue delete mine")
        self.do("topic describe results.mine")
        self.fails("topic alter results.q --set cleanup.policy=compact", REFUSED, "results of the queue")
        self.fails(f"queue create {'n' * 242} --results 1d", REFUSED, "at most 241")

    def test_without_the_rule_progress_lasts_for_its_try_and_results_are_dropped(self):
        self.start("--backoff 0 --results 0")
        self.add("a")
        receipt = self.take()["a"]
        self.assertNotIn("keeps_results", self.taken)
        for fields in ({"progress": "1"}, {"progress": "é" * 512}, {}):
            self.assertEqual(self.verdict("extend", receipt, **fields), 200)
        for broker in self.brokers:
            self.assertEqual(Http(broker).get("/api/queues/q/jobs?state=locked")["jobs"][0]["progress"], "é" * 512)
        self.verdict("extend", receipt, lock="1ms")
        held = self.take()
        self.assertEqual(self.verdict("extend", receipt, progress="overtaken"), 409)
        self.assertIsNone(self.job("a")["progress"])
        self.verdict("extend", held["a"], progress="50")
        self.assertIn("progress    50", self.do("queue job show q a"))
        self.accept(held)
        self.assertEqual({self.job("a")[name] for name in ("progress", "result", "ended_ms")}, {None})
        self.assertIn("has dropped", self.job("a")["result_error"])
        self.fails("topic describe results.q", NOT_FOUND, "results.q")


if __name__ == "__main__":
    unittest.main()
