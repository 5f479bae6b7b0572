"""Pages, held segments and backups of released versions keep their waiting jobs: see write_parked.py."""
import sys
import tarfile
import unittest
from pathlib import Path

from _cluster import wait_until
from _commands import CommandTest

RELEASED = Path(__file__).resolve().parents[2] / "released"
sys.path.insert(0, str(RELEASED))

from write_parked import BEHIND_KEY, DELAYED, work_off  # noqa: E402  (its folder has to be known first)


class ReleasedParked(CommandTest):
    def start(self, name, data):
        with tarfile.open(RELEASED / "parked" / f"{name}.tar.xz") as packed:
            packed.extractall(self.folder)
        self.broker, = self.use(*self.make_brokers(1))
        self.broker.data = self.home / data
        self.broker.start()
        self.broker.wait_ready()

    def counts(self):
        return {queue["name"]: (queue["ready"], queue["waiting"]) for queue in self.ask("queue list")}

    def expect_jobs(self):
        expected = {"later": (0, DELAYED), "hot": (1, BEHIND_KEY - 1), "sparse": (0, 6)}
        wait_until("all jobs are counted", lambda: self.counts() == expected)
        waiting = self.ask("topic delayed sparse")["messages"]
        self.assertEqual([job["id"] for job in waiting], [f"kept-{part}" for part in range(6)])
        self.assertEqual(work_off(self.broker, "hot", 20), [str(n) for n in range(20)])

    def test_the_folder_of_3ac2c59(self):
        self.start("3ac2c59", "data")
        self.expect_jobs()

    def test_the_backup_of_3ac2c59(self):
        self.start("3ac2c59", "empty")
        self.do(f"restore {self.home}/backup")
        self.expect_jobs()


if __name__ == "__main__":
    unittest.main()
