"""One table of steps, waits and children, against three brokers and against the fake clients.

With brokers, each language plays one half here. library_step_ways.py plays the rest, in each way to run handlers.
ONLY=text runs the situations whose name and way contain the text, such as ONLY=signal or ONLY=asyncio.
"""
import unittest

from _cluster import ProcessTest
from _http import Http
from _libraries import compile_typescript, pipelines, steps
from _libraries.scene import STEP_PROGRAMS
from _libraries.stage import play

FAKES = [way for way in STEP_PROGRAMS if "fake" in way]


class TableTest(ProcessTest):
    http = urls = None

    def setUp(self):
        super().setUp()
        compile_typescript()

    def play_with_brokers(self, table, ways):
        brokers = self.cluster(1, 2, 3)
        self.http, self.urls = Http(brokers[0]), [f"http://{broker.http}" for broker in brokers]
        play(self, table.EVERYWHERE + table.WITH_BROKERS, ways)


class LibrarySteps(TableTest):
    def test_steps(self):
        self.play_with_brokers(steps, ["steps-typescript"])

    def test_pipelines(self):
        self.play_with_brokers(pipelines, ["steps-threads"])

    def test_the_fake_clients(self):
        play(self, steps.EVERYWHERE + pipelines.EVERYWHERE, FAKES)


if __name__ == "__main__":
    unittest.main()
