#!/usr/bin/env python3
"""The steps of "Move to a larger machine" in docs/run/operating.md give a broker more shards, and lose nothing."""
import shutil
import unittest

from _cluster import ProcessTest, wait_until

PARTITIONS = 6


class MoreShards(ProcessTest):
    def spread(self, brokers, flag, *numbers):
        self.kontiki("cluster", "spread", flag, ",".join(map(str, numbers)), "-b", self.addresses(brokers))
        emptied = numbers if flag == "--without" else ()

        def is_done():
            cluster = self.look_up(brokers, "cluster")
            return not cluster["reassignments"] and not any(
                one["replicas"] for one in cluster["brokers"] if one["id"] in emptied)
        wait_until("nothing moves any more", is_done, 60)

    def replace_folder(self, broker, shards, *options):
        self.assertEqual(broker.stop(), 0)
        shutil.rmtree(broker.data)
        broker.joins, broker.options = True, ["--shards", str(shards), *options]
        broker.start()
        broker.wait_ready()
        self.assertEqual(len(list(broker.data.glob("shard-*"))), shards)

    def wait_healthy(self, brokers):
        wait_until("the cluster is healthy",
                   lambda: self.try_kontiki("cluster", "health", "-b", self.addresses(brokers))[0] == 0, 60)

    def test_a_cluster_gets_more_shards_broker_by_broker_under_load(self):
        brokers = self.cluster(1, 2, 3, options=("--shards", "1"))
        self.create_topic(brokers, "t", PARTITIONS, 1)
        self.spread(brokers, "--replicas", 3)
        verifier = self.start_producing(brokers, "t", "--per-second", "500")
        wait_until("messages are acknowledged", lambda: sum(self.ends(brokers, "t")))
        for broker, shards in zip(brokers, (4, 3, 2)):
            self.replace_folder(broker, shards)
            self.wait_healthy(brokers)
        counts = self.finish_producing(verifier)
        self.assertEqual(counts["failed"], 0, counts)
        self.check_acknowledged(brokers, "t", counts)

    def test_a_single_broker_gets_more_shards_by_two_others(self):
        single = ("--default-replication-factor", "1", "--offsets.topic.replication.factor", "1")
        broker = self.one_broker("--shards", "1", "--group.initial.rebalance.delay.ms", "0", *single)
        self.create_topic([broker], "t", PARTITIONS)
        self.kontiki("produce", "read", "-b", broker.kafka, stdin="first\n")
        consume = ("consume", "read", "--group", "g", "--from", "beginning", "-e", "-b")
        self.assertEqual(self.kontiki(*consume, broker.kafka), "first\n")
        self.kontiki("produce", "read", "-b", broker.kafka, stdin="second\n")

        self.assertEqual(broker.stop(), 0)
        broker, = self.make_brokers(1, options=broker.options)  # the same folder at other addresses
        broker.has_company = True
        broker.start()
        broker.wait_ready()
        verifier = self.start_producing([broker], "t", "--per-second", "500")
        wait_until("messages are acknowledged", lambda: sum(self.ends([broker], "t")))
        others = self.join([broker], 2, 3, options=("--shards", "2", *single))
        everybody = [broker, *others]
        self.spread(everybody, "--without", 1)
        self.replace_folder(broker, 4, *single)
        self.wait_healthy(everybody)
        self.spread(everybody, "--without", 2, 3)
        for other in reversed(others):
            self.assertEqual(other.stop(), 0)
            remove = ("cluster", "remove", str(other.node_id), "-b", broker.kafka)
            wait_until("it is removed", lambda: self.try_kontiki(*remove)[0] == 0)
        broker.has_company, broker.options = False, ["--group.initial.rebalance.delay.ms", "0"]
        self.assertEqual(broker.stop(), 0)
        broker.start()
        broker.wait_ready()

        counts = self.finish_producing(verifier)
        self.assertEqual(counts["failed"], 0, counts)
        self.check_acknowledged([broker], "t", counts)
        self.assertEqual(self.kontiki(*consume, broker.kafka), "second\n")
        self.kontiki("topic", "create", "new", "-b", broker.kafka)

    def test_a_single_broker_moves_to_a_second_one(self):
        old, = self.make_brokers(1, options=("--shards", "1"))
        old.has_company = True
        old.start()
        old.wait_ready()
        self.kontiki("produce", "t", "-b", old.kafka, stdin="from before\n")
        new, = self.join([old], 2, options=("--shards", "2"))
        self.spread([old, new], "--without", 1)
        self.assertEqual(old.stop(), 0)
        wait_until("it is removed", lambda: self.try_kontiki("cluster", "remove", "1", "-b", new.kafka)[0] == 0)
        self.assertEqual(new.stop(), 0)
        new.start()
        new.wait_ready()
        self.assertEqual(self.kontiki("consume", "t", "-e", "-b", new.kafka), "from before\n")
        self.kontiki("topic", "create", "new", "-b", new.kafka)

    def test_another_number_for_a_folder_is_refused_with_the_way_to_it(self):
        broker = self.one_broker("--shards", "1")
        self.assertEqual(broker.stop(), 0)
        broker.options = ["--shards", "2"]
        broker.start()
        self.assertNotEqual(broker.process.wait(timeout=60), 0)
        self.assertIn("Move to a larger machine", broker.log_text())


if __name__ == "__main__":
    unittest.main()
