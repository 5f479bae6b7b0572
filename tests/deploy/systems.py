"""The tar, `make run` and the Debian package on bare systems that debootstrap makes. Needs root and micromamba.

Each system compiles the last commit. The systems stay in $SYSTEMS, so that a second run is short.
"""
import os
import unittest
from pathlib import Path

from _deploy import JOBS, ROOT, SYSTEMS, DeployTest, run
from _cluster import HANG_SECONDS, KONTIKI, wait_until

SCRATCH = "/tmp/systems-test"  # in the system


class Systems(DeployTest):
    def check(self, suite, mirror=""):
        root = SYSTEMS / suite
        # The end of process 1 ends all that it has started.
        inside = ["env", f"MIRROR={mirror}", "unshare", "--pid", "--fork", "--kill-child",
                  ROOT / "tools/in_system.sh", suite, root]
        run(*inside, "sh", "-c", f"rm -rf {SCRATCH} && mkdir {SCRATCH}")
        archive = run(ROOT / "packaging/tar.sh", KONTIKI, self.folder).strip()
        run("tar", "-C", f"{root}{SCRATCH}", "--strip-components=1", "-xf", archive)
        broker, = self.make_brokers(1)
        flags = ["--kafka", broker.kafka, "--peer", broker.peer, "--http", broker.http]
        data = f"{SCRATCH}/data"
        sent = []

        def serves(name, client, *server):
            """Each broker takes over the folder of the one before it."""
            process = self.spawn(name, *inside, *server)
            wait_until(f"{name} is ready", lambda: broker.get("/ready")[0] == 200, HANG_SECONDS)
            sent.append(name)
            run(*inside, client, "produce", "voyages", "-b", broker.kafka, input=f"{name}\n")
            self.assertEqual(run(*inside, client, "consume", "voyages", "-e", "-b", broker.kafka).split(), sent)
            process.kill()
            wait_until(f"{name} has ended", lambda: broker.get("/live")[0] == 0)

        serves("tar", f"{SCRATCH}/kontiki", f"{SCRATCH}/kontiki", "server", "--data", data, *flags)
        package = run(*inside, "make", "package", f"JOBS={JOBS}", timeout=None).splitlines()[-1]
        serves("make", "build/release/kontiki", "make", "run", f"DATA={data}", f"ARGS={' '.join(flags)}")
        run(*inside, "apt-get", "install", "-y", "--no-install-recommends", package)
        self.addCleanup(run, *inside, "apt-get", "purge", "-y", "kontiki")
        serves("deb", "/usr/bin/kontiki", "/usr/bin/kontiki", "server", "--data", data, *flags)
        Path(f"{root}{package}").unlink()

    def test_debian_12(self):
        self.check("bookworm")

    def test_debian_13(self):
        self.check("trixie")

    @unittest.skipUnless(os.environ.get("UBUNTU_MIRROR"), "set UBUNTU_MIRROR to the URL of an Ubuntu archive")
    def test_ubuntu_24_04(self):
        self.check("noble", os.environ["UBUNTU_MIRROR"])


if __name__ == "__main__":
    unittest.main()
