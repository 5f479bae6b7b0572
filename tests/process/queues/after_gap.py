"""The tests of this folder once more, with gaps in the offsets of their queues.

A few cheap scripts run by default. GAPS=all runs all of them, and GAPS=priorities,schedules runs those two."""
import importlib
import os
import unittest
from pathlib import Path

from _cluster import ProcessTest
from _gaps import AfterGap

USUAL = "shown_filters,suspects,redriven_schedule,job_delays"
FOLDER = Path(__file__).parent


def load_tests(loader, _tests, _pattern):
    chosen = os.environ.get("GAPS", USUAL).split(",")
    if chosen == ["all"]:
        chosen = sorted({script.stem for script in FOLDER.glob("*.py")} - {"after_gap", "around_gaps"})
    left_out = (FOLDER / "after_gap.txt").read_text().splitlines()
    suite = unittest.TestSuite()
    for script in chosen:
        for name, base in vars(importlib.import_module(script)).items():
            if isinstance(base, type) and issubclass(base, ProcessTest) and base.__module__ == script:
                with_gap = type(name, (AfterGap, base), {"__module__": script})
                suite.addTests(case for case in loader.loadTestsFromTestCase(with_gap) if case.id() not in left_out)
    return suite


if __name__ == "__main__":
    unittest.main()
