"""Lists, counts and searches leave out a gap of offsets that no group has passed yet."""
import unittest

from _cluster import wait_until
from _commands import CommandTest
from _gaps import CPU_SECONDS_MAX, LONG_GAP, skip_offsets
from _http import Http

VALUES = ["a", "b", "c", "d"]


class AroundGaps(CommandTest):
    def setUp(self):
        super().setUp()
        self.broker, = self.use(self.one_broker())
        self.http = Http(self.broker)

    def tearDown(self):
        self.assertLess(self.broker.cpu_seconds(), CPU_SECONDS_MAX)

    def skip(self, topic):
        self.assertTrue(skip_offsets([self.broker], topic, LONG_GAP))

    def fill(self):
        self.do("topic create q -p 1")
        for values in (VALUES[:2], VALUES[2:]):
            self.send("q", *({"key": "k", "value": value} for value in values))
            self.skip("q")

    def test_messages_from_the_end(self):
        self.fill()
        page = self.http.get("/api/topics/q/messages")
        found = page["messages"]
        # A page may end early on a busy machine.
        for _ in range(3):
            if page["cursor"]:
                page = self.http.get(f"/api/topics/q/messages?cursor={page['cursor']}")
                found += page["messages"]
        self.assertEqual([message["value"] for message in found], VALUES[::-1])

    def test_the_last_messages(self):
        self.fill()
        self.assertEqual(self.values("q --from -3"), VALUES[1:])
        self.assertEqual(self.values("q --from -100000000"), VALUES)

    def test_a_rewind(self):
        self.fill()
        self.do("consume q --group readers -n 1")
        self.http.post("/api/group/rewind?name=readers", {"topic": "q", "to": "beginning"})
        for to, counts in (("end", (0, 4)), ("beginning", (4, 0))):
            moved = self.http.post("/api/group/rewind?name=readers", {"topic": "q", "to": to})
            self.assertEqual((moved["repeated"], moved["skipped"]), counts)

    def test_jobs(self):
        self.fill()
        self.do("queue create q --adopt")
        for query in ("state=ready", "key=k"):
            page = self.http.get(f"/api/queues/q/jobs?{query}")
            self.assertEqual(([job["value"] for job in page["jobs"]], page["cursor"]), (VALUES, None), query)
        self.assertEqual(self.ask("queue describe q")["ready"], 4)
        self.assertEqual(self.ask("queue job count q --key k")["count"], 4)
        self.assertEqual(self.ask("queue job cancel-all q --key k")["count"], 4)

    def test_the_estimate_of_a_key(self):
        self.do("topic create q -p 1")
        self.send("q", *[{"key": "k", "value": ""}] * 300)
        self.skip("q")
        self.do("queue create q --adopt")
        self.assertEqual([key["jobs"] for key in self.http.get("/api/queues/q/keys")["keys"]], [300])

    def test_a_purge(self):
        self.fill()
        self.do("queue create q --adopt")
        self.assertEqual(len(self.http.post("/queues/q/q/take?max=1&wait=20s")["messages"]), 1)
        self.do("queue purge q")
        lines = wait_until("the purge is counted", lambda: [
            line for line in self.http.get("/metrics").splitlines()
            if line.startswith("kontiki_share_lost_records_total") and not line.endswith(" 0")])
        self.assertEqual(sum(float(line.split()[-1]) for line in lines), 4)

    def test_letters(self):
        self.do("queue create q --tries 1")
        self.skip("dlq.q")
        self.assertNotIn("already has", self.attempt("queue create early --dead-letters dlq.q")[2])
        for count, value in enumerate(VALUES[:2], 1):
            self.do("produce q", stdin=value + "\n")
            self.do("queue work q --exit-at-end --exec false")
            wait_until("the letter is there", lambda count=count: len(self.values("dlq.q")) == count)
            self.skip("dlq.q")
        self.assertIn("dead letters (2)", self.attempt("queue create late --dead-letters dlq.q")[2])
        self.assertRegex(self.do("dlq redrive dlq.q --dry-run"), r"\b2 ")
        self.assertRegex(self.do("dlq redrive dlq.q"), r"\b2 ")
        wait_until("both jobs are back", lambda: self.ask("queue describe q")["ready"] == 2)


if __name__ == "__main__":
    unittest.main()
