"""Progress and results in a real browser. The steps are in results.test.js."""
import unittest

from _console import ConsoleTest
from _node import HERE, run_node


class Results(ConsoleTest):
    def test_progress_and_results(self):
        self.use(self.one_broker())
        self.assertEqual(run_node(HERE / "results.test.js", self.brokers), 0)


if __name__ == "__main__":
    unittest.main()
