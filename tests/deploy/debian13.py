"""A bare Debian 13, made by debootstrap: the tar runs, and setup.sh installs all that CMake asks for. Needs root.

It does not compile the project.
"""
import unittest
from pathlib import Path

from _deploy import ROOT, DeployTest, run
from _cluster import KONTIKI


class Debian13(DeployTest):
    def test_the_tar_runs_and_the_source_configures(self):
        root = Path(self.folder) / "root"
        run("unshare", "--mount", "debootstrap", "--variant=minbase", "trixie", root)
        inside = ["unshare", "--mount", "sh", "-c", 'mount -t proc proc "$0/proc" && exec chroot "$0" "$@"', str(root)]

        archive = run(ROOT / "packaging/tar.sh", KONTIKI, self.folder).strip()
        run("tar", "-C", root / "opt", "--strip-components=1", "-xf", archive)
        broker, = self.make_brokers(1)
        broker.run_in, broker.binary, broker.data = inside, "/opt/kontiki", Path("/data")
        broker.start()
        broker.wait_ready()
        run(*inside, broker.binary, "produce", "voyages", "-b", broker.kafka, input="hello\n")
        self.assertEqual(run(*inside, broker.binary, "consume", "voyages", "-e", "-b", broker.kafka), "hello\n")
        self.assertEqual(broker.stop(), 0)

        run("git", "-C", ROOT, "checkout-index", "--all", f"--prefix={root}/source/")
        configured = run(*inside, "sh", "-c", "cd /source && ./setup.sh build && cmake --preset release")
        self.assertIn("Build files have been written", configured)


if __name__ == "__main__":
    unittest.main()
