"""An incident in a real browser: fifty failing jobs behind 3,000 delayed ones. The steps are in incident.test.js."""
import unittest

from _console import ConsoleTest
from _node import HERE, run_node


class Incident(ConsoleTest):
    def test_incident(self):
        self.use(self.one_broker())
        self.assertEqual(run_node(HERE / "incident.test.js", self.brokers), 0)


if __name__ == "__main__":
    unittest.main()
