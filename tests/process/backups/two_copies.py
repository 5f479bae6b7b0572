"""A cluster that runs from a snapshot shares no backups with a rehearsal from the same snapshot."""
import shutil
import unittest

from _cluster import HANG_SECONDS, wait_until
from _stepped_clock import MINUTE, SteppedClock
from backup_schedule import ScheduleTest


class TwoCopies(ScheduleTest):
    def made(self):
        return {one["backup"] for one in self.backups(self.place) if one["state"] == "whole"}

    def run_copy(self, broker):
        """Starts and confirms a copy of the snapshot, and lets it rotate. Returns the backups that it leaves."""
        before = self.made()
        options = ["--backup-to", str(self.place), "--backup-keep", "1", "--backup-every", "1s"]
        shutil.rmtree(broker.data)
        shutil.copytree(self.home / "snapshot", broker.data)
        broker.options = [*options, "--accept-old-copy", "true"]
        broker.start()
        flagged = wait_until("the copy makes a backup", lambda: self.made() - before, HANG_SECONDS, 0.1)
        self.restart(broker, *options)
        wait_until("the confirmed copy deletes its own", lambda: not self.made() & flagged, HANG_SECONDS, 0.1)
        self.assertEqual(broker.stop(), 0)
        return self.made() - before

    def test_the_second_copy_deletes_no_backup_of_the_first(self):
        self.place = self.home / "backups"
        broker = self.start()
        self.assertEqual(broker.stop(), 0)
        shutil.copytree(broker.data, self.home / "snapshot")
        clock = SteppedClock(self.folder)
        clock.govern(broker)
        of_first = self.run_copy(broker)
        self.assertTrue(of_first)
        clock.step(MINUTE)
        of_second = self.run_copy(broker)
        self.assertEqual(self.made(), of_first | of_second)


if __name__ == "__main__":
    unittest.main()
