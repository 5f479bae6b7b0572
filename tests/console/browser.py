"""The console in a real browser, against three brokers. The steps are in the *.test.js beside this file."""
import unittest

from _console import ConsoleTest
from _node import HERE, run_node


class Console(ConsoleTest):
    def test_tasks_in_an_open_cluster(self):
        self.assertEqual(run_node(HERE / "tasks.test.js", self.open_cluster()), 0)

    def test_login_rules_and_a_read_only_broker(self):
        brokers = self.secured_cluster()
        self.assertEqual(run_node(HERE / "login.test.js", brokers, KONTIKI_CLIENT_CONFIG=self.at[-1]), 0)


if __name__ == "__main__":
    unittest.main()
