"""A failing subscription in a real browser. The steps are in subscriptions.test.js."""
import unittest

from _console import ConsoleTest
from _node import HERE, run_node


class Subscriptions(ConsoleTest):
    def test_a_failing_subscription(self):
        self.use(self.one_broker())
        self.assertEqual(run_node(HERE / "subscriptions.test.js", self.brokers), 0)


if __name__ == "__main__":
    unittest.main()
