"""Ordered, delayed, unique and SQS queues of released versions go on where they were: see write_jobs.py."""
import json
import tarfile
import unittest

from _commands import CommandTest
from _going_on import RELEASED, Jobs
from write_jobs import contents


class ReleasedJobs(Jobs, CommandTest):
    def open(self, name):
        with tarfile.open(RELEASED / "jobs" / f"{name}.tar.xz") as packed:
            packed.extractall(self.folder)
        self.broker, = self.use(*self.make_brokers(1))
        self.broker.data = self.home / "data"
        self.broker.start()
        self.broker.wait_ready()
        self.assertEqual(contents(self, self.broker), json.loads((self.home / "contents.json").read_text()))

    def goes_on(self, name):
        self.open(name)
        self.jobs_go_on()

    def test_ca227f1_stopped(self):
        self.goes_on("ca227f1-stopped")

    def test_ca227f1_killed(self):
        self.goes_on("ca227f1-killed")

    def test_3ac2c59_stopped(self):
        self.goes_on("3ac2c59-stopped")

    def test_3ac2c59_killed(self):
        self.goes_on("3ac2c59-killed")


if __name__ == "__main__":
    unittest.main()
