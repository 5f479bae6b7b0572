"""Priorities in the console, in a real browser. The steps are in priorities.test.js."""
import unittest

from _console import ConsoleTest
from _node import HERE, run_node


class Priorities(ConsoleTest):
    def test_the_rule_and_the_level(self):
        self.use(self.one_broker())
        self.assertEqual(run_node(HERE / "priorities.test.js", self.brokers), 0)


if __name__ == "__main__":
    unittest.main()
