"""One broker of three starts without a flag of the others, and leads. It deletes nothing that the others keep. If it
lacks the bucket or the place for backups, an alert says so, and all goes on once it has the flags again."""
import unittest

from _table import BUCKET, Column  # first: it finds the helpers of tests/process
from _rows import ROWS
from _stepped_clock import DAY

# Each log of a broker has had its turn after so many steps.
ROUND_STEPS = 8


class ForgottenFlag(Column):
    flags = {}

    def the_flags_are_forgotten(self):
        for flag in self.flags:
            del self.nodes[2].defaults[flag]
        self.restart_nodes(self.nodes[2])
        self.elect_last_broker(self.ways)


class Retention(ForgottenFlag):
    flags = {"--default-retention": "365d"}

    def minutes_pass(self):
        self.pass_time(ROUND_STEPS)
        self.elect_last_broker(self.ways)

    def cell(self, way):
        way.create(partitions=1)
        self.prefer_last_broker(way)
        way.feed(self.admin.producer(), self.admin.dated(way.records("old"), 30 * DAY))
        if way.is_tiered:
            way.await_upload()
        yield self.the_flags_are_forgotten
        yield self.minutes_pass
        self.assertEqual(len(way.due - set(way.stored())), 0, "messages are deleted early")
        way.verify()

    def test_retention(self):
        self.start_with_clock(3, self.flags)
        self.cross(self.cell)


class Places(ForgottenFlag):
    flags = {**BUCKET, "--backup-to": "s3://safe/backups"}
    told = {"tiered", "backup"}
    cannot_occur = dict.fromkeys(ROWS.keys() - told, "it uses neither of the flags")

    def the_flags_are_back(self):
        self.nodes[2].defaults.update(self.flags)
        self.restart_nodes(self.nodes[2])

    def cell(self, way):
        way.create(partitions=1)
        self.prefer_last_broker(way)
        way.begin(way.records("before"))
        yield self.the_flags_are_forgotten
        way.write(way.records("during"))
        kinds = {"different_settings", "wrong_bucket" if way.is_tiered else "backup_fails"}
        way.await_notice("an alert names the broker that differs", lambda: kinds & self.findings())
        yield self.the_flags_are_back
        way.verify()

    def test_places(self):
        self.start(3, ("--shards", "1"), prepare=lambda broker: broker.defaults.update(self.flags))
        self.cross(self.cell)


if __name__ == "__main__":
    unittest.main()
