"""After a backup and a restore into a new cluster, each way goes on at its first unfinished message, although the
offsets are different there. The id of an event is refused there, and its user starts again."""
import shutil
import unittest

from _table import Column  # first: it finds the helpers of tests/process
from _rows import rows_with


class Restore(Column):
    told = rows_with("keeps_position")

    def move_to_a_new_cluster(self):
        self.admin.do(f"backup {self.folder}/all --records")
        self.nodes[0].kill()
        shutil.rmtree(self.nodes[0].data)
        self.start_nodes()
        self.admin.do(f"restore {self.folder}/all")

    def cell(self, way):
        way.create()
        way.pass_on("trimmed")
        self.admin.do(f"topic trim --force {way.topic} --before now")
        way.pass_on("before", 2)
        way.stop()
        way.begin(way.records("during", 20))
        if way.inlet != way.topic:
            way.finish()  # a backup is not exact for a message that becomes due meanwhile (docs/reference/commands.md)
        way.stop()
        yield self.move_to_a_new_cluster
        if way.keeps_position:
            way.start_again()
        way.verify()

    def test_a_restore(self):
        self.start()
        self.cross(self.cell)


if __name__ == "__main__":
    unittest.main()
