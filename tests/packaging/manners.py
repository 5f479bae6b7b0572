"""The packages follow the rules of the systems that they are installed on."""
import os
import shlex
import signal
import subprocess
import tarfile
import unittest
from pathlib import Path

from _packages import PACKAGING, PackageTest, run
from _certificates import Certificates, client_settings, write_settings
from _cluster import HANG_SECONDS, KONTIKI, ProcessTest, wait_until


class Files(ProcessTest):
    def test_the_archive_has_a_readme_and_the_files_that_it_names(self):
        archive = run(PACKAGING / "tar.sh", KONTIKI, self.folder, env={**os.environ, "XZ_OPT": "-0"}).strip()
        with tarfile.open(archive) as packed:
            packed.extractall(self.folder)
        unpacked = Path(archive.removesuffix(".tar.xz"))
        readme = (unpacked / "README.txt").read_text()
        for name in ("kontiki", "kontiki.1", "kontiki.yaml", "kontiki.service", "sysusers.conf"):
            self.assertIn(f"/opt/kontiki/{name}", readme)
            self.assertTrue((unpacked / name).is_file(), name)
        self.assertIn(".SS kontiki topic create\n", (unpacked / "kontiki.1").read_text())
        self.assertIn("ExecStart=/opt/kontiki/kontiki server --config /etc/kontiki/kontiki.yaml\n",
                      (unpacked / "kontiki.service").read_text())
        self.assertIn("\nEnvironmentFile=-/etc/kontiki/kontiki.env\n", (unpacked / "kontiki.service").read_text())

    def test_the_service_reads_variables_from_the_file_that_the_manual_names(self):
        root = Path(self.folder) / "root"
        run(PACKAGING / "install.sh", KONTIKI, "/usr", root)
        unit, = root.rglob("kontiki.service")
        # The hyphen lets the service start without the file.
        self.assertIn("\nEnvironmentFile=-/etc/kontiki/kontiki.env\n", unit.read_text())
        self.assertIn("`/etc/kontiki/kontiki.env`", (PACKAGING.parent / "docs/run/backup.md").read_text())
        self.assertEqual(list(root.rglob("kontiki.env")), [], "an upgrade must not replace the keys")

    def test_a_reload_needs_only_the_shell(self):
        unit = (PACKAGING / "kontiki.service").read_text()
        words = shlex.split(unit.split("\nExecReload=")[1].splitlines()[0])
        self.assertEqual(words[0], "/bin/sh")
        service = subprocess.Popen(["sleep", str(HANG_SECONDS)])
        run(*words, env={"PATH": self.folder, "MAINPID": str(service.pid)})
        self.assertEqual(service.wait(), -signal.SIGHUP)


class Debian(PackageTest):
    def test_lintian_finds_no_error(self):
        self.assertNotRegex(run("lintian", "--fail-on", "error", self.package), r"(?m)^E: ")

    def test_policy_rc_d_forbids_restart_and_stop(self):
        self.install()
        log = self.pretend_systemd()
        policy = self.root / "usr/sbin/policy-rc.d"
        policy.write_text("#!/bin/sh\nexit 101\n")
        policy.chmod(0o755)
        self.set(kafka=self.cluster(1, 2, 3)[0].kafka)
        self.assertIn("not running 'restart kontiki.service'", self.install())
        self.assertIn("not running 'stop kontiki.service'", self.inside("dpkg", "--no-triggers", "--remove", "kontiki"))
        self.assertNotRegex(log.read_text(), "restart|stop|--now")

    def test_an_upgrade_logs_in_with_tls_at_the_advertised_address(self):
        self.install()
        log = self.pretend_systemd()
        etc = self.root / "etc/kontiki"
        made = Certificates(etc)
        made.make_authority("ca")
        made.make("node", "ca")
        (etc / "users").write_text("admin:secret\n")
        files = {"tls-certificate": "node.pem", "tls-key": "node.key", "users": "users"}
        brokers = self.make_brokers(1, 2, 3, options=[f"--{name}={etc / file}" for name, file in files.items()])
        for broker in brokers:
            broker.start()
        wait_until("all are ready", lambda: all(broker.is_ready() for broker in brokers))
        self.set(kafka=brokers[0].kafka.replace("127.0.0.1", "0.0.0.0"), advertised=brokers[0].kafka,
                 **{name: f"/etc/kontiki/{file}" for name, file in files.items()})
        self.assertIn("/etc/kontiki/client.conf", self.inside("/usr/lib/kontiki/restart-when-spared", "0"))
        self.assertFalse(log.exists())
        write_settings(etc / "client.conf", client_settings("/etc/kontiki/ca.pem", "admin", "secret"))
        self.assertIn("has caught up", self.inside("/usr/lib/kontiki/restart-when-spared"))
        self.assertIn("restart kontiki.service\n", log.read_text())


if __name__ == "__main__":
    unittest.main()
