"""Buckets behind HTTPS, commands that are killed, and brokers whose place of backups fails in part."""
import os
import ssl
import threading
import unittest

from _bucket import PLACE, Bucket, error
from _certificates import Certificates
from _cluster import HANG_SECONDS, UNREACHABLE, wait_until
from backup_schedule import ScheduleTest


class Troubles(ScheduleTest):
    def serve_by_https(self, made, name):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(made.file(name), made.key(name))
        self.bucket = Bucket(context)
        self.addCleanup(self.bucket.close)
        os.environ["AWS_ENDPOINT_URL"] = self.bucket.url

    def test_https_checks_the_authority_and_the_host(self):
        made = Certificates(self.home)
        made.make_authority("ca")
        made.make("right", "ca")
        made.make("wrong", "ca", hosts="DNS:other.invalid")
        self.serve_by_https(made, "right")
        self.start()
        self.fails(f"backup {PLACE}", UNREACHABLE, "certificate")
        self.assertEqual(self.bucket.used, [])
        os.environ["AWS_CA_BUNDLE"] = made.file("ca")
        broker = self.start()
        self.do("produce t", stdin="message\n")
        self.restart(broker, "--backup-to", PLACE)
        backup = self.await_backup(messages=1)
        self.start()
        self.do(f"restore {backup}")
        self.assertEqual(self.values("t"), ["message"])
        self.serve_by_https(made, "wrong")
        self.fails(f"backup {PLACE}", UNREACHABLE, "certificate")

    def kill_at(self, line, is_due):
        def hold(request, serve):
            if not is_due(request):
                return serve()
            held.set()
            killed.wait(HANG_SECONDS)
            return None
        held, killed = threading.Event(), threading.Event()
        self.bucket.trouble = hold
        process = self.spawn(line)
        self.assertTrue(held.wait(HANG_SECONDS))
        process.kill()
        process.wait()
        killed.set()
        self.bucket.mend()

    def test_a_killed_backup_or_restore_loses_nothing(self):
        self.start()
        for topic in "ab":
            self.do(f"produce {topic}", stdin=topic)
        backup = self.ask(f"backup {PLACE} --records")["backup"]
        self.kill_at(f"backup {PLACE} --records", lambda request: "cluster.json" in request.path)
        self.assertCountEqual([one["state"] for one in self.backups()], ["whole", "unfinished"])
        self.start()
        self.kill_at(f"restore {backup}", lambda request: "/b.jsonl" in request.path and self.ask("topic list"))
        self.do(f"restore {backup}")
        self.assertEqual([self.values(topic) for topic in "ab"], [["a"], ["b"]])

    def test_a_refused_manifest_stops_no_backup_and_hides_none(self):
        broker = self.start()
        archived = self.ask(f"backup {PLACE}")["backup"].rpartition("/")[2]
        self.bucket.trouble = lambda request, serve: (
            error(403, "InvalidObjectState") if archived in request.path else serve())
        self.restart(broker, "--backup-to", PLACE)
        self.assertIn("InvalidObjectState", self.await_findings("newest_backup", "backup_fails")[1]["backup_fails"])
        self.assertCountEqual([one["state"] for one in self.backups()], ["unreadable", "whole"])

    def test_a_wrong_clock_is_named(self):
        self.start()
        self.bucket.trouble = lambda *_: error(403, "RequestTimeTooSkewed")
        self.assertIn("set the clock", self.attempt(f"backup {PLACE}")[2])

    def test_a_failed_write_leaves_no_file(self):
        broker = self.start()
        cluster = self.ask(f"backup {PLACE}")["backup"].rpartition("/")[2][17:-9]
        folder = self.home / f"backups/probe-{cluster}-1"
        (folder / "probe").mkdir(parents=True)
        self.restart(broker, "--backup-to", str(folder.parent))
        self.await_findings("newest_backup", "backup_fails")
        wait_until("the temporary file is gone", lambda: os.listdir(folder) == ["probe"], HANG_SECONDS)


if __name__ == "__main__":
    unittest.main()
