"""A topic is deleted and created again. No position, receipt or letter of the old topic counts in the new one, so a
reader gets all new messages. An open reader may end with the reason first."""
import unittest

from _table import Column  # first: it finds the helpers of tests/process
from _clients import Refused
from _rows import rows_with
from _way import values_of


class TopicMadeAnew(Column):
    told = rows_with("needs_original") | rows_with("keeps_position")

    def make_anew(self, way, label, count):
        """The new topic gets more messages than the old one had, so old offsets exist in it."""
        self.admin.do(f"topic delete --force {way.topic}")
        way.create_topic(way.topic)
        way.write(way.records(label, count))

    def cell(self, way):
        way.create()
        way.pass_on("first")
        way.stop()
        old = way.records("old")
        way.begin(old)
        way.stop()
        way.withdraw(values_of(old))
        if way.keeps_copies:
            way.excuse(values_of(old))  # a copy may have arrived before the deletion
        self.make_anew(way, "second", 40)
        if way.needs_original:
            self.assertRegex(way.refusal(), "the original was in an earlier topic")
            way.drop_letters()
        if way.keeps_position:
            self.assertRegex(way.refusal(), "created again")
        way.finish()

        if way.fetches_by_name:
            way.stop()
        self.make_anew(way, "third", 200)
        try:
            way.finish()
        except Refused as refused:
            self.assertFalse(way.waits_for_assignment, refused)
            self.assertRegex(str(refused), "does not exist|created again|was deleted")
        way.verify()

    def test_with_a_stopped_reader_and_with_an_open_one(self):
        self.start()
        self.cross(self.cell)


if __name__ == "__main__":
    unittest.main()
