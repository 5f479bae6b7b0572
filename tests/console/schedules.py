"""The console's page for schedules, in a real browser. The steps are in schedules.test.js."""
import unittest

from _console import ConsoleTest
from _node import HERE, run_node


class Schedules(ConsoleTest):
    def test_the_page_of_schedules(self):
        self.use_secured_broker()
        self.assertEqual(run_node(HERE / "schedules.test.js", self.brokers, KONTIKI_CLIENT_CONFIG=self.at[-1]), 0)


if __name__ == "__main__":
    unittest.main()
