"""Tiered topics in clusters that go back in time, or are copied by a mirror."""
import subprocess
import unittest

from _gaps import GAP, LONG_GAP, skip_offsets
from _tiers import TIER, TierTest


class Copies(TierTest):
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
        left_out = list(enumerate(self.ledger))[1200:]
        del self.ledger[1200:]
        broker.data = broker.data.with_suffix(".copy")
        broker.options += ["--accept-old-copy", "true"]
        self.launch(broker)
        self.assert_whole()
        self.write(300, size=900)
        broker.stop()
        del broker.options[-2:]
        self.launch(broker)
        self.await_upload()
        self.assert_whole()
        self.assertLessEqual(set(before), set(self.objects()))
        self.assertIn("up to offset 1799", self.await_finding("left_out_objects"))
        code, _, notices = self.attempt(f"restore --bucket {TIER} --topic t --as again --dry-run")
        self.assertEqual(code, 0, notices)
        self.assertIn("up to offset 1799", notices)
        self.assert_restorable(left_out)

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
