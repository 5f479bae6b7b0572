"""A queue is purged or a topic is trimmed, and its backlog is not served. The manual's command brings it back. A purge
just after failures leaves their letters whole, and undoing it opens no letter whose job has succeeded since."""
import unittest
from pathlib import Path

from _table import Column  # first: it finds the helpers of tests/process
from _cluster import HANG_SECONDS, wait_until
from _rows import WITHOUT_TRIES, rows_with
from _way import POLL_SECONDS, values_of

MANUAL = Path(__file__).resolve().parents[2] / "docs/run/backup.md"


class Purge(Column):
    def backup_of(self, way):
        return f"{self.folder}/backup-{way.name}"

    def back_up(self, way):
        self.admin.do(f"backup {self.backup_of(way)} --records --topic {way.topic}")

    def purge(self, way):
        self.admin.do(f"queue purge {way.topic}" if way.is_named_queue
                      else f"topic trim --force {way.topic} --before now")

    def paste(self, way, heading):
        """Runs the first command below the heading that changes something."""
        lines = MANUAL.read_text().split(f"## {heading}\n")[1].splitlines()
        line = next(one for one in lines if one.startswith("    kontiki ") and "--dry-run" not in one)
        own = {"monday": self.backup_of(way), "jobs": way.topic, "jobs-monday": f"{way.name}-monday"}
        self.admin.do(" ".join(own.get(word, word) for word in line.split()[1:]))


class OfABacklog(Purge):
    def cell(self, way):
        way.create()
        way.pass_on("before")
        way.stop()
        backlog = way.records("backlog")
        (way.begin if way.is_named_queue else way.write)(backlog)
        way.stop()
        if way.inlet != way.topic:
            wait_until("the messages are due", lambda: way.due <= set(way.stored()), HANG_SECONDS, POLL_SECONDS)
        self.back_up(way)
        self.purge(way)
        purged = set(values_of(backlog)) - way.got.keys()
        way.withdraw(purged)
        way.pass_on("after")
        if way.is_named_queue:
            way.due.update(purged)
            way.allow_reordering()
            self.paste(way, "Undo a purge")
        else:
            self.paste(way, "Get old data back beside the new")
            self.assertLessEqual(purged, set(way.stored(f"{way.name}-monday")))
        way.verify()

    def test_a_backlog(self):
        self.start()
        self.cross(self.cell)


class AfterFailures(Purge):
    cannot_occur = WITHOUT_TRIES
    told = rows_with("needs_original")

    def cell(self, way):
        way.create()
        way.fail(way.records("redriven"))
        self.back_up(way)
        way.redrive()
        way.finish()
        failed = way.records("failed")
        letters = way.fail(failed)
        self.purge(way)
        if way.is_named_queue:
            self.paste(way, "Undo a purge")
        self.assertEqual(way.open_letters(), letters, "other letters than the last failures' are open")
        way.redrive()
        if way.needs_original:
            way.withdraw(values_of(failed))
            way.refusal()
            way.drop_letters()
        way.verify()

    def test_after_failures(self):
        self.start()
        self.cross(self.cell)


if __name__ == "__main__":
    unittest.main()
