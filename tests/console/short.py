"""The short form of browser.py, which CI runs, and the checks of the console that need no browser."""
import unittest

from _console import ROOT, ConsoleTest
from _node import HERE, run_node

CONSOLE = ROOT / "src" / "console"
BYTES_MAX = 349_000


class Short(ConsoleTest):
    def test_all_files_that_a_browser_loads_are_small(self):
        loaded = [file for file in CONSOLE.iterdir() if file.name != "openapi.json"]
        self.assertLess(sum(file.stat().st_size for file in loaded), BYTES_MAX)

    def test_payloads_are_named_and_laid_out(self):
        self.assertEqual(run_node(HERE / "payload.test.js", []), 0)

    def test_charts_count_adds(self):
        self.assertEqual(run_node(HERE / "growth.test.js", []), 0)

    def test_tasks_with_topics_and_queues(self):
        self.assertEqual(run_node(HERE / "short.test.js", self.open_cluster()), 0)


if __name__ == "__main__":
    unittest.main()
