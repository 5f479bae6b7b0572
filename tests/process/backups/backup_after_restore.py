"""A backup from before the end of a restore does not put the next one off."""
import threading
import unittest

from _bucket import PLACE
from _cluster import HANG_SECONDS, wait_until
from _http import Http
from backup_schedule import ScheduleTest


class AfterRestore(ScheduleTest):
    def setUp(self):
        super().setUp()
        self.start()
        self.do("produce t", stdin="message\n")
        self.saved = self.ask(f"backup {PLACE} --records")["backup"]
        self.place = self.home / "backups"

    def restore_until_the_topic_exists(self):
        def hold(request, serve):
            if "/t.jsonl" not in request.path or not self.ask("topic list"):
                return serve()
            held.set()
            killed.wait(HANG_SECONDS)
            return None
        held, killed = threading.Event(), threading.Event()
        self.bucket.trouble = hold
        process = self.spawn(f"restore {self.saved}")
        self.assertTrue(held.wait(HANG_SECONDS))
        process.kill()
        process.wait()
        killed.set()
        self.bucket.mend()

    def finish_and_await_backup(self, broker):
        self.do(f"restore {self.saved}")
        wait_until("the newest backup has the message", lambda: self.await_backup(self.place, 1) in
                   (Http(broker).get("/api/cluster").get("newest_backup") or ""), HANG_SECONDS, 0.1)

    def test_a_backup_of_the_empty_cluster(self):
        broker = self.start("--backup-to", str(self.place))
        self.await_findings("newest_backup")
        self.restore_until_the_topic_exists()
        self.await_findings()
        self.finish_and_await_backup(broker)

    def test_a_backup_during_the_restore(self):
        broker = self.start()
        self.restore_until_the_topic_exists()
        self.restart(broker, "--backup-to", str(self.place))
        self.await_backup(self.place)
        self.finish_and_await_backup(broker)


if __name__ == "__main__":
    unittest.main()
