"""Limited queues, notes of jobs, schedules and mirrors of released versions go on: see write_limits.py."""
import sys
import tarfile
import unittest
from pathlib import Path

from _cluster import HANG_SECONDS, wait_until
from _commands import CommandTest

RELEASED = Path(__file__).resolve().parents[2] / "released"
sys.path.insert(0, str(RELEASED))

from write_jobs import settle, take  # noqa: E402  (its folder has to be known first)
from write_queues import YEAR_2100_MS  # noqa: E402

QUEUES = ("saved", "replayed")  # only the first has a snapshot
LIMITS = {"queue.fair": "true", "queue.rate": "1000/s", "queue.concurrency": "9", "queue.key.rate": "600/h",
          "queue.key.concurrency": "1"}


class ReleasedLimits(CommandTest):
    release = "4b3ed31"

    def start(self, data):
        with tarfile.open(RELEASED / "limits" / f"{self.release}.tar.xz") as packed:
            packed.extractall(self.folder)
        self.broker, = self.use(*self.make_brokers(1))
        self.broker.data = self.home / data
        self.broker.start()
        self.broker.wait_ready()

    def take_all(self, queue, expected):
        """Exactly these jobs are ready, with these counts of deliveries."""
        jobs = []
        wait_until(f"{queue} has handed out {expected}", lambda: jobs.extend(
            take(self.broker, queue, "max=9&wait=1s&lock=1h")) or len(jobs) >= len(expected), HANG_SECONDS)
        jobs += take(self.broker, queue, "max=9&wait=200ms")
        self.assertEqual({job["value"]: job["delivery_count"] for job in jobs}, expected)
        for job in jobs:
            settle(self.broker, "accept", job)

    def queues_go_on(self):
        for queue in QUEUES:
            self.assertLessEqual(LIMITS.items(), self.settings(queue).items())
            self.take_all(queue, {"failed": 2, "b1": 1})
            self.take_all(queue, {"b2": 1})
            self.assertEqual(self.ask(f"queue job show {queue} delayed")["due_ms"], YEAR_2100_MS)
            self.do(f"queue job run {queue} delayed")
            self.take_all(queue, {"delayed": 1})

    def schedules_go_on(self):
        fields = ("name", "cron", "zone", "every_ms", "value", "paused")
        self.assertEqual([[one[field] for field in fields] for one in self.ask("schedule list")],
                         [["nightly", "30 2 * * *", "Europe/Berlin", None, "go", False],
                          ["poll", None, "UTC", 1000, "poll", True]])
        before = self.values("ticks").count("poll")
        self.do("schedule resume poll")
        wait_until("the schedule makes a job", lambda: self.values("ticks").count("poll") > before, HANG_SECONDS)

    def test_the_folder(self):
        self.start("data")
        self.do("produce ticks", stdin="now\n")  # its timestamp confirms a clock that is far ahead of the folder
        for queue in QUEUES:
            self.assertEqual(self.ask(f"queue job show {queue} failed")["last_error"], "busy")
            for outcome in ("accepted", "cancelled"):
                self.assertEqual(self.ask(f"queue job show {queue} {outcome}")["outcome"], outcome)
        self.queues_go_on()
        self.schedules_go_on()
        self.assertIn("mirror", self.attempt("produce copied", stdin="refused\n")[2])
        self.do("mirror promote old --force")
        self.do("produce copied", stdin="three\n")
        self.assertEqual(self.values("copied --from 1"), ["one", "two", "three"])

    def test_the_backup(self):
        self.start("empty")
        self.do(f"restore {self.home}/backup")
        self.queues_go_on()
        self.schedules_go_on()
        self.assertEqual(self.values("copied"), ["one", "two"])


class LaterReleasedLimits(ReleasedLimits):
    release = "c83893a"


class ReleasedLimitsOfLevel9(ReleasedLimits):
    release = "ad3dc72"


class ReleasedLimitsOfLevel10(ReleasedLimits):
    release = "3eab2f77"


class ReleasedLimitsOfLevel11(ReleasedLimits):
    release = "898ab7b0"


class ReleasedLimitsOfLevel12(ReleasedLimits):
    release = "44df9351"


if __name__ == "__main__":
    unittest.main()
