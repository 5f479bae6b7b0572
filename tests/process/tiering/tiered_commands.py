"""What the commands say and do when a tiered topic's bucket, limits or restore are not in order."""
import select
import threading
import unittest

from _bucket import KEY, SECRET
from _cluster import HANG_SECONDS, Brokers
from _commands import REFUSED, USAGE, hours_ago
from _tiers import TIER, TIERED, TierTest, away

RESTORE = f"restore --bucket {TIER}"


class TieredCommands(TierTest):
    def first_notice(self, process):
        self.assertTrue(select.select([process.stderr], [], [], HANG_SECONDS)[0], "the command says nothing")
        return process.stderr.readline()

    def test_commands_name_the_bucket_when_they_wait_or_give_up(self):
        self.begin_offloaded(1)
        name = self.objects()[1]
        sound = self.bucket.objects.pop(name)
        consumer = self.spawn("consume t --from beginning -e")
        drained = []
        drain = threading.Thread(target=lambda: drained.extend(consumer.stdout))
        drain.start()
        self.assertIn(f"topic trim t -p 0 --before-offset {self.offsets_of(name)[1]}", self.first_notice(consumer))
        self.fails(f"backup {self.home / 'backup'} --records", REFUSED, "the bucket of a tiered topic")
        self.bucket.objects[name] = sound
        self.assertEqual(consumer.wait(HANG_SECONDS), 0)
        drain.join()
        self.assert_same([line.strip() for line in drained], self.ledger)

        self.bucket.trouble = away
        self.lose_cluster()
        self.launch(*self.nodes)
        consumer = self.spawn("consume t --group g --from beginning -e")
        self.fails("topic trim t --before -1d --dry-run", REFUSED, "the bucket of a tiered topic")
        self.assertIn(TIER, self.first_notice(consumer))

    def test_a_restore_leaves_out_what_was_trimmed_before_the_backup(self):
        self.begin()
        self.create()
        self.write()
        self.await_upload()
        self.bucket.trouble = lambda request, serve: away(request, serve) if request.command == "DELETE" else serve()
        start = self.offsets_of(self.objects()[1])[0] + 7
        self.do(f"topic trim t --before-offset {start} -y")
        self.do(f"backup {self.home / 'backup'} --no-records")
        self.lose_cluster()
        self.bucket.mend()
        self.assertEqual(self.offsets_of(self.objects()[0])[0], 0)
        self.begin()
        self.assertEqual(self.ask(f"restore {self.home / 'backup'} --bucket {TIER}")["messages"], 1200 - start)
        self.assertEqual(self.describe(self.nodes, "t")[0]["earliest"], start)
        self.assert_same(self.read(), list(enumerate(self.ledger))[start:])

    def test_a_restored_topic_has_no_timestamp_of_a_trimmed_message(self):
        self.begin()
        self.create()
        base = hours_ago(1)
        self.send("t", *({"value": "v", "timestamp_ms": base + ms} for ms in (9000, 1000, 2000, 3000)))
        self.await_upload()
        self.do("topic trim t --before-offset 1 -y")
        self.do(f"backup {self.home / 'backup'} --no-records")
        folder = self.objects()[0].split("/")[1]
        self.fails(f"restore {self.home / 'backup'} --bucket {TIER} --topic t --as u", 0, f"{TIER}/{folder}/,")
        for ms, offset in (1500, 2), (5000, -1):
            self.assertEqual(int(self.kcat(self.at[1], "-Q", "-t", f"u:0:{base + ms}").split()[-1]), offset)

    def test_an_incomplete_restore_cannot_be_promoted(self):
        self.begin()
        self.create()
        self.write()
        self.await_upload()
        self.lose_cluster()
        last = self.objects()[-1]
        sound = self.bucket.objects[last]
        self.bucket.objects[last] = sound[:100] + b"?" + sound[101:]
        self.begin()
        self.assertNotEqual(self.attempt(RESTORE)[0], 0)
        self.assertRegex(self.do("mirror list"), "restore-t +a bucket")
        self.fails("mirror promote restore-t --force -y", REFUSED, "Run that command again")
        self.bucket.objects[last] = sound
        self.do(RESTORE)
        self.assert_whole()

    def test_wrong_limits_and_keys_are_refused_early(self):
        self.begin()
        self.fails(f"topic create t {TIERED} --set local.retention.ms=30d", REFUSED, "above retention.ms=604800000")
        self.create("--set local.retention.ms=30d --set retention.ms=365d")
        keys = self.home / "keys"
        check = ("server", "--check", "--bucket", TIER, "--bucket-keys", str(keys))
        code, _, err = Brokers.try_kontiki(*check)
        self.assertEqual(code, USAGE)
        self.assertIn("--bucket-keys names no file", err)
        keys.write_text(f"[default]\naws_access_key_id={KEY}\naws_secret_access_key={SECRET}\n")
        self.assertEqual(Brokers.try_kontiki(*check)[0], 0)
        self.set_variables()
        self.assertIn("needs keys", Brokers.try_kontiki(*check[:-2])[2])


if __name__ == "__main__":
    unittest.main()
