"""The table of library_steps.py, in the ways to run handlers that it leaves out."""
import unittest

from _libraries import pipelines, steps
from library_steps import TableTest


class StepWays(TableTest):
    def test_steps(self):
        self.play_with_brokers(steps, ["steps-threads", "steps-asyncio", "steps-processes", "steps-go"])

    def test_pipelines(self):
        self.play_with_brokers(pipelines, ["steps-typescript", "steps-asyncio", "steps-processes", "steps-go"])


if __name__ == "__main__":
    unittest.main()
