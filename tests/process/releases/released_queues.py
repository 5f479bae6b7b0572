"""Queues in data folders of released versions go on where they were: see tests/released/write_queues.py."""
import json
import sys
import tarfile
import unittest
from pathlib import Path

from _cluster import wait_until
from _commands import CommandTest

RELEASED = Path(__file__).resolve().parents[2] / "released"
sys.path.insert(0, str(RELEASED))

from write_queues import YEAR_2100_MS, answer, contents, post, records  # noqa: E402  (its folder has to be known first)


class ReleasedQueues(CommandTest):
    def open(self, name):
        with tarfile.open(RELEASED / "queues" / f"{name}.tar.xz") as packed:
            packed.extractall(self.folder)
        broker, = self.use(*self.make_brokers(1, options=("--offsets.retention.minutes", "52560000")))
        broker.data = self.home / "data"
        broker.start()
        broker.wait_ready()
        self.assertEqual(contents(self, broker), json.loads((self.home / "contents.json").read_text()))
        return broker

    def work_on(self, broker, group):
        """Accepts the open jobs, but releases `released` until the group's limit makes it a dead letter."""
        deliveries = []

        def is_finished():
            taken = post(broker, f"{group}/take?max=9&wait=1s")
            self.assertTrue(not taken["messages"] or taken["lock_ms"] == 5000, taken)
            for job in taken["messages"]:
                deliveries.append((job["value"], job["delivery_count"]))
                answer(broker, group, "release" if job["value"] == "released" else "accept", job)
            return not taken["messages"] and self.offsets(group) == [6]
        wait_until(f"{group} has finished its jobs", is_finished)
        self.assertCountEqual(deliveries, [("locked", 2), ("new", 1), *(("released", count) for count in range(2, 8))])

    def goes_on(self, name):
        broker = self.open(name)
        self.assertEqual(self.settings("jobs")["retention.unfinished"], "true")
        waiting, = self.ask("topic delayed later")["messages"]
        self.assertEqual((waiting["id"], waiting["due_ms"]), ("waits", YEAR_2100_MS))

        for group, letters in (("copying", ["rejected", "released"]), ("pointing", [None, None])):
            self.work_on(broker, group)
            wait_until("the second letter is written", lambda: len(records(self, broker, f"dlq.{group}")) > 1)
            self.assertEqual([one["value"] for one in records(self, broker, f"dlq.{group}")], letters)
        for group in ("copying", "pointing"):
            self.do(f"dlq redrive dlq.{group}")
        self.assertEqual(self.values("jobs")[6:], ["rejected", "released"] * 2)

        self.do("produce later", stdin="now\n")
        wait_until("a new record is copied", lambda: "now" in self.values("due"))
        self.assertEqual(self.values("due"), ["copied", "now"])
        self.do("topic delayed later --cancel waits")

    def test_1b495fe_stopped(self):
        self.goes_on("1b495fe-stopped")

    def test_1b495fe_killed(self):
        self.goes_on("1b495fe-killed")


if __name__ == "__main__":
    unittest.main()
