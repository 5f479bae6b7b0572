"""A backup says so when messages are deleted before it has read them."""
import json
import unittest

from _cluster import HANG_SECONDS, wait_until
from _commands import NOT_DELIVERED, CommandTest

MESSAGES = 120


class Overtaken(CommandTest):
    def setUp(self):
        super().setUp()
        self.use(self.one_broker())
        self.do("topic create t -p 1")
        self.do("produce t", stdin=("x" * 500_000 + "\n") * MESSAGES)
        self.saved = self.home / "saved"

    def check_trim_during_backup(self, before_offset):
        self.do("quota set --default-client-id --consume 1MB")  # the backup would take a minute
        backup = self.spawn(f"backup {self.saved} --records --json")
        wait_until("the backup has read a message",
                   lambda: any(file.stat().st_size for file in self.saved.glob("records/*")), HANG_SECONDS)
        self.do("produce t", stdin="newer than the backup\n" * 5)
        self.do(f"topic trim t --before-offset {before_offset} --yes")
        out, err = backup.communicate(timeout=HANG_SECONDS)
        self.assertEqual(backup.returncode, NOT_DELIVERED, err)
        lacking = MESSAGES - json.loads(out)["messages"]
        self.assertIn(f"the backup lacks up to {lacking} messages of topic 't'", err)

    def test_a_trim_during_the_backup_is_counted(self):
        self.check_trim_during_backup(MESSAGES - 2)

    def test_messages_that_are_newer_than_the_backup_do_not_count(self):
        self.check_trim_during_backup(MESSAGES + 2)

    def test_a_trim_before_the_backup_is_no_loss(self):
        self.do(f"topic trim t --before-offset {MESSAGES - 2} --yes")
        code, out, err = self.attempt(f"backup {self.saved} --records --json")
        self.assertEqual((code, json.loads(out)["messages"], err), (0, 2, ""))


if __name__ == "__main__":
    unittest.main()
