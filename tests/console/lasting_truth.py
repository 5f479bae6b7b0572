"""The pages stay right after the minutes for which a broker remembers. The steps are in lasting-truth.test.js."""
import unittest

from _console import ConsoleTest
from _node import HERE, run_node


class LastingTruth(ConsoleTest):
    def test_the_pages_of_three_brokers(self):
        self.assertEqual(run_node(HERE / "lasting-truth.test.js", self.open_cluster()), 0)


if __name__ == "__main__":
    unittest.main()
