#!/usr/bin/env python3
"""A cluster replaces a dead broker's replicas and fills a new broker, with no command, while messages are written."""
import json
import unittest
from pathlib import Path

from _cluster import ProcessTest, wait_until
from _metrics import series

SOON = ("--heal-after", "2s", "--shards", "1")
PATIENCE = 90
REFUSED = 5


class Healing(ProcessTest):
    def wait_for_replicas(self, brokers, wanted):
        """Until nothing moves, and the brokers have so many replicas."""
        def holds():
            cluster = self.look_up(brokers, "cluster")
            counts = {one["id"]: one["replicas"] for one in cluster["brokers"]}
            return cluster["reassignments"] == [] and counts == wanted
        wait_until(f"the replicas are {wanted}", holds, PATIENCE)

    def health(self, brokers):
        code, out, _ = self.try_kontiki("cluster", "health", "-b", self.addresses(brokers))
        return code, out

    def test_a_new_broker_is_filled_and_a_dead_one_is_replaced(self):
        seeds = self.cluster(1, 2, 3, options=SOON)
        self.create_topic(seeds, "t", partitions=8, replication_factor=3)
        self.wait_in_step(seeds, "t", 3)
        verifier = self.start_producing(seeds, "t", "--per-second", "300")
        fourth, = self.join(seeds, 4, options=SOON)
        self.wait_for_replicas(seeds, {1: 6, 2: 6, 3: 6, 4: 6})

        fourth.kill()
        self.wait_for_replicas(seeds, {1: 8, 2: 8, 3: 8})
        wait_until("it is gone", lambda: self.look_up(seeds, "cluster")["gone_brokers"] == [4], PATIENCE)
        wait_until("the cluster is healthy", lambda: self.health(seeds)[0] == 0, PATIENCE)
        logs = "".join(one.log_text() for one in seeds)
        self.assertRegex(logs, r"Healing moves a replica of partition t-\d from broker 4")
        self.assertGreaterEqual(series(seeds, "kontiki_automatic_decisions_total")['decision="heal"'], 6)
        self.assertEqual(series(seeds[:1], "kontiki_nodes_gone"), {"": 1})

        counts = self.finish_producing(verifier)
        self.assertEqual(counts["failed"], 0, counts)
        self.check_acknowledged(seeds, "t", counts)

    def test_stuck_healing_says_why_and_resumes(self):
        seeds = self.cluster(1, 2, 3, options=SOON)
        self.create_topic(seeds, "orders", partitions=2, replication_factor=3)
        self.wait_in_step(seeds, "orders", 3)
        seeds[2].kill()
        cause = "no other broker can take the replica of broker 3"
        wait_until("health names the cause", lambda: cause in self.health(seeds[:2])[1], PATIENCE)
        self.assertEqual(series(seeds[:2], "kontiki_healing_stuck_partitions"), {"": 2})
        self.join(seeds, 4, options=SOON)
        self.wait_for_replicas(seeds[:2], {1: 2, 2: 2, 4: 2})
        wait_until("nothing is stuck", lambda: "stuck" not in self.health(seeds[:2])[1], PATIENCE)

    def test_balancing_spares_a_drained_broker_and_a_pinned_partition(self):
        seeds = self.cluster(1, 2, 3, options=SOON)
        servers = self.addresses(seeds)
        self.create_topic(seeds, "pinned", partitions=3, replication_factor=3)
        for partition in "012":
            self.kontiki("topic", "reassign", "pinned", "-p", partition, "--replicas", "1,2,3", "-b", servers)
        self.join(seeds, 4, options=SOON)
        self.wait_for_brokers(seeds, 4)
        self.kontiki("cluster", "spread", "--without", "4", "-b", servers)
        for partition in "012":  # the command has spread the leads, which unpins
            self.kontiki("topic", "reassign", "pinned", "-p", partition, "--replicas", "1,2,3", "-b", servers)
        self.assertEqual(self.look_up(seeds, "cluster")["drained_brokers"], [4])
        self.create_topic(seeds, "free", partitions=3, replication_factor=3)
        self.join(seeds, 5, options=SOON)
        self.wait_for_replicas(seeds, {1: 5, 2: 5, 3: 5, 4: 0, 5: 3})
        self.assertEqual([one["replicas"] for one in self.describe(seeds, "pinned")], [[1, 2, 3]] * 3)
        self.kontiki("cluster", "spread", "-b", servers)
        self.assertEqual(self.look_up(seeds, "cluster")["drained_brokers"], [])

    def test_a_full_disk_gets_no_replicas(self):
        disk = Path(self.folder) / "data-2"
        self.mount(disk, "-t", "tmpfs", "-o", "size=64m", "tmpfs")
        first, = self.make_brokers(1, options=("--shards", "1"))
        first.has_company = True
        first.start()
        first.wait_ready()
        second, = self.join([first], 2, options=("--shards", "1"))
        (disk / "other").write_bytes(bytes(46 << 20))
        wait_until("broker 1 knows of the full disk",
                   lambda: '"disk_full"' in self.try_kontiki("cluster", "health", "--json", "-b", first.kafka)[1],
                   PATIENCE)
        self.create_topic([first], "t", partitions=4)
        self.assertEqual([one["replicas"] for one in self.describe([first], "t")], [[1]] * 4)
        self.assertIn("where it should be", self.kontiki("cluster", "spread", "-b", second.kafka))
        code, out, err = self.try_kontiki("cluster", "spread", "--replicas", "2", "--json", "-b", first.kafka)
        self.assertEqual((code, json.loads(out)), (REFUSED, []))
        self.assertIn("no broker has room for a replica of 4 partitions: t [0]", err)


if __name__ == "__main__":
    unittest.main()
