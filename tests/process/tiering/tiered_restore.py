"""`kontiki restore --bucket`, and backups of tiered topics."""
import threading
import unittest

from _bucket import error
from _cluster import HANG_SECONDS
from _commands import DAMAGED, DEGRADED, NOT_DELIVERED, NOT_FOUND, REFUSED, USAGE, hours_ago
from _gaps import GAP, LONG_GAP, skip_offsets
from _tiers import SMALL, TIER, WITH_BUCKET, TierTest, away

RESTORE = f"restore --bucket {TIER}"


class Restores(TierTest):
    def setUp(self):
        super().setUp()
        self.begin()
        self.create("--set retention.ms=30d")
        self.write()
        self.await_upload()
        self.backup = self.home / "backup"

    def move_on(self, options=WITH_BUCKET):
        """Returns what the lost cluster had."""
        had = self.read()
        self.lose_cluster()
        self.bucket.mend()
        self.begin(options=options)
        return had

    def stop_uploads(self):
        self.bucket.trouble = lambda request, serve: away(request, serve) if request.command == "PUT" else serve()

    def test_offsets_stay_across_transactions_and_gaps(self):
        self.begin_transaction("one", "t", "aborted").abort_transaction()
        self.begin_transaction("two", "t", "committed").commit_transaction()
        self.do("topic alter t --partitions 3")
        self.do("produce t -p 2", stdin="third\n")
        skip_offsets(self.nodes, "t", LONG_GAP)
        self.write(10)
        skip_offsets(self.nodes, "t", LONG_GAP)
        self.await_upload()
        old_end = self.ends(self.nodes, "t")[0]
        had, before = self.move_on(), {name: self.bucket.objects[name] for name in self.objects()}
        self.assertIn((1202, "committed"), had)

        self.assertIn("would read", self.do(f"{RESTORE} --dry-run"))
        self.assertEqual(self.ask("topic list"), [])
        result = self.ask(RESTORE)
        self.assertEqual((result["messages"], result["objects"]), (len(had) + 1, len(before)))
        self.assert_same(self.read("-o", "beginning", "-X", "isolation.level=read_uncommitted"), had)
        self.assertEqual(self.read(partition=2), [(0, "third")])
        self.do("produce t -p 0", stdin="new\n")
        self.assertGreaterEqual(self.read()[-1][0], old_end + GAP)
        self.assertEqual(self.settings("t")["retention.ms"], "-1")
        self.assertEqual(self.ask("mirror list"), [])
        self.await_upload()
        self.assertLessEqual(before.items(), self.bucket.objects.items())
        self.do("cluster health --wait")
        self.fails(RESTORE, REFUSED, "exists already")

    def test_the_backup_gives_settings_groups_and_the_messages_behind_the_objects(self):
        self.do("consume t -g readers --from beginning -n 500")
        self.do("group alter workers --set share.auto.offset.reset=earliest")
        self.do("consume t --at-most-once --share workers -n 1190")
        self.do("produce plain", stdin="local\n")
        self.stop_uploads()
        self.write(30)
        code, out, err = self.attempt(f"backup {self.backup} --records --backup-tiered false")
        self.assertEqual((code, err), (0, ""))
        self.assertIn("31 messages", out)
        settings, had = self.settings("t"), self.move_on()

        self.fails(f"restore {self.backup}", USAGE, "only --bucket")
        self.assertEqual(self.ask(f"restore {self.backup} --bucket {TIER}")["messages"], 1231)
        self.assert_same(self.read(), had)
        self.assertEqual(self.settings("t"), settings)
        self.assertEqual(self.values("plain"), ["local"])
        self.assertEqual(self.offsets("readers"), [500])
        self.assert_same(self.values("t --share workers"), self.ledger[1190:])

    def test_an_older_backup_gets_later_messages_and_topics(self):
        self.do(f"backup {self.backup} --no-records")
        self.write(300)
        self.create(topic="later")
        self.do("produce later", stdin="late\n")
        self.await_upload()
        self.await_upload("later")
        had = self.move_on()
        self.do(f"restore {self.backup} --bucket {TIER}")
        self.assert_same(self.read(), had)
        self.assertEqual(self.values("later"), ["late"])

    def test_a_whole_backup_warns_and_needs_no_bucket(self):
        self.offload()
        code, _, err = self.attempt(f"backup {self.backup} --records")
        self.assertEqual(code, 0, err)
        self.assertIn("in their bucket (1.2 MiB); --backup-tiered false", err)
        had, before = self.move_on(), self.objects()
        self.do(f"restore {self.backup}")
        self.await_upload()
        self.assertGreater(len(self.objects()), len(before))
        self.move_on(options=())
        self.fails(f"restore {self.backup}", 0, "is not tiered here")
        self.assert_same(self.read(), had)

    def test_the_brokers_backups_obey_the_flag(self):
        broker, = self.nodes
        for flag, messages in ("true", 1200), ("false", 0):
            broker.stop()
            broker.options = [*SMALL, *WITH_BUCKET, "--backup-to", f"{self.backup}-{flag}", "--backup-tiered", flag]
            self.launch(broker)
            saved = f"and {messages} messages in {self.backup}-{flag}"
            self.eventually(saved, lambda saved=saved: saved in broker.log_text())
            self.assertEqual(broker.log_text().count("--backup-tiered false leaves them out"), 1)

    def test_a_killed_restore_goes_on(self):
        self.write(6000)
        self.await_upload()
        last, reached, released = self.objects()[-1], threading.Event(), threading.Event()
        self.addCleanup(released.set)

        def hang_at_last(request, serve):
            if request.path.endswith(last):
                reached.set()
                released.wait(HANG_SECONDS)
            return serve()
        had = self.move_on()
        self.bucket.trouble = hang_at_last
        restore = self.spawn(RESTORE)
        self.assertTrue(reached.wait(HANG_SECONDS))
        restore.kill()
        released.set()
        self.assertTrue(0 < self.ends(self.nodes, "t")[0] < len(had))
        self.fails("produce t", NOT_DELIVERED, "read-only", stdin="early\n")
        self.assertIn("run it again", self.do("mirror status restore-t"))
        # The new topic now has a folder of its own.
        self.await_upload()
        self.fails("cluster health", DEGRADED, "restore")
        self.assertIsNone(self.ask(RESTORE)["messages"])
        self.do("cluster health --wait")
        self.assert_same(self.read(), had)
        self.assertNotIn("no-source", self.nodes[0].log_text())

    def test_missing_and_damaged_objects_are_skipped_only_on_request(self):
        had = self.move_on()
        missing, damaged = self.objects()[1], self.objects()[3]
        del self.bucket.objects[missing]
        first, end = self.offsets_of(missing)
        self.fails(RESTORE, DAMAGED, f"lacks the offsets {first} to {end - 1} of partition 0")
        self.assertEqual(self.ask("topic list"), [])
        self.bucket.objects[damaged] = b"?" + self.bucket.objects[damaged][1:]
        self.fails(f"{RESTORE} --skip-missing", 0, f"{damaged} is damaged")
        lost = {*range(first, end), *range(*self.offsets_of(damaged))}
        self.assert_same(self.read(), [one for one in had if one[0] not in lost])

    def test_a_damaged_object_stops_the_restore_until_it_is_mended(self):
        had = self.move_on()
        name = self.objects()[2]
        sound, self.bucket.objects[name] = self.bucket.objects[name], self.bucket.objects[name][:-1]
        self.fails(RESTORE, DAMAGED, f"{name} is damaged")
        self.bucket.objects[name] = sound
        self.do(RESTORE)
        self.assert_same(self.read(), had)

    def test_a_backup_notices_that_the_bucket_has_lost_its_part(self):
        self.do(f"backup {self.backup} --records --backup-tiered false")
        self.move_on()
        self.bucket.objects.clear()
        self.fails(f"restore {self.backup} --bucket {TIER}", DAMAGED, "lacks the offsets 0 to 1199")

    def test_the_user_chooses_among_topics_with_one_name(self):
        old_id, had = self.ask("topic describe t")[0]["id"], self.move_on()
        self.create()
        self.do("produce t", stdin="anew\n")
        self.await_upload()
        self.fails(f"{RESTORE} --topic t --as old", USAGE, f"--topic-id={old_id} has")
        self.do(f"{RESTORE} --topic t --as old --topic-id={old_id}")
        self.assert_same(self.read(topic="old"), had)
        self.assertEqual(self.values("t"), ["anew"])

    def test_a_trim_keeps_its_start_and_expired_objects_take_a_choice(self):
        self.do(f"topic trim t --before-offset {self.offsets_of(self.objects()[2])[0]} -y")
        self.eventually("the objects go", lambda: self.offsets_of(self.objects()[0])[0] > 0)
        self.create("--set retention.ms=1h", topic="aged")
        self.send("aged", {"value": "old", "timestamp_ms": hours_ago(2)})
        self.await_upload("aged")
        self.do(f"backup {self.backup} --no-records")
        start = self.describe(self.nodes, "t")[0]["earliest"]
        self.eventually("all trimmed objects go", lambda: self.offsets_of(self.objects()[0])[0] == start)
        had = self.move_on()
        self.fails(f"restore {self.backup} --bucket {TIER}", REFUSED, "'aged' has only messages older")
        self.do(f"restore {self.backup} --bucket {TIER} --topic t --as fresh")
        self.assertEqual(self.settings("fresh")["retention.ms"], str(30 * 86_400_000))
        self.do(f"restore {self.backup} --bucket {TIER} --keep-expired")
        self.assertEqual(self.describe(self.nodes, "t")[0]["earliest"], start)
        self.assert_same(self.read(), had)
        self.assertEqual(self.settings("aged")["retention.ms"], "-1")

    def test_wrong_input_changes_nothing(self):
        had = self.move_on(options=())
        for line, code, words in (("restore", USAGE, "FOLDER is required"),
                                  ("restore --bucket folder", USAGE, "s3://"),
                                  ("restore --bucket s3://safe/other", NOT_FOUND, "no objects of tiered topics"),
                                  (f"{RESTORE} --topic u", NOT_FOUND, "no objects of topic 'u'"),
                                  (f"{RESTORE} --topic-id x", NOT_FOUND, "names no folder"),
                                  (f"{RESTORE} -r 2", USAGE, "default replication factor of 1"),
                                  (f"{RESTORE} --topic t --merge", USAGE, "--merge"),
                                  (f"backup {self.backup} --no-records --backup-tiered false", USAGE, "excludes")):
            with self.subTest(line):
                self.fails(line, code, words)
        self.assertEqual(self.ask("topic list"), [])
        # A drill needs neither a broker with a bucket, nor the right to write.
        self.bucket.trouble = lambda request, serve: serve() if request.command == "GET" else error(403, "AccessDenied")
        self.fails(RESTORE, 0, "is not tiered here")
        self.assert_same(self.read(), had)


if __name__ == "__main__":
    unittest.main()
