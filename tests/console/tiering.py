"""The console's figures of a tiered topic, in a real browser. The steps are in tiering.test.js."""
import unittest

from _console import ConsoleTest
from _node import HERE, run_node
from _tiers import TIER, TierTest


class Tiering(TierTest, ConsoleTest):
    def test_the_partitions_show_the_bucket_and_the_lag(self):
        first, *_ = self.begin(3, ("--bucket", TIER, "--bucket-object-size", "256KiB"))
        self.do("topic create plain")
        self.create("-r 1")
        self.do("topic reassign t -p 0 --replicas 1")
        self.do("topic create away -p 1 -r 1 --set remote.storage.enable=true")
        self.do("topic reassign away -p 0 --replicas 3")
        self.eventually("the replicas have moved", lambda: self.ask("cluster")["reassignments"] == [])
        self.write(400)
        self.eventually("an object is named", lambda: self.describe(self.nodes, "t")[0]["bucket_bytes"])
        self.nodes[2].kill()
        self.assertEqual(run_node(HERE / "tiering.test.js", [first]), 0)


if __name__ == "__main__":
    unittest.main()
