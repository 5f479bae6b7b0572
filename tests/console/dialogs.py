"""Each change of the console takes what its dialog has shown. The steps are in dialogs.test.js."""
import unittest

from _console import ConsoleTest
from _node import HERE, run_node


class Dialogs(ConsoleTest):
    def test_changes_keep_to_their_dialogs(self) -> None:
        brokers = self.secured_cluster()
        self.assertEqual(run_node(HERE / "dialogs.test.js", brokers, KONTIKI_CLIENT_CONFIG=self.at[-1]), 0)


if __name__ == "__main__":
    unittest.main()
