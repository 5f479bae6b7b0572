"""Batches and their followers in a real browser. The steps are in batches.test.js."""
import unittest

from _console import ConsoleTest
from _node import HERE, run_node


class Batches(ConsoleTest):
    def test_batches_and_followers(self):
        self.open_cluster()
        self.assertEqual(run_node(HERE / "batches.test.js", self.brokers), 0)


if __name__ == "__main__":
    unittest.main()
