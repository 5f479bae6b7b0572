"""A mirror meets sources that are slow, offer few requests, have other defaults, or have been recovered."""
import base64
import json
import random
import time
import unittest

from _cluster import free_ports
from _mirrors import MirrorTest, lines
from _slow_link import SlowLink

FETCH, DESCRIBE_CONFIGS = 1, 32


class MirrorSources(MirrorTest):
    def start_with_link(self, *shape):
        link = SlowLink(free_ports(1)[0], *shape)
        self.addCleanup(link.close)
        self.start_source(options=link.broker_options())
        self.start_target()
        return link

    def test_one_message_needs_eight_seconds_on_the_link(self):
        link = self.start_with_link(100_000)
        with self.source():
            self.do("produce large", stdin=base64.b85encode(random.Random(1).randbytes(700_000)).decode() + "\n")
        self.do(f"mirror create old --from {link.address}")
        self.await_copy("large")
        self.assert_same_messages("large")

    def test_missing_requests_are_named_and_delete_nothing(self):
        link = self.start_with_link()
        with self.source():
            self.do("produce orders", stdin=lines("order", 3))
        link.hidden = (FETCH,)
        code, _, complaint = self.attempt(f"mirror create old --from {link.address}")
        self.assertNotEqual(code, 0)
        self.assertIn("does not offer the request Fetch", complaint)
        link.hidden = (DESCRIBE_CONFIGS,)
        self.assertIn("the copies keep all messages", self.do(f"mirror create old --from {link.address}"))
        self.await_copy("orders")
        self.assertEqual(self.settings("orders")["retention.ms"], "-1")

    def test_a_dead_letter_is_found_by_its_arrival_at_the_source(self):
        self.start_source()
        self.start_target()
        with self.source():
            self.do("queue create jobs -p 1 --tries 1")
            self.do("produce jobs", stdin="job\n")
            times = [int(time.time() * 1000)]
            self.attempt("queue work jobs --exec false --exit-at-end")
            self.eventually("the letter is there", lambda: self.ranges("dlq.jobs") == [(0, 1)])
            times.append(int(time.time() * 1000) + 1)
        self.create_mirror()
        self.await_copy("dlq.jobs")
        for broker in (self.sources[0], self.brokers[0]):
            found = [json.loads(self.kcat(broker, "-Q", "-J", "-t", f"dlq.jobs:0:{ms}")) for ms in times]
            self.assertEqual([one["dlq.jobs"]["0"]["offset"] for one in found], [0, -1])

    def test_the_last_broker_of_a_source_goes_on(self):
        survivor, *_ = self.start_source(3, ("--shards", "1", "--offsets.topic.num.partitions", "1"))
        self.start_target()
        with self.source():
            self.do("produce orders", stdin=lines("before", 3))
            self.do("cluster health --wait")
        self.create_mirror()
        self.await_copy("orders")
        for broker in self.sources:
            broker.stop()
        self.kontiki("recover", "--data", str(survivor.data), "--abandon", "--yes")
        survivor.start()
        survivor.wait_ready()
        with self.source():
            self.do("produce orders", stdin=lines("after", 3))
        self.await_copy("orders")
        self.assert_same_messages("orders")
        self.do("mirror promote old")


if __name__ == "__main__":
    unittest.main()
