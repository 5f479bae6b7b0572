"""The TypeScript worker sends many verdicts in two requests, and still runs each job once."""
import unittest

from _node_workers import NodeTest


class NodeHalves(NodeTest):
    def test_programs(self):
        self.serve()
        self.run_each("halves")


if __name__ == "__main__":
    unittest.main()
