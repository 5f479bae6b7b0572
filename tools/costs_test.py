"""The costs of a command include its descendants, and its exit code comes through."""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SCRIPT = Path(__file__).resolve().with_name("costs.py")
BURN = "import time\nwhile time.process_time() < 0.3: pass"


class Costs(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def costs(self, action, *words):
        return subprocess.run([sys.executable, SCRIPT, action, self.folder, *words], capture_output=True, text=True)

    def test_an_orphan_counts(self):
        # The shell waits until the orphan, whose id it has read, is gone.
        script = 'id=$("$0" -c "$1" >/dev/null & echo $!); while kill -0 "$id"; do sleep 0.1; done'
        self.assertEqual(self.costs("run", "a", "sh", "-c", script, sys.executable, BURN).returncode, 0)
        self.assertGreaterEqual(float((self.folder / "a").read_text().split()[0]), 0.3)

    def test_exit_codes_and_signals_come_through(self):
        self.assertEqual(self.costs("run", "a", "sh", "-c", "exit 77").returncode, 77)
        killed = self.costs("run", "a", "sh", "-c", "kill -9 $$")
        self.assertEqual((killed.returncode, killed.stderr), (137, "a ended by a signal: Killed\n"))

    def test_both_orders_are_shown(self):
        for name, seconds in {"busy": "9 10", "sleepy": "1 50", "quick": "2 2"}.items():
            (self.folder / name).write_text(seconds)
        lines = [line.split() for line in self.costs("show", "1").stdout.splitlines()]
        self.assertEqual([lines[1][2], lines[3][2], lines[4][:2]], ["busy", "sleepy", ["12.0", "62.0"]])
