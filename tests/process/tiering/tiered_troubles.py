"""Tiered topics with a bucket that is away, refuses keys, loses objects or has to be emptied."""
import threading
import unittest

from _bucket import KEY, SECRET
from _cluster import HANG_SECONDS
from _commands import REFUSED
from _tiers import STORAGE_ERROR, TIER, TIERED, WITH_BUCKET, TierTest, away


class Troubles(TierTest):
    def begin_offloaded(self, *options):
        self.begin(options=(*WITH_BUCKET, *options))
        self.create()
        self.write()
        self.offload()

    def test_only_readers_of_old_messages_wait_for_the_bucket(self):
        self.begin_offloaded()
        released = threading.Event()
        self.addCleanup(released.set)
        self.bucket.trouble = lambda _, serve: released.wait(4 * HANG_SECONDS) and serve()
        self.lose_cluster()
        self.launch(*self.nodes)
        self.assertEqual(self.fetch_error(0), STORAGE_ERROR)
        with self.background(self.assert_whole):
            self.write(5)
            self.assert_same(self.read("-o", "1200"), list(enumerate(self.ledger))[1200:])
            self.assertIn(TIER, self.await_finding("bucket_fails"))
            self.assertEqual(self.describe(self.nodes, "t")[0]["upload_lag_messages"], 5)
            released.set()
        self.await_upload()
        self.eventually("the finding ends", lambda: "bucket_fails" not in self.findings())

    def test_nothing_leaves_the_disk_that_the_bucket_lacks(self):
        self.begin()
        self.create()
        self.write()
        self.await_upload()
        self.bucket.trouble = away
        self.write(2400)
        self.lose_cluster()
        self.launch(*self.nodes)
        self.eventually("the health names the cause", lambda: "ServiceUnavailable" in str(self.findings()))
        self.eventually("the uploaded messages leave the disk", lambda: self.local_start() > 0, 3 * HANG_SECONDS)
        self.assertLessEqual(self.local_start(), 1200)
        self.assert_same(self.read("-o", "1200"), list(enumerate(self.ledger))[1200:])
        self.bucket.mend()
        self.assert_whole()

    def test_a_missing_or_damaged_object_resets_no_consumer(self):
        self.begin_offloaded()
        missing, damaged = self.objects()[:2]
        sound = self.bucket.objects.pop(missing), self.bucket.objects[damaged]
        self.bucket.objects[damaged] = sound[1][:100] + b"?" + sound[1][101:]
        for name in missing, damaged:
            self.assertEqual(self.fetch_error(self.offsets_of(name)[0]), STORAGE_ERROR)
        self.assertIn("trim", self.await_finding("missing_object"))
        self.bucket.objects[damaged] = sound[1]
        first = self.offsets_of(damaged)[0]
        self.do(f"topic trim t --before-offset {first} -y")
        self.assert_same(self.read(), list(enumerate(self.ledger))[first:])
        self.eventually("the finding ends", lambda: "missing_object" not in self.findings())

    def test_expired_keys_are_named_and_new_ones_need_no_restart(self):
        keys = self.home / "keys"
        keys.write_text(f"[default]\naws_access_key_id={KEY}\naws_secret_access_key={SECRET}\n")
        self.begin_offloaded("--bucket-keys", str(keys))
        self.bucket.keys = {KEY: (SECRET, "another token"), "KEY2": ("new", None)}
        self.write(5)
        finding = self.await_finding("bucket_fails")
        self.assertIn("ExpiredToken", finding)
        self.assertNotIn(SECRET, finding + self.nodes[0].log_text())
        self.assertEqual(self.fetch_error(0), STORAGE_ERROR)
        keys.write_text("[default]\naws_access_key_id=KEY2\naws_secret_access_key=new\n")
        self.await_upload()
        self.assert_whole()

    def test_trims_retention_and_deletions_empty_the_bucket_and_nothing_else(self):
        foreign = {"tier/notes/read.me": b"mine", "tier2/t.x/0/1": b"theirs"}
        self.bucket.objects.update(foreign)
        self.begin()
        self.create()
        self.create(topic="other")
        self.do("produce other", stdin="stays\n")
        self.write()
        self.await_upload()
        self.await_upload("other")
        names, others = self.objects(), self.objects("other")
        start = self.offsets_of(names[1])[0] + 3
        self.do(f"topic trim t --before-offset {start} -y")
        self.eventually("the first object goes", lambda: self.objects() == names[1:])
        self.assert_same(self.read(), list(enumerate(self.ledger))[start:])

        self.do("topic alter t --set retention.bytes=500KB -y")
        self.eventually("retention deletes objects", lambda: names[1] not in self.objects(), 3 * HANG_SECONDS)
        self.assertIn(names[-1], self.objects())

        self.do("topic delete t -y")
        self.create()
        self.ledger = []
        self.write(3)
        self.await_upload()
        self.eventually("the old folder is empty", lambda: not set(names) & set(self.objects()))
        self.assertEqual([self.offsets_of(name) for name in self.objects()], [(0, 3)])
        self.assert_whole()
        self.assertEqual(self.objects("other"), others)
        self.assertLessEqual(foreign.items(), self.bucket.objects.items())

    def test_read_committed_gets_no_aborted_message_from_the_bucket(self):
        self.begin()
        self.create()
        self.begin_transaction("one", "t", "aborted").abort_transaction()
        self.begin_transaction("two", "t", "committed").commit_transaction()
        self.ledger = ["committed"]
        self.write()
        self.offload()
        still_open = self.begin_transaction("three", "t", "open")
        self.assert_whole()
        self.assertEqual(self.read()[0], (2, "committed"))
        still_open.abort_transaction()
        self.write(1)
        self.await_upload()
        self.assertFalse([name for name in self.objects() if b"open" in self.bucket.objects[name]])

    def test_only_logs_are_tiered_and_only_with_a_bucket(self):
        self.begin()
        self.create()
        self.do("queue create jobs")
        for line, words in (("topic alter jobs --set remote.storage.enable=true", "be a queue"),
                            (f"topic create c {TIERED} --set cleanup.policy=compact", "be compacted"),
                            ("topic alter t --set cleanup.policy=compact -y", "be compacted"),
                            ("topic alter t --unset remote.storage.enable", "cannot be turned off")):
            with self.subTest(line):
                self.fails(line, REFUSED, words)
        self.begin(options=())
        self.fails(f"topic create t {TIERED}", REFUSED, "--bucket")
        self.assertNotIn("kontiki_tier", self.nodes[0].get("/metrics")[1])


if __name__ == "__main__":
    unittest.main()
