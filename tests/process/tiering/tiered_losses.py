"""Tiered topics in clusters that lose brokers and disks, go back in time, or are copied by a mirror."""
import queue
import shutil
import subprocess
import threading
import unittest

from _cluster import HANG_SECONDS
from _gaps import GAP, LONG_GAP, skip_offsets
from _metrics import series
from _tiers import SMALL, TIER, WITH_BUCKET, TierTest


class Losses(TierTest):
    def begin_offloaded(self, count=3, *options):
        self.begin(count, (*WITH_BUCKET, *options))
        self.create(f"-r {count}")
        self.write()
        self.offload()

    def read_from(self, broker):
        self.wait_in_step(self.running(), "t", 3, HANG_SECONDS)
        self.do(f"topic reassign t --partition 0 --replicas {broker.node_id}")
        self.eventually("it has the only replica",
                        lambda: self.describe(self.running(), "t")[0]["replicas"] == [broker.node_id])
        self.assert_whole()

    def assert_restorable(self):
        self.await_upload()
        had = self.read()
        self.lose_cluster()
        self.begin(options=())
        self.do(f"restore --bucket {TIER}")
        self.assert_same(self.read(), had)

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
        self.offload()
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

    def test_recover_keeps_the_history(self):
        self.begin_offloaded()
        self.do("cluster health --wait")
        for broker in self.nodes:
            broker.stop()
        self.nodes = self.use(self.nodes[0])
        self.kontiki("recover", "--data", str(self.nodes[0].data), "--abandon", "--yes")
        self.launch(*self.nodes)
        self.assert_whole()
        self.write(300)
        self.assertGreaterEqual(self.read()[-1][0], GAP)
        self.assert_restorable()

    def test_an_old_copy_keeps_its_history_and_deletes_no_later_object(self):
        self.begin_offloaded(1)
        broker, = self.nodes
        broker.kill()
        subprocess.run(["cp", "-a", broker.data, f"{broker.data}.copy"], check=True)
        self.launch(broker)
        self.write(600)
        self.await_upload()
        broker.kill()
        before = self.objects()
        del self.ledger[1200:]
        broker.data = broker.data.with_suffix(".copy")
        broker.options += ["--accept-old-copy", "true"]
        self.launch(broker)
        self.assert_whole()
        self.write(300, size=900)
        self.await_upload()
        self.assert_whole()
        self.assertLessEqual(set(before), set(self.objects()))
        self.assert_restorable()

    def test_readers_pass_a_gap_in_the_bucket(self):
        self.begin()
        self.create()
        self.write(300)
        skip_offsets(self.nodes, "t", LONG_GAP)
        self.write(2400)
        self.offload()
        self.assertGreater(self.local_start(), LONG_GAP)
        self.assert_whole()
        self.assertEqual(self.read("-o", str(GAP), "-c", "1"), [(LONG_GAP + 300, self.ledger[300])])
        self.assert_same(self.values("t"), self.ledger)
        self.assertLess(self.nodes[0].cpu_seconds(), 30)

    def test_mirrors_copy_the_history_with_and_without_a_bucket(self):
        self.begin_offloaded(1)
        source = self.at[1]
        for options in ("--bucket", "s3://safe/second", "--bucket-upload-every", "1s"), ():
            self.begin(options=options)
            self.do(f"mirror create old --from {source}")
            self.eventually("the copy exists", lambda: self.attempt("topic describe t")[0] == 0)
            self.eventually("the copy is whole", lambda: self.ends(self.nodes, "t") == [1200])
            self.assert_whole()
            self.assertEqual("remote.storage.enable" in self.settings("t"), bool(options))
            if options:
                self.await_upload()
                self.assertTrue(any(name.startswith("second/t.") for name in list(self.bucket.objects)))


if __name__ == "__main__":
    unittest.main()
