#!/usr/bin/env python3
"""Three brokers of a released version get this one, one after the other, while clients write and read.

    RELEASED=build/released/b2995b6/kontiki KONTIKI=build/release/kontiki /usr/bin/python3 -B tests/released/upgrade.py
"""
import os
import sys
import unittest
from pathlib import Path

for folder in ("process", "clients"):
    sys.path.insert(0, str(Path(__file__).resolve().parent.parent / folder))

from _cluster import KONTIKI, ProcessTest, wait_until  # noqa: E402  (its folder has to be known first)
from _page import ask_versions  # noqa: E402

RELEASED = os.environ.get("RELEASED", "build/released/b2995b6/kontiki")
FETCH_BY_ID = (1, 4, 18)  # API key, lowest and highest version
# Metadata, FindCoordinator, WriteTxnMarkers, ListConfigResources: 1b495fe has added to these without a level.
WITHOUT_LEVEL = {3, 10, 27, 74}


def offer(broker):
    return [one for one in ask_versions(broker.kafka) if one[0] not in WITHOUT_LEVEL]


class Upgrade(ProcessTest):
    def setUp(self):
        super().setUp()
        self.all = self.make_brokers(1, 2, 3)
        for broker in self.all:
            broker.binary = RELEASED
            broker.start()
        for broker in self.all:
            broker.wait_ready()
        self.wait_for_brokers(self.all, 3)
        self.create_topic(self.all, "t", partitions=6, replication_factor=3)
        self.create_topic(self.all, "newest", replication_factor=3, cleanup_policy="compact")
        self.wait_in_step(self.all, "t", 3)
        self.kontiki("produce", "newest", "-b", self.addresses(self.all), "--key-delimiter", ":", stdin="key:value\n")
        self.kontiki("consume", "newest", "--group", "readers", "--count", "1", "-b", self.addresses(self.all))

    def replace_all(self, binary):
        """Each broker stops, and starts with the binary when the others can do without it."""
        for broker in self.all:
            # A new cluster may still rise to the released version's level, and its brokers apply that one by one.
            wait_until("all offer what the released broker offers",
                       lambda: [offer(one) for one in self.all] == [offer(broker)] * 3)
            broker.stop()
            broker.binary = binary
            broker.start()
            broker.wait_ready()
            self.wait_in_step(self.all, "t", 3, seconds=60)
        wait_until("all offer the new versions", lambda: all(FETCH_BY_ID in offer(one) for one in self.all))

    def test_nothing_is_lost(self):
        verifier = self.start_producing(self.all, "t", "--per-second", "2000")
        self.replace_all(KONTIKI)
        counts = self.finish_producing(verifier)
        self.assertEqual((counts["failed"], counts["fatal"]), (0, ""), counts)
        group = self.look_up(self.all, "group", "describe", "readers")[0]
        self.assertTrue(any(one["committed"] for one in group["partitions"]), group)
        self.check_acknowledged(self.all, "t", counts)
        print(counts, flush=True)


if __name__ == "__main__":
    unittest.main()
