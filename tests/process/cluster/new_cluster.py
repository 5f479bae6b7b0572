"""A new cluster is whole from its first answer."""
import shutil
import unittest

from _cluster import wait_until
from _commands import CommandTest


class NewCluster(CommandTest):
    def test_a_work_queue_needs_no_wait_after_ready(self):
        self.use(self.one_broker())
        self.do("produce voyages", stdin="paddle\n")
        self.assertEqual(self.do("consume voyages --share crew --exec cat --exit-at-end").strip(), "paddle")

    def test_a_cluster_begins_with_a_broker_that_holds_the_level_back(self):
        brokers = self.use(*self.make_brokers(1, 2, 3))
        brokers[1].options = ["--feature-level", "12"]
        for broker in brokers:
            broker.start()
        brokers[0].wait_ready()
        self.do("topic create voyages")
        self.assertEqual(self.ask("topic describe voyages")[0]["replication_factor"], 3)
        self.assertEqual(self.ask("cluster health --wait")["feature_level"], 12)

    def test_an_only_seed_that_founds_again_is_not_ready_beside_its_former_cluster(self):
        seed, = self.make_brokers(1)
        seed.has_company = True
        seed.start()
        joined = self.join([seed], 2, 3)
        self.use(*joined)
        self.do("cluster health --wait")
        seed.kill()
        shutil.rmtree(seed.data)
        for broker in joined:
            broker.pause()
        seed.start()
        seed.wait_ready()
        for broker in joined:
            broker.resume()
        wait_until("the seed is not ready", lambda: not seed.is_ready())
        self.assertIn("start it with --join and an empty folder", seed.get("/ready")[1])

    def test_a_topic_of_the_first_moment_leaves_every_broker_dispensable(self):
        for broker in self.use(*self.make_brokers(1, 2, 3)):
            broker.start()
        self.do("cluster health --wait")
        self.do("topic create logbook --partitions 12 --replication-factor 3")
        self.do("topic reassign logbook --partition 0 --replicas 3,1,2")
        for node in (1, 2, 3):
            self.do(f"cluster drain {node} --timeout 20s")
        self.assertEqual({len(one["replicas"]) for one in self.ask("topic describe logbook")[0]["partitions"]}, {3})


if __name__ == "__main__":
    unittest.main()
