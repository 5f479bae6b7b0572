"""What `make package`, `make tar` and `make install` give works without the checkout. See docs/run/installing.md."""
import gzip
import json
import os
import shutil
import subprocess
import tarfile
import unittest
from pathlib import Path

from _packages import PACKAGING, TESTS, PackageTest, run
from _cluster import KONTIKI, ProcessTest


class Installed(ProcessTest):
    def produces_and_consumes(self, broker):
        """Before and after a restart."""
        broker.start()
        broker.wait_ready()
        self.kontiki("produce", "voyages", "-b", broker.kafka, stdin="paddle\n")
        self.assertEqual(broker.stop(), 0)
        broker.start()
        broker.wait_ready()
        self.assertEqual(self.kontiki("consume", "voyages", "-e", "-b", broker.kafka), "paddle\n")

    def test_the_archive_runs_from_where_it_is_unpacked_with_its_own_libraries(self):
        archive = Path(run(PACKAGING / "tar.sh", KONTIKI, self.folder, env={**os.environ, "XZ_OPT": "-1"}).strip())
        self.assertLess(archive.stat().st_size, 25 << 20)
        with tarfile.open(archive) as packed:
            packed.extractall(self.folder)
        unpacked = Path(self.folder) / archive.name.removesuffix(".tar.xz")
        broker, = self.make_brokers(1)
        link = Path(self.folder) / "link"
        link.symlink_to(unpacked / "kontiki")
        broker.binary = str(link)
        self.produces_and_consumes(broker)
        maps = Path(f"/proc/{broker.process.pid}/maps").read_text().splitlines()
        files = {line.split(maxsplit=5)[5] for line in maps if "/" in line and "r-xp" in line}
        self.assertGreater(len(files), 10)
        self.assertEqual([one for one in files if not one.startswith(str(unpacked))], [])
        # Only the archive has a zone of this name.
        (unpacked / "lib/zoneinfo/Asia/Kolkata").rename(unpacked / "lib/zoneinfo/Asia/Packed")
        self.kontiki("queue", "create", "reports", "-b", broker.kafka)
        self.assertIn("T00:00:00+05:30", run(link, "schedule", "create", "nightly", "--queue", "reports",
                                             "--cron", "@daily", "--zone", "Asia/Packed", "--value", "go",
                                             "-b", broker.kafka))
        self.takes_the_newer_time_zones(broker, unpacked / "lib/zoneinfo")

    def takes_the_newer_time_zones(self, broker, packed):
        of_system = Path("/usr/share/zoneinfo/tzdata.zi").read_text().split(maxsplit=3)[2]
        self.assertIn(f"tzdata {of_system};", broker.log_text())
        shutil.copy(packed / "Asia/Packed", packed / "Asia/Tokyo")
        for version, used, offset in ("2025b", of_system, "+09:00"), ("9999a", "9999a", "+05:30"):
            (packed / "tzdata.zi").write_text(f"# version {version}\n")
            self.assertEqual(broker.stop(), 0)
            broker.start()
            broker.wait_ready()
            self.assertIn(f"tzdata {used})", run(broker.binary, "version"))
            for zone, ending in ("Asia/Tokyo", offset), ("Asia/Packed", "+05:30"):
                self.assertIn(f"T00:00:00{ending}", run(
                    broker.binary, "schedule", "create", f"{version}-{zone[5:]}", "--queue", "reports",
                    "--cron", "@daily", "--zone", zone, "--value", "go", "-b", broker.kafka))

    def test_no_archive_is_made_while_newer_time_zones_are_known(self):
        apt = Path(self.folder) / "apt-cache"
        apt.write_text("#!/bin/sh\necho '  Candidate: 9999a-1'\n")
        apt.chmod(0o755)
        done = subprocess.run([PACKAGING / "tar.sh", KONTIKI, self.folder], capture_output=True, text=True, check=False,
                              env={**os.environ, "PATH": f"{self.folder}:{os.environ['PATH']}"})
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertIn("is older than 9999a", done.stderr)

    def test_the_pages_know_the_commands(self):
        prefix = Path(self.folder) / "opt"
        run(PACKAGING / "install.sh", KONTIKI, prefix)
        with gzip.open(prefix / "share/man/man1/kontiki.1.gz", "rt") as page:
            self.assertIn(".SS kontiki topic create\n", page.read())
        complete = 'source "$0"; COMP_WORDS=(kontiki topic cr) COMP_CWORD=2; _kontiki; echo "${COMPREPLY[*]}"'
        offered = run("bash", "-c", complete, prefix / "share/bash-completion/completions/kontiki")
        self.assertEqual(offered, "create\n")

    def test_an_installed_copy_does_not_name_the_checkout(self):
        prefix = Path(self.folder) / "opt"
        run(PACKAGING / "install.sh", KONTIKI, prefix)
        self.assertTrue(run(prefix / "bin/kontiki", "--version", cwd="/", env={}).startswith("kontiki "))
        files = [one for one in prefix.rglob("*") if one.is_file()]
        self.assertGreater(len(files), 5)
        for one in files:
            self.assertNotIn(str(TESTS.parent).encode(), one.read_bytes(), one)
        self.assertIn(f"ExecStart={prefix}/bin/kontiki server --config {prefix}/etc/kontiki/kontiki.yaml",
                      (prefix / "lib/systemd/system/kontiki.service").read_text())
        settings = prefix / "etc/kontiki/kontiki.yaml"
        settings.write_text("node-id: 7\n")
        run(PACKAGING / "install.sh", KONTIKI, prefix)
        self.assertEqual(settings.read_text(), "node-id: 7\n")


