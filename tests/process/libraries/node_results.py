"""Results, progress and priorities in the TypeScript library, on three brokers."""
import unittest

from _node_workers import NodeTest


class NodeResults(NodeTest):
    def test_results(self):
        brokers = self.cluster(1, 2, 3)
        self.url = f"http://{brokers[0].http}"
        self.run_each("results")


if __name__ == "__main__":
    unittest.main()
