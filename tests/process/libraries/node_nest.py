"""With NestJS, workers start after all providers, stop before them, and end the process when they fail."""
import unittest

from _node_workers import NodeTest
from _node_workers.nest import check_lifecycle


class NodeNest(NodeTest):
    def test_lifecycle(self):
        self.serve()
        self.link_with_peers()
        check_lifecycle(self)


if __name__ == "__main__":
    unittest.main()
