"""Queues in data folders of released versions go on where they were: see tests/released/write_queues.py."""
import json
import tarfile
import unittest

from _commands import CommandTest
from _going_on import RELEASED, Groups
from write_queues import contents


class ReleasedQueues(Groups, CommandTest):
    def open(self, name):
        with tarfile.open(RELEASED / "queues" / f"{name}.tar.xz") as packed:
            packed.extractall(self.folder)
        broker, = self.use(*self.make_brokers(1, options=("--offsets.retention.minutes", "52560000")))
        broker.data = self.home / "data"
        broker.start()
        broker.wait_ready()
        self.assertEqual(contents(self, broker), json.loads((self.home / "contents.json").read_text()))
        return broker

    def goes_on(self, name):
        self.groups_go_on(self.open(name))

    def test_1b495fe_stopped(self):
        self.goes_on("1b495fe-stopped")

    def test_1b495fe_killed(self):
        self.goes_on("1b495fe-killed")


if __name__ == "__main__":
    unittest.main()
