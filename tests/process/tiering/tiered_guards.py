"""Counts and recoveries include the messages that only the bucket has."""
import re
import shutil
import unittest

from _tiers import TIER, TierTest


class Guards(TierTest):
    def setUp(self):
        super().setUp()
        self.begin()
        self.create()
        self.write()
        self.await_upload()
        # A lowered limit applies at once.
        self.do("topic alter t --set local.retention.bytes=0 --yes")
        self.eventually("the disk lacks the messages", lambda: self.local_start() == len(self.ledger))

    def test_a_dry_run_counts_the_messages_in_the_bucket(self):
        counted = self.ask("topic alter t --set retention.bytes=300000 --dry-run")["removes_messages"]
        self.assertAlmostEqual(counted, 900, delta=20)

    def test_a_recovery_without_the_metadata_serves_the_disk_and_names_the_bucket(self):
        broker, = self.nodes
        self.do("topic alter t --set local.retention.bytes=8MiB --yes")
        # Only segments outlive the write-ahead log.
        self.write(150, size=500_000)
        self.await_upload()
        broker.stop()
        shutil.rmtree(broker.data / "shard-0/wal")
        shutil.rmtree(broker.data / "shard-0/groups/0", ignore_errors=True)
        (broker.data / "cluster").unlink()
        objects = self.objects()
        self.assertIn("restore --bucket", self.kontiki("recover", "--data", str(broker.data), "--yes"))
        self.launch(broker)
        finding = self.await_finding("missing_object")
        self.assertIn(f"kontiki restore --bucket {TIER}", finding)
        self.do(re.search("`kontiki (topic trim .*?)`", finding)[1], "--yes")
        self.eventually("the finding ends", lambda: "missing_object" not in self.findings())
        adopted, = (name for name in self.do("topic list --names").split() if name.startswith("recovered-"))
        (offset, value), = self.read("-o", "beginning", "-c", "1", topic=adopted)
        self.assertTrue(value == self.ledger[offset])
        self.assertEqual(self.objects(), objects)
        self.do(f"restore --bucket {TIER}")
        self.assert_whole()


if __name__ == "__main__":
    unittest.main()
