"""A writer can use added partitions at once. An open reader gets all their messages, even if its share group starts
new topics at their end. The keys of an ordered subscription move then, so it must have no unfinished events."""
import unittest

from _table import Column


class AddedPartitions(Column):
    cannot_occur = dict.fromkeys(("fifo", "ordered-queue", "priority-queue", "batch-queue", "flow"),
                                 "the queue refuses further partitions")

    def cell(self, way):
        way.create(partitions=1)
        way.pass_on("before")
        if way.is_queue:
            way.set_group("share.auto.offset.reset=latest")
        way.begin(way.records("during"))
        if way.guards_keys:
            self.assertIn("unfinished events", self.admin.attempt(f"topic alter {way.topic} --partitions 3")[2])
            way.finish()
        way.partitions = 3
        # A topic that delays messages must grow before their target.
        for topic in sorted(way.topics, key=lambda name: name != way.inlet):
            code, _, warning = self.admin.attempt(f"topic alter {topic} --partitions 3")
            self.assertEqual(code, 0, warning)
        way.write(way.records("after"))
        way.verify()
        ends = [one["latest"] for one in self.admin.ask(f"topic describe {way.topic}")[0]["partitions"]]
        self.assertGreaterEqual(min(ends), 3, "the added partitions have their messages")

    def test_partitions_are_added(self):
        self.start()
        self.cross(self.cell)


if __name__ == "__main__":
    unittest.main()
