"""Backups and restores with the S3 servers of conda-forge's rclone and MinIO, on the loopback."""
import base64
import json
import os
import random
import sys
import unittest
from pathlib import Path

sys.path.insert(1, str(Path(__file__).resolve().parents[1] / "process"))

from _bucket import PLACE, BucketTest  # noqa: E402
from _certificates import Certificates  # noqa: E402
from _cluster import HANG_SECONDS, wait_until  # noqa: E402
from _commands import REFUSED  # noqa: E402
from _s3_servers import minio, rclone  # noqa: E402


class Rclone(BucketTest):
    def server(self):
        return rclone(self.home)

    def setUp(self):
        super().setUp()
        os.environ["AWS_ENDPOINT_URL"] = self.enterContext(self.server()).url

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


class RcloneByHttps(Rclone):
    def server(self):
        made = Certificates(self.home)
        made.make_authority("ca")
        made.make("bucket", "ca")
        os.environ["AWS_CA_BUNDLE"] = made.file("ca")
        return rclone(self.home, made.file("bucket"), made.key("bucket"))


class Minio(Rclone):
    def server(self):
        return minio(self.home)


if __name__ == "__main__":
    unittest.main()
