"""The lists of a restored queue pass the gaps of its offsets at once."""
import unittest

from _commands import CommandTest
from _http import Http


class RestoredLists(CommandTest):
    def test_finished_and_dead_jobs(self):
        broker, = self.use(self.one_broker())
        self.do("queue create jobs --keep 1d --tries 1")
        self.do("produce jobs", stdin="good-1\nbad-1\ngood-2\n")
        self.do("queue work jobs --exit-at-end --exec", "grep -q good")
        self.do(f"backup {self.home}/backup --records")
        broker.kill()
        broker.data.rename(self.home / "old-data")

        broker, = self.use(self.one_broker())
        self.do(f"restore {self.home}/backup")
        self.do("produce jobs", stdin="good-3\nbad-2\n")
        self.do("queue work jobs --exit-at-end --exec", "grep -q good")
        for state, values in (("finished", ["good-1", "good-2", "good-3"]), ("dead", ["bad-1", "bad-2"])):
            with self.subTest(state=state):
                page = Http(broker).get(f"/api/queues/jobs/jobs?state={state}")
                self.assertEqual(sorted(job["value"] for job in page["jobs"]), values)
                self.assertIsNone(page["cursor"])


if __name__ == "__main__":
    unittest.main()
