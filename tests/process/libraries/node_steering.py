"""The TypeScript library's hooks, back-offs, concurrency and calls for many jobs, and its client for unit tests."""
import unittest

from _node_workers import NodeTest


class NodeSteering(NodeTest):
    def test_steering(self):
        self.serve()
        self.run_each("steering")

    def test_the_fake_client(self):
        self.url = "http://unused.invalid"
        self.run_each("fake")


if __name__ == "__main__":
    unittest.main()
