"""On a terminal, JSON has escapes for all control characters, and the same value as in a pipe."""
import json
import os
import pty
import subprocess
import unittest

from _cluster import HANG_SECONDS, KONTIKI
from _commands import CommandTest

TEXT = "<\x1b[31m\x7f\x9b2J Â€>"


class JsonOnTerminal(CommandTest):
    def line_on_terminal(self, line):
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, theirs)
        with open(ours, encoding="utf-8") as shown:
            subprocess.run([KONTIKI, *line.split(), *self.at], stdout=theirs, timeout=HANG_SECONDS, check=True)
            return shown.readline().rstrip("\n")

    def test_messages_and_lists(self):
        self.use(self.one_broker())
        self.send("t", {"value": TEXT})
        self.do("consume t -e --at-most-once --share", TEXT)
        for line, field in ("consume t -e --json", "value"), ("group list --json", "group"):
            with self.subTest(line):
                shown = self.line_on_terminal(line)
                self.assertNotRegex(shown, r"[\x00-\x1f\x7f-\x9f]")
                self.assertEqual(json.loads(shown.strip("[]"))[field], TEXT)


if __name__ == "__main__":
    unittest.main()
