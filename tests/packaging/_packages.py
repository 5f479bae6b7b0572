"""A base for tests that install the Debian package into a root of their own.

That root has the machine's files, with all changes kept in a folder.
"""
import functools
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

TESTS = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(TESTS / "process"))

from _cluster import KONTIKI, ProcessTest  # noqa: E402  (its folder has to be known first)

PACKAGING = TESTS.parent / "packaging"
FAKE_SYSTEMCTL = """#!/bin/sh
echo "$*" >> /systemctl.log
"""


def run(*words, **more):
    """Standard output and errors of a command that has to succeed."""
    done = subprocess.run([str(word) for word in words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          check=False, **more)
    assert done.returncode == 0, f"{words}: exit code {done.returncode}: {done.stdout}"
    return done.stdout


@functools.cache
def debian_package():
    """Its name and its bytes."""
    quickly = {**os.environ, "DPKG_DEB_COMPRESSOR_LEVEL": "0"}
    with tempfile.TemporaryDirectory() as folder:
        package = Path(run(PACKAGING / "deb.sh", KONTIKI, folder, env=quickly).strip())
        return package.name, package.read_bytes()


class PackageTest(ProcessTest):
    def setUp(self):
        super().setUp()
        if os.geteuid() != 0 or shutil.which("systemd-sysusers") is None:
            self.skipTest("installing a package needs root, and systemd-sysusers")
        folders = {name: Path(self.folder) / name for name in ("upper", "work")}
        for folder in folders.values():
            folder.mkdir()
        self.root = Path(self.folder) / "root"
        self.mount(self.root, "-t", "overlay", "overlay", "-o",
                   f"lowerdir=/,upperdir={folders['upper']},workdir={folders['work']}")
        run("mount", "-t", "proc", "proc", self.root / "proc")
        self.addCleanup(run, "umount", "-l", self.root / "proc")
        name, content = debian_package()
        self.package = self.root / "packages" / name
        self.package.parent.mkdir()
        self.package.write_bytes(content)

    def inside(self, *words):
        return run("chroot", self.root, *words, env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin"})

    def install(self):
        return self.inside("dpkg", "--no-triggers", "--install", f"/packages/{self.package.name}")

    def set(self, **settings):
        """As an editor on Windows saves them."""
        lines = "\ufeff" + "".join(f"{name.replace('_', '-')}: {value}\r\n" for name, value in settings.items())
        (self.root / "etc/kontiki/kontiki.yaml").write_text(lines)

    def pretend_systemd(self):
        """Returns the file that gets a line for each call of systemctl."""
        systemctl = self.root / "usr/bin/systemctl"
        systemctl.unlink(missing_ok=True)
        systemctl.write_text(FAKE_SYSTEMCTL)
        systemctl.chmod(0o755)
        (self.root / "run/systemd/system").mkdir(parents=True, exist_ok=True)
        (self.root / "usr/sbin/policy-rc.d").unlink(missing_ok=True)  # containers have one
        return self.root / "systemctl.log"
