"""The console's warnings and a user's buttons, in a real browser. The steps are in warnings.test.js."""
import unittest

from _console import ConsoleTest
from _node import HERE, run_node


class Warnings(ConsoleTest):
    def test_warnings_and_buttons(self):
        self.use_secured_broker()
        self.assertEqual(run_node(HERE / "warnings.test.js", self.brokers, KONTIKI_CLIENT_CONFIG=self.at[-1]), 0)


if __name__ == "__main__":
    unittest.main()
