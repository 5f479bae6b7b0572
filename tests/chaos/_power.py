"""A disk that can lose its power, made of two loop devices.

The file system of the brokers is an image, which lies in the file system of a second image. The page cache of that
outer file system plays the disk's write cache: a write to the disk stays there until a flush. A power cut shuts the
outer file system down without a flush, and so drops that cache.
"""
import fcntl
import os
import struct
import subprocess
import sys
from pathlib import Path

from _network import SKIPPED

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "process"))

from _cluster import wait_until  # noqa: E402  (its folder has to be known first)

INSIDE = "POWER_TEST_INSIDE"
FS_IOC_SHUTDOWN = 0x8004587D
WITHOUT_FLUSH = 2  # FS_SHUTDOWN_FLAGS_NOLOGFLUSH
DISK_BYTES = 4 << 30  # the files are sparse


def run(*words):
    done = subprocess.run([str(word) for word in words], capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"{words}: exit code {done.returncode}: {done.stderr}"


def enter():
    """Begins the script again in a network and a mount namespace of its own, so that no mount outlives it."""
    if os.environ.get(INSIDE):
        run("ip", "link", "set", "lo", "up")
        return
    new = ["unshare", "--net", "--mount", "--"]
    probe = 'd=$(mktemp -d) && trap \'rm -rf "$d"\' EXIT && mkdir "$d/at" && mkfs.ext4 -q "$d/image" 4M && ' \
            'mount -o loop "$d/image" "$d/at" && umount "$d/at"'
    done = subprocess.run([*new, "sh", "-c", probe], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        print(f"SKIPPED, nothing was tested: no loop device can be mounted here: {done.stderr.strip()}")
        sys.exit(SKIPPED)
    os.environ[INSIDE] = "1"
    os.execvp(new[0], [*new, sys.executable, "-B", *sys.argv])


def make_image(file, size):
    with open(file, "wb") as image:
        image.truncate(size)
    run("mkfs.ext4", "-q", "-E", "assume_storage_prezeroed=1", file)
    with open(file, "rb") as image:
        os.fsync(image.fileno())


class Disk:
    """Its files are below `root`. With flushes=False, an fsync stops in the write cache."""

    def __init__(self, folder, flushes=True):
        self.outer_image, self.outer, self.root = (Path(folder) / name for name in ("outer.image", "outer", "disk"))
        self.options = "loop" if flushes else "loop,barrier=0"
        self.outer.mkdir()
        self.root.mkdir()
        make_image(self.outer_image, 2 * DISK_BYTES)
        run("mount", "-o", "loop", self.outer_image, self.outer)
        make_image(self.outer / "disk.image", DISK_BYTES)
        run("umount", self.outer)
        self.turn_on()

    def turn_on(self):
        run("mount", "-o", "loop", self.outer_image, self.outer)
        run("mount", "-o", self.options, self.outer / "disk.image", self.root)

    def flush(self):
        """Makes all that was written so far durable, also with flushes=False."""
        run("sync", "-f", self.root, self.outer)

    def cut_power(self):
        """No later write or flush succeeds. End all users of the disk, and then call turn_off()."""
        folder = os.open(self.outer, os.O_RDONLY)
        try:
            fcntl.ioctl(folder, FS_IOC_SHUTDOWN, struct.pack("I", WITHOUT_FLUSH))
        finally:
            os.close(folder)

    def turn_off(self):
        run("umount", self.root)
        # The kernel frees the inner loop device a moment after its last user has gone.
        wait_until("the outer file system is free",
                   lambda: subprocess.run(["umount", self.outer], capture_output=True, check=False).returncode == 0)
