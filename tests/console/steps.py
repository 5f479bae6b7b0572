"""Steps, signals and pipelines in a real browser. The tasks are in steps.test.js."""
import unittest

from _console import ConsoleTest
from _node import HERE, run_node


class Steps(ConsoleTest):
    def test_steps_signals_and_pipelines(self) -> None:
        self.use(self.one_broker())
        self.assertEqual(run_node(HERE / "steps.test.js", self.brokers), 0)


if __name__ == "__main__":
    unittest.main()
