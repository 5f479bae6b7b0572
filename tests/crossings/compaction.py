"""Compaction leaves gaps: inside batches, in place of whole batches, and at a reader's position. Each way gets the
newest message of each key once, and no message that is gone."""
import unittest

from _table import Column  # first: it finds the helpers of tests/process
from _cluster import HANG_SECONDS, wait_until
from _rows import rows_with
from _way import values_of


class Compaction(Column):
    cannot_occur = {**dict.fromkeys(rows_with("is_named_queue"), "a queue refuses compaction"),
                    **dict.fromkeys(("subscription", "ordered-subscription"), "a compacted topic refuses it"),
                    "tiered": "a tiered topic refuses compaction"}

    def cell(self, way):
        way.create(settings="cleanup.policy=compact segment.ms=100 min.cleanable.dirty.ratio=0")
        way.pass_on("before")
        way.stop()
        producer, replaced = self.admin.producer(), set()
        for version, count in enumerate((8, 12, 8)):
            records = [{**one, "key": f"key-{i}"} for i, one in enumerate(way.records(f"version{version}", count))]
            way.feed(producer, records)
            if version < 2:
                replaced.update(values_of(records[:8]))
        way.due -= replaced

        def is_compacted():
            left = set(way.stored())
            return way.due <= left and not replaced & left
        wait_until("the topic is compacted", is_compacted, 2 * HANG_SECONDS, 0.5)
        way.verify()

    def test_gaps(self):
        self.start()
        self.cross(self.cell)


if __name__ == "__main__":
    unittest.main()
