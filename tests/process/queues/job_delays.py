"""Delays and order by key in a queue, by `kontiki produce --delay` and by HTTP."""
import json
import time
import unittest
import urllib.error
import urllib.request

from _cluster import HANG_SECONDS, ProcessTest, wait_until


class JobDelays(ProcessTest):
    def setUp(self):
        super().setUp()
        self.nodes = self.cluster(1, options=("--offsets.topic.num.partitions", "1"))
        self.do("queue create jobs --ordered")

    def do(self, line, stdin=""):
        return self.kontiki(*line.split(), "-b", self.addresses(self.nodes), stdin=stdin)

    def ask(self, method, path, body=None, media="application/json"):
        request = urllib.request.Request(f"http://{self.nodes[0].http}{path}", json.dumps(body or {}).encode(),
                                         {"Content-Type": media}, method=method)
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=HANG_SECONDS) as ok:
                return json.load(ok)
        except urllib.error.HTTPError as error:
            return json.load(error)

    def work(self):
        jobs = self.ask("POST", "/queues/jobs/jobs/take?max=9&wait=20s")["messages"]
        self.ask("POST", "/queues/jobs/jobs/accept", {"receipts": [job["receipt"] for job in jobs]})
        return [job["value"] for job in jobs]

    def test_a_short_delay_holds_up_its_key_and_a_long_one_nothing(self):
        self.do("produce jobs -K : --delay 365d --no-keep-place", stdin="a:far\n")
        self.ask("POST", "/topics/jobs?delay=1h", {"records": [{"value": "far"}]}, "application/vnd.kafka.text.v2+json")
        sent = time.monotonic()
        self.ask("POST", "/api/topics/jobs/messages?delay=2s", {"key": "a", "value": "first"})
        self.ask("POST", "/api/topics/jobs/messages", {"key": "a", "value": "second"})
        self.assertEqual(self.work(), ["first"])
        self.assertGreaterEqual(time.monotonic() - sent, 2)
        self.assertEqual(self.work(), ["second"])
        self.assertEqual(json.loads(self.do("topic delayed jobs --json"))["waiting"], 2)
        wait_until("two jobs that wait, and none that is ready", lambda: [(0, 2)] == [
            (one["ready"], one["waiting"]) for one in json.loads(self.do("queue list --json"))])
        self.assertIn("up to 2 of them not yet due", self.do("topic trim jobs --all --dry-run"))

    def test_a_delayed_message_keeps_its_partition(self):
        self.do("topic create orders -p 3")
        self.do("topic create later -c delivery.topic=orders")
        self.do("produce orders -K :", stdin="a:now\nb:now\nc:now\nd:now\n")
        self.do("produce later -K :", stdin="a:later\nb:later\nc:later\nd:later\n")
        wait_until("the copies", lambda: self.do("consume orders -e").count("later") == 4)
        self.assertEqual(len(set(self.do("consume orders -e -f %k%p,").split(",")[:-1])), 4)

    def test_a_delay_that_would_not_work_is_refused(self):
        self.do("topic create log")
        for line, reason in (("produce log --delay 1m", "needs a queue"),
                             ("produce jobs -H x-opt-delivery-delay=5s", "x-opt-delivery-delay must hold")):
            answer = self.try_kontiki(*line.split(), "-b", self.addresses(self.nodes), stdin="job\n")
            self.assertIn(reason, answer[2])
            self.assertNotEqual(answer[0], 0)
        self.assertIn("needs a queue", self.ask("POST", "/api/topics/log/messages?delay=1m", {"value": "v"})["message"])
        self.assertIn("its unit", self.ask("POST", "/api/topics/jobs/messages?delay=60", {"value": "v"})["message"])
        self.assertEqual(self.do("consume log -e") + self.do("consume jobs -e"), "")


if __name__ == "__main__":
    unittest.main()
