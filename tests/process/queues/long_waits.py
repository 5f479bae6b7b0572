"""A wait of many days ends at its time, also after a restart and after a restore."""
import unittest

from _cluster import HANG_SECONDS
from _commands import CommandTest
from _http import Http
from _stepped_clock import DAY, HOUR, SteppedClock

GROUPS = {"plain": "plain", "ordered": "ordered", "events": "workers"}


class LongWaits(CommandTest):
    def take(self, topic, wait):
        return self.http.post(f"/queues/{topic}/{GROUPS[topic]}/take?wait={wait}")["messages"]

    def start(self, broker):
        broker.start()
        broker.wait_ready(HANG_SECONDS)
        self.use(broker)
        self.http = Http(broker)

    def test_a_restart_neither_ends_nor_renews_a_wait(self):
        clock = SteppedClock(self.folder)
        broker, = self.make_brokers(1, options=("--shards", "1"))
        clock.govern(broker)
        self.start(broker)
        self.do("queue create plain")
        self.do("queue create ordered --ordered")
        self.do("topic create events -p 1 -c retention.ms=30d")
        self.take("events", "0s")
        for topic, group in GROUPS.items():
            self.do(f"produce {topic} -K :", stdin="key:job\n")
            job, = self.take(topic, "20s")
            self.http.post(f"/queues/{topic}/{group}/release?wait=20d", {"receipts": [job["receipt"]]})
        clock.step(12 * DAY)
        self.assertEqual(broker.stop(), 0)
        self.start(broker)
        for topic in GROUPS:
            self.assertEqual(self.take(topic, "200ms"), [], topic)
        clock.step(8 * DAY - HOUR)
        for topic in GROUPS:
            self.assertEqual(self.take(topic, "200ms"), [], topic)
        clock.step(HOUR)
        for topic in GROUPS:
            self.assertEqual([one["value"] for one in self.take(topic, "20s")], ["job"], topic)

    def test_a_restored_job_keeps_its_wait(self):
        first, second = self.make_brokers(1)[0], self.make_brokers(2)[0]
        self.start(first)
        self.do("queue create plain")
        self.http.produce("plain", ["job"])
        job, = self.take("plain", "20s")
        self.http.post("/queues/plain/plain/release?wait=20d", {"receipts": [job["receipt"]]})
        path = "/api/queues/plain/jobs?state=unfinished"
        due_ms = self.http.get(path)["jobs"][0]["due_ms"]
        self.do(f"backup {self.home}/copy --records")
        self.start(second)
        self.do(f"restore {self.home}/copy")
        self.assertEqual(self.take("plain", "1s"), [])
        self.assertAlmostEqual(self.http.get(path)["jobs"][0]["due_ms"], due_ms, delta=60_000)


if __name__ == "__main__":
    unittest.main()
