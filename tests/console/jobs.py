"""The jobs of a queue in a real browser. The steps are in jobs.test.js."""
import unittest

from _console import ConsoleTest
from _node import HERE, run_node


class Jobs(ConsoleTest):
    def test_tasks_with_jobs(self):
        self.use_secured_broker()
        self.assertEqual(run_node(HERE / "jobs.test.js", self.brokers, KONTIKI_CLIENT_CONFIG=self.at[-1]), 0)


if __name__ == "__main__":
    unittest.main()
