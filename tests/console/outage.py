"""An outage in a real browser, with errors that all differ. The steps are in outage.test.js."""
import unittest

from _console import ConsoleTest
from _node import HERE, run_node


class Outage(ConsoleTest):
    def test_outage(self):
        self.use(self.one_broker())
        self.assertEqual(run_node(HERE / "outage.test.js", self.brokers), 0)


if __name__ == "__main__":
    unittest.main()
