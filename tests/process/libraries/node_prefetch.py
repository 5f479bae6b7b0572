"""The TypeScript worker's prefetched jobs obey its concurrency and its stop."""
import unittest

from _node_workers import NodeTest


class NodePrefetch(NodeTest):
    def test_programs(self):
        self.serve()
        self.run_each("prefetch")


if __name__ == "__main__":
    unittest.main()
