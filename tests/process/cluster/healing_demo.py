#!/usr/bin/env python3
"""`make demo ARGS=healing`: every broker is destroyed and replaced under load, and nobody runs a command."""
import re
import subprocess
import unittest
from pathlib import Path

from _cluster import BROKER, KONTIKI, die_with_parent


class HealingDemo(unittest.TestCase):
    def test_five_new_brokers_have_all_messages_once(self):
        done = subprocess.run([str(Path(KONTIKI).parent / "kontiki_demo"), BROKER, "healing"], capture_output=True,
                              text=True, preexec_fn=die_with_parent, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("consists of brokers 6 to 10", done.stdout)
        counts = dict(re.findall(r"^(messages \w+|lost|duplicated) +(\d+)$", done.stdout, re.MULTILINE))
        self.assertGreater(int(counts["messages acknowledged"]), 0)
        self.assertEqual(counts["messages received"], counts["messages acknowledged"])
        self.assertEqual((counts["lost"], counts["duplicated"]), ("0", "0"))


if __name__ == "__main__":
    unittest.main()
