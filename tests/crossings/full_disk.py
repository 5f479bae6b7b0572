"""A full disk refuses each writer with the reason, and stores nothing that it refuses. Readers finish what is there.
Everything goes on when there is room again."""
import os
import subprocess
import sys
import unittest
from pathlib import Path

from _table import Column  # first: it finds the helpers of tests/process
from _clients import Refused, by_librdkafka
from _cluster import HANG_SECONDS, wait_until
from _metrics import series
from _rows import ROWS

DISK_BYTES = 256 << 20
SKIPPED = 77
INSIDE = "KONTIKI_TEST_CROSSINGS_INSIDE"


class FullDisk(Column):
    told = set(ROWS)

    def wait_for_full(self, value):
        wait_until(f"kontiki_disk_full is {value}", lambda: series(self.nodes, "kontiki_disk_full") == {"": value},
                   HANG_SECONDS, 0.1)

    def fill(self):
        """Leaves an amount between the two floors, which are an eighth and a quarter of a small disk."""
        disk = os.statvfs(self.filler.parent)
        with open(self.filler, "wb") as file:
            os.posix_fallocate(file.fileno(), 0, disk.f_bavail * disk.f_frsize - DISK_BYTES * 3 // 16)
        self.wait_for_full(1)

    def make_room(self):
        self.filler.unlink()
        self.wait_for_full(0)

    def cell(self, way):
        way.create()
        way.pass_on("before")
        way.begin(way.records("during"))
        yield self.fill
        reason = way.refusal_of(lambda: way.write(way.records("refused", 1), patient=False))
        self.assertRegex(reason or "accepted", "NOT_ENOUGH_REPLICAS" if way.writer is by_librdkafka else "disk")
        if len(way.topics + way.further_topics) == 1:
            way.finish()
        else:  # a message or a result that moves to another topic may have to wait for room there
            try:
                way.step()
            except Refused as refused:
                self.assertRegex(str(refused), "disk|incomplete.*cluster health")
        yield self.make_room
        way.verify()

    def test_the_disk_fills_up_and_has_room_again(self):
        disk = Path(self.folder, "disk")
        self.mount(disk, "-t", "tmpfs", "-o", f"size={DISK_BYTES}", "none")
        self.filler = disk / "filler"
        self.start(prepare=lambda broker: setattr(broker, "data", disk / "data"))
        self.cross(self.cell)


def enter_mount_namespace():
    """Starts the script again where nobody else sees its mounts."""
    if os.environ.get(INSIDE):
        return
    probe = subprocess.run(["unshare", "--mount", "mount", "-t", "tmpfs", "none", "/tmp"], capture_output=True,
                           text=True, check=False)
    if probe.returncode != 0:
        print(f"SKIPPED, nothing was tested: no file system can be mounted here: {probe.stderr.strip()}")
        sys.exit(SKIPPED)
    os.execvpe("unshare", ["unshare", "--mount", sys.executable, "-B", *sys.argv], {**os.environ, INSIDE: "1"})


if __name__ == "__main__":
    enter_mount_namespace()
    unittest.main()
