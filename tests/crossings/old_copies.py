"""The cluster goes on from last night's copy of its data folder. Each reader gets the work that was open then, and all
new messages. An alert names the uploaded messages that are left out. A rehearsal with such a copy, beside the original,
deletes none of the original's objects and backups."""
import shutil
import subprocess
import unittest

from _table import OPTIONS, Column  # first: it finds the helpers of tests/process
from _clients import User
from _cluster import HANG_SECONDS, wait_until
from _rows import Backup
from _way import values_of

OLD_COPY = {"--accept-old-copy": "true"}
# A deleted topic's objects go at once, and again after 15 seconds and ten minutes.
REHEARSAL_STEPS = 6


class OldCopies(Column):
    def the_folder_is_copied(self):
        broker, = self.nodes
        self.copy = f"{self.folder}/night"
        self.assertEqual(broker.stop(), 0)
        subprocess.run(["cp", "-a", broker.data, self.copy], check=True)
        self.start_nodes()


class WayBack(OldCopies):
    told = {"tiered"}

    def the_disk_is_lost(self):
        broker, = self.nodes
        broker.kill()
        shutil.rmtree(broker.data)
        shutil.move(self.copy, broker.data)
        broker.defaults.update(OLD_COPY)
        self.start_nodes()

    def the_copy_is_confirmed(self):
        del self.nodes[0].defaults["--accept-old-copy"]
        self.restart_nodes()

    def cell(self, way):
        way.create()
        way.pass_on("before")
        way.stop()
        night = way.records("night")
        way.begin(night)
        way.stop()
        memory = way.memory()
        yield self.the_folder_is_copied
        way.pass_on("lost")
        way.stop()
        yield self.the_disk_is_lost
        way.recall(memory)
        if way.keeps_position:
            way.excuse(values_of(night))
        way.write(way.records("after"))
        if way.is_tiered:
            way.await_notice("an alert names the objects that are left out",
                             lambda: "left_out_objects" in self.findings())
        yield self.the_copy_is_confirmed
        way.verify()

    def test_a_way_back(self):
        self.start()
        self.cross(self.cell)


class Rehearsal(OldCopies):
    def objects(self, prefix):
        return {name for name in list(self.bucket.objects) if name.startswith(prefix)}

    def the_rehearsal_begins(self):
        """The copy has the original's flags. Only its backups are more frequent, so that it has its turn first."""
        original, = self.nodes
        original.defaults.update({"--backup-to": "s3://safe/backups", "--backup-keep": "1"})
        self.the_folder_is_copied()
        wait_until("the original has a backup",
                   lambda: any(name.endswith("/cluster.json") for name in self.objects("backups/")), HANG_SECONDS)
        self.before = {name for name in self.objects("") if "probe" not in name}
        self.rehearsed, = self.make_brokers(1, options=(*OPTIONS, "--shards", "1"))
        self.rehearsed.data, self.rehearsed.log = self.copy, original.log.with_name("copy.log")
        self.rehearsed.defaults = {**original.defaults, **OLD_COPY, "--backup-every": "1m"}
        self.clock.govern(self.rehearsed)
        self.start_nodes(self.rehearsed)

    def the_rehearsal_ends(self):
        self.pass_time(REHEARSAL_STEPS)
        self.assertEqual(self.rehearsed.stop(), 0)

    def cell(self, way):
        way.create()
        way.begin(way.records("night"))
        way.stop()
        yield self.the_rehearsal_begins
        User([self.rehearsed], self.folder).do(f"topic delete --force {way.topic}")
        yield self.the_rehearsal_ends
        own = "backups/" if isinstance(way, Backup) else f"tier/{way.topic}."
        had = {name for name in self.before if name.startswith(own)}
        self.assertEqual(bool(had), way.is_tiered or isinstance(way, Backup), f"the objects below {own}")
        self.assertEqual(len(had - self.objects(own)), 0, "the copy has deleted the original's objects")
        way.verify()

    def test_a_rehearsal(self):
        self.start_with_clock()
        self.cross(self.cell)


if __name__ == "__main__":
    unittest.main()
