"""Backups and restores with the S3 server of conda-forge's rclone, on the loopback."""
import base64
import json
import os
import random
import socket
import subprocess
import sys
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[1:1] = [str(ROOT / folder) for folder in ("tests/process", "tools")]

from _bucket import KEY, PLACE, SECRET, BucketTest  # noqa: E402
from _cluster import HANG_SECONDS, die_with_parent, free_ports, wait_until  # noqa: E402
from _commands import REFUSED  # noqa: E402
from downloads import cached, run  # noqa: E402


def install_rclone(folder):
    run("micromamba", "create", "-qy", "-p", folder / "conda", "--override-channels", "-c", "conda-forge", "--no-deps",
        "rclone")


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Rclone(BucketTest):
    def setUp(self):
        super().setUp()
        rclone = cached("rclone", "rclone", install_rclone) / "conda/bin/rclone"
        (self.home / "s3/safe").mkdir(parents=True)
        port, = free_ports(1)
        server = subprocess.Popen([rclone, "serve", "s3", "-q", "--config", "", "--cache-dir", self.home / "cache",
                                   "--addr", f"127.0.0.1:{port}", "--auth-key", f"{KEY},{SECRET}", self.home / "s3"],
                                  preexec_fn=die_with_parent)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        wait_until("rclone listens", lambda: listens(port), HANG_SECONDS)
        os.environ["AWS_ENDPOINT_URL"] = f"http://127.0.0.1:{port}"

    def test_large_parts_come_back(self):
        values = [base64.b64encode(random.Random(seed).randbytes(600_000)).decode() for seed in range(50)]
        self.start()
        self.do("produce large -p 0", stdin="\n".join(values))
        backup = self.ask(f"backup {PLACE} --records")["backup"]
        self.start()
        self.do(f"restore {backup}")
        self.assertTrue(self.values("large") == values)
        os.environ["AWS_SECRET_ACCESS_KEY"] = "wrong"
        self.fails(f"backup {PLACE}", REFUSED, "SignatureDoesNotMatch")

    def test_a_broker_keeps_its_newest_backups(self):
        broker = self.start("--backup-to", PLACE, "--backup-every", "1s", "--backup-keep", "2")
        self.do("produce t", stdin="message\n")
        wait_until("old backups are deleted", lambda: broker.log_text().count("deleted the old backup") >= 3,
                   HANG_SECONDS)
        self.assertNotIn("backups fail", broker.log_text())
        self.assertEqual(broker.stop(), 0)
        whole = [one for one in json.loads(self.attempt(f"restore {PLACE} --json")[1]) if one["state"] == "whole"]
        self.assertIn(len(whole), (2, 3))  # the broker may have stopped before a deletion
        self.start()
        self.do(f"restore {whole[-1]['backup']}")
        self.assertEqual(self.values("t"), ["message"])


if __name__ == "__main__":
    unittest.main()
