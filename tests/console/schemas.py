"""The console's pages of schemas, and its decoded messages, in a real browser. The steps are in schemas.test.js."""
import unittest

from _console import ConsoleTest
from _node import HERE, run_node


class Schemas(ConsoleTest):
    def test_subjects_and_decoded_messages(self):
        self.use(self.one_broker())
        self.assertEqual(run_node(HERE / "schemas.test.js", self.brokers), 0)


if __name__ == "__main__":
    unittest.main()
