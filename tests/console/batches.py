"""Batches and their followers in a real browser. The steps are in batches.test.js."""
import unittest

from _console import ConsoleTest, wait_until
from _http import Http
from _node import HERE, run_node


class Batches(ConsoleTest):
    def test_batches_and_followers(self):
        self.open_cluster()
        wait_until("all features are on", lambda: all(Http(one).metric("kontiki_feature_level") >= 11
                                                      for one in self.brokers))
        self.assertEqual(run_node(HERE / "batches.test.js", self.brokers), 0)


if __name__ == "__main__":
    unittest.main()
