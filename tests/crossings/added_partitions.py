"""A writer can use added partitions at once. An open reader gets all their messages, even if its share group starts
new topics at their end."""
import unittest

from _table import Column


class AddedPartitions(Column):
    cannot_occur = dict.fromkeys(("fifo", "ordered-queue", "priority-queue", "batch-queue"),
                                 "the queue refuses further partitions")

    def cell(self, way):
        way.create(partitions=1)
        way.pass_on("before")
        if way.is_queue:
            way.set_group("share.auto.offset.reset=latest")
        way.begin(way.records("during"))
        way.partitions = 3
        for topic in way.topics:
            self.admin.do(f"topic alter {topic} --partitions 3")
        way.write(way.records("after"))
        way.verify()
        ends = [one["latest"] for one in self.admin.ask(f"topic describe {way.topic}")[0]["partitions"]]
        self.assertGreaterEqual(min(ends), 3, "the added partitions have their messages")

    def test_partitions_are_added(self):
        self.start()
        self.cross(self.cell)


if __name__ == "__main__":
    unittest.main()
