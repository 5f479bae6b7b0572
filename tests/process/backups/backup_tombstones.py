"""A backup that is slower than delete.retention.ms says that it may have values of deleted keys."""
import itertools
import json
import signal
import unittest

from _cluster import HANG_SECONDS, pause_process, wait_until
from _commands import NOT_DELIVERED
from _gate import FETCH, GateTest


class Tombstones(GateTest):
    def write(self, keys):
        self.do("produce users -K :", stdin="".join(f"{key}:{'v' * 20_000}\n" for key in keys))

    def await_removal(self, last_offset):
        wait_until(f"the records up to offset {last_offset} are gone",
                   lambda: json.loads(self.do("consume users -n 1 --json"))["offset"] > last_offset, HANG_SECONDS, 0.3)

    def back_up_beside_a_deletion(self, life):
        """The backup has read the key's value, and is held until compaction has removed its unread records too.
        An earlier pass may remove only that value. The backup would then have the whole topic as of its start."""
        def delete(key, _):
            if key != FETCH or next(fetches) != 1:
                return
            pause_process(self.process)
            self.send("users", {"key": "gone", "value": None})
            for _ in range(3):
                self.write(range(120))
            self.await_removal(120)
            self.process.send_signal(signal.SIGCONT)
        fetches = itertools.count()
        self.create(life)
        self.write(["gone", *range(120)])
        code, out, _ = self.gated(f"backup {self.home}/saved --records --json", delete)
        return code, [(one["kind"], one["topic"]) for one in json.loads(out)["lacks"]]

    def create(self, life):
        self.start_gated()
        self.do("topic create users -p 1 -c cleanup.policy=compact -c segment.bytes=1MiB -c",
                f"delete.retention.ms={life}")

    def test_a_tombstone_that_may_be_gone_makes_it_incomplete(self):
        self.assertEqual(self.back_up_beside_a_deletion("0"), (NOT_DELIVERED, [("tombstones", "users")]))

    def test_a_tombstone_that_stays_is_saved(self):
        self.assertEqual(self.back_up_beside_a_deletion("1d"), (0, []))
        saved = [json.loads(line) for line in (self.home / "saved/records/users.jsonl").read_text().splitlines()]
        self.assertEqual([one["value"] is None for one in saved if one["key"] == "gone"], [False, True])

    def test_records_that_were_removed_before_the_backup_do_not_count(self):
        self.create("0")
        self.write(["gone"])
        self.send("users", {"key": "gone", "value": None})
        self.write(range(240))
        self.await_removal(0)
        self.assertEqual(self.ask(f"backup {self.home}/saved --records")["lacks"], [])


if __name__ == "__main__":
    unittest.main()