class Package(PackageTest):
    def values(self, broker):
        return sorted(self.kontiki("consume", "plain", "-e", "-b", broker.kafka).splitlines())

    def test_it_takes_over_a_released_folder_and_leaves_the_messages_when_it_is_removed(self):
        self.install()
        data = self.root / "var/lib/kontiki"
        with tarfile.open(TESTS / "released/b2995b6-stopped.tar.xz") as packed:
            packed.extractall(self.folder)
        shutil.move(Path(self.folder) / "data", data)
        self.inside("chown", "-R", "kontiki:kontiki", "/var/lib/kontiki")  # as systemd does for a StateDirectory
        broker, = self.make_brokers(1, options=("--config", "/etc/kontiki/kontiki.yaml"))
        broker.run_in = ["chroot", "--userspec=kontiki:kontiki", str(self.root)]
        broker.binary, broker.data = "/usr/bin/kontiki", Path("/var/lib/kontiki")
        broker.start()
        broker.wait_ready()
        held = sorted(one["value"] for one in json.loads((Path(self.folder) / "contents.json").read_text())["plain"])
        self.assertEqual(self.values(broker), held)
        self.kontiki("produce", "plain", "-p", "0", "-b", broker.kafka, stdin="one more\n")
        self.assertEqual(broker.stop(), 0)
        broker.start()
        broker.wait_ready()
        self.assertEqual(self.values(broker), sorted([*held, "one more"]))
        broker.stop()
        self.inside("dpkg", "--no-triggers", "--purge", "kontiki")
        self.assertFalse((self.root / "usr/bin/kontiki").exists())
        self.assertFalse((self.root / "etc/kontiki").exists())
        self.assertTrue(any(data.iterdir()))

    def test_an_upgrade_restarts_the_broker_only_when_the_others_can_do_without_it(self):
        self.install()
        log = self.pretend_systemd()
        brokers = self.cluster(5, 6, 7)
        self.set(node_id=5, kafka=brokers[0].kafka)
        self.create_topic(brokers, "safe", replication_factor=3)
        self.wait_in_step(brokers, "safe", 3)
        self.assertIn("restarting it", self.install())
        self.assertIn("restart kontiki.service\n", log.read_text())
        log.unlink()

        look = ("/usr/lib/kontiki/restart-when-spared", "0")
        self.set(node_id=5, kafka=brokers[0].kafka, rak="a")
        self.assertIn("refuses the settings", self.inside(*look))
        self.set(node_id=5, kafka=brokers[0].kafka)
        self.create_topic(brokers, "single", partitions=3, replication_factor=1)
        self.assertIn("fewer than three replicas", self.inside(*look))
        self.kontiki("topic", "delete", "single", "-b", brokers[0].kafka)
        brokers[2].kill()
        self.wait_for_brokers(brokers[:2], 2)
        self.assertIn("broker 7 is down", self.inside(*look))
        brokers[1].kill()
        brokers[0].kill()
        self.assertIn("still runs the old version", self.inside(*look))
        self.assertFalse(log.exists())


if __name__ == "__main__":
    unittest.main()
