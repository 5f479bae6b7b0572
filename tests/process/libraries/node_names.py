"""The TypeScript library takes the names that people try first, and warns where a result would surprise."""
import unittest

from _node_workers import NodeTest


class NodeNames(NodeTest):
    def test_names(self):
        self.serve()
        self.run_each("names")


if __name__ == "__main__":
    unittest.main()
