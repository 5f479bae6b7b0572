"""Tiered topics in clusters that lose brokers and disks."""
import queue
import shutil
import threading
import unittest

from _cluster import HANG_SECONDS
from _metrics import series
from _tiers import SMALL, WITH_BUCKET, TierTest


class Losses(TierTest):
    def read_from(self, broker):
        self.wait_in_step(self.running(), "t", 3, HANG_SECONDS)
        self.do(f"topic reassign t --partition 0 --replicas {broker.node_id}")
        self.eventually("it has the only replica",
                        lambda: self.describe(self.running(), "t")[0]["replicas"] == [broker.node_id])
        self.assert_whole()

    def test_leaders_die_during_uploads(self):
        self.begin(3)
        self.create("-r 3")
        for lands in "early", "late":
            asked, released, done = queue.Queue(), threading.Event(), threading.Event()
            self.addCleanup(released.set)

            def hold_first(request, serve, lands=lands, asked=asked, released=released, done=done):
                if request.command != "PUT" or "/t." not in request.path:
                    return serve()
                self.bucket.mend()
                if lands == "early":
                    serve()
                asked.put(request.path)
                released.wait(HANG_SECONDS)
                serve()
                return done.set()
            self.await_upload()
            self.bucket.trouble = hold_first
            self.write(600)
            orphan = asked.get(timeout=HANG_SECONDS)
            leader = self.leader_of(self.nodes, "t")
            leader.kill()
            self.write(100)
            self.await_upload()
            released.set()
            self.assertTrue(done.wait(HANG_SECONDS))
            self.assertIn(orphan.removeprefix("/safe/"), self.objects())
            self.launch(leader)
        # After the kills, each replica has cut its segments elsewhere.
        self.offload(least_bytes=1)
        self.assert_whole()
        self.assert_restorable()

    def test_a_broker_with_a_new_disk_gets_only_the_local_messages(self):
        self.begin_offloaded()
        lost = self.nodes[2]
        lost.kill()
        shutil.rmtree(lost.data)
        lost.joins = True
        self.launch(lost)
        self.do("cluster health --wait")
        self.assertLess(series([lost], "kontiki_topic_size_bytes")['topic="t"'], 600_000)
        self.read_from(lost)

    def test_healing_moves_a_replica_to_a_new_broker(self):
        self.begin_offloaded(3, "--heal-after", "2s")
        self.nodes += self.join(self.nodes, 4, options=(*SMALL, *WITH_BUCKET, "--heal-after", "2s"))
        self.nodes[2].kill()
        self.use(*self.running())
        self.eventually("the replica has moved",
                        lambda: sorted(self.describe(self.running(), "t")[0]["replicas"]) == [1, 2, 4])
        self.read_from(self.nodes[3])


if __name__ == "__main__":
    unittest.main()
