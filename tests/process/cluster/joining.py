#!/usr/bin/env python3
"""Brokers join a cluster that is there, get their share of its partitions, and leave it, while messages are written."""
import shutil
import unittest
from pathlib import Path

from _cluster import ProcessTest, wait_until

PARTITIONS = 8


class Joining(ProcessTest):
    def settled(self, brokers):
        """What each broker has, once nothing moves."""
        def state():
            cluster = self.look_up(brokers, "cluster")
            is_settled = cluster["reassignments"] == [] and cluster["replicas_behind"] == 0
            return {one["id"]: one for one in cluster["brokers"]} if is_settled else None
        return wait_until("all is where it should be", state, 60)

    def test_a_fourth_broker_comes_and_goes_under_load(self):
        seeds = self.cluster(1, 2, 3)
        self.create_topic(seeds, "t", partitions=PARTITIONS, replication_factor=3)
        self.wait_in_step(seeds, "t", 3)
        verifier = self.start_producing(seeds, "t", "--per-second", "2000")
        log = Path(self.folder) / "acknowledged-t.log"
        wait_until("messages are acknowledged", lambda: log.exists() and log.stat().st_size > 0)

        fourth, = self.join(seeds, 4)
        everybody = [*seeds, fourth]
        self.assertIn("would move 6 replicas", self.kontiki("cluster", "spread", "--dry-run", "-b", fourth.kafka))
        self.assertIn("6 replicas", self.kontiki("cluster", "spread", "-b", fourth.kafka))
        has = self.settled(everybody)
        self.assertEqual([one["replicas"] for one in has.values()], [6] * 4)
        self.assertIn("where it should be", self.kontiki("cluster", "spread", "-b", self.addresses(everybody)))
        seeds[0].kill()
        fourth.kill()  # half of the brokers, and two seeds of three are left
        seeds[0].start()
        fourth.start()
        for broker in (seeds[0], fourth):
            broker.wait_ready()

        self.assertEqual(self.try_kontiki("cluster", "remove", "4", "-b", seeds[0].kafka)[0], 5)
        self.settled(everybody)
        self.kontiki("cluster", "spread", "--without", "4", "-b", self.addresses(seeds))
        has = self.settled(everybody)
        self.assertEqual({id: one["replicas"] for id, one in has.items()}, {1: 8, 2: 8, 3: 8, 4: 0})
        self.assertEqual(fourth.stop(), 0)
        wait_until("it is removed",
                   lambda: self.try_kontiki("cluster", "remove", "4", "-b", self.addresses(seeds))[0] == 0)
        self.assertEqual(self.try_kontiki("cluster", "remove", "4", "-b", self.addresses(seeds))[0], 4)

        counts = self.finish_producing(verifier)
        self.assertEqual(counts["failed"], 0, counts)
        self.check_acknowledged(seeds, "t", counts)

    def test_a_single_broker_gets_company(self):
        first = self.one_broker()
        self.create_topic([first], "t", partitions=3)
        self.kontiki("produce", "t", "-b", first.kafka, stdin="from before\n")
        self.assertEqual(first.stop(), 0)
        first.has_company = True
        first.start()
        first.wait_ready()
        others = self.join([first], 2, 3)
        self.create_topic([first], "replicated", partitions=3, replication_factor=3)
        self.kontiki("produce", "replicated", "-b", others[0].kafka, stdin="on all three\n")
        self.assertIn("6 replicas", self.kontiki("cluster", "spread", "--replicas", "3", "-b", first.kafka))
        self.assertEqual([one["replicas"] for one in self.settled([first, *others]).values()], [6, 6, 6])
        for broker in [first, *others]:
            broker.kill()
        for broker in others:
            broker.start()
        for broker in others:
            broker.wait_ready()
        self.create_topic(others, "without-the-first", replication_factor=2)
        self.assertEqual(self.kontiki("consume", "replicated", "-e", "-b", self.addresses(others)), "on all three\n")
        self.assertEqual(self.kontiki("consume", "t", "-e", "-b", self.addresses(others)), "from before\n")

        shutil.rmtree(first.data)  # its disk is replaced
        first.start()
        first.wait_ready()
        self.wait_in_step([first], "t", 3)
        others[0].kill()
        self.assertEqual(self.kontiki("consume", "t", "-e", "-b", first.kafka), "from before\n")

    def test_who_joins_nobody_waits_and_says_so(self):
        alone, = self.make_brokers(4)
        absent, = self.make_brokers(1)
        absent.has_company = True
        alone.seeds, alone.joins = absent.peer, True
        alone.start()
        wait_until("it says what it waits for", lambda: "a majority of the brokers" in alone.log_text())
        self.assertFalse(alone.is_ready())
        absent.start()
        alone.wait_ready()


if __name__ == "__main__":
    unittest.main()
