#!/usr/bin/env python3
"""After the founding, seeds are only addresses: any broker is replaced or removed, and no other one restarts."""
import shutil
import unittest

from _cluster import HANG_SECONDS, ProcessTest, wait_until

DATA_MISMATCH = 13


class ReplacedSeeds(ProcessTest):
    def test_a_seed_gets_another_address_and_disk_and_its_old_folder_stays_out(self):
        one, two, three = self.cluster(1, 2, 3)
        self.create_topic([one], "t", replication_factor=3)
        self.kontiki("produce", "t", "-b", one.kafka, stdin="from before\n")
        one.kill()
        new, = self.make_brokers(1)
        new.data, new.log = one.data.with_name("data-new"), one.log.with_name("new.log")
        new.seeds, new.joins = two.peer, True
        new.start()
        new.wait_ready(HANG_SECONDS)
        self.wait_in_step([new], "t", 3)

        one.start()
        self.assertEqual(one.process.wait(HANG_SECONDS), DATA_MISMATCH)
        self.assertIn("another folder has taken its place", one.log_text())
        three.kill()
        self.create_topic([new], "needs-its-vote", replication_factor=2)
        self.assertEqual(self.kontiki("consume", "t", "-e", "-b", new.kafka), "from before\n")

    def test_a_removed_seed_stays_out_until_it_is_told_to_rejoin(self):
        one, two, three = self.cluster(1, 2, 3)
        four, = self.join([one], 4)
        self.assertEqual(one.stop(), 0)
        wait_until("it is removed", lambda: self.try_kontiki("cluster", "remove", "1", "-b", four.kafka)[0] == 0)
        two.kill()
        self.create_topic([three, four], "needs-the-moved-vote")

        one.start()
        self.assertEqual(one.process.wait(HANG_SECONDS), DATA_MISMATCH)
        self.assertIn("was removed from the cluster", one.log_text())
        one.kill()
        one.options += ["--rejoin", "true"]
        one.start()
        one.wait_ready()
        self.wait_for_brokers([four], 3)

        shutil.rmtree(two.data)  # with --seeds as ever, it finds the cluster and founds none
        two.start()
        two.wait_ready()
        self.wait_for_brokers([two], 4)


if __name__ == "__main__":
    unittest.main()
