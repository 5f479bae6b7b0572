"""After a restore no follower starts early, and the counts, results and redrives of batches work."""
import json
import signal
import unittest

from _commands import NOT_DELIVERED
from _flow_site import FlowTest, follower, members
from _gaps import GAP, SKIP_OFFSETS, skip_offsets
from _gate import PRODUCE, GateTest

SET_FACTS, ALTER_CONFIGS = 32054, 44


def crc32c(data):
    crc = 0xffffffff
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82f63b78 * (crc & 1)
    return crc ^ 0xffffffff


def edit_manifest(saved, change):
    manifest = json.loads((saved / "cluster.json").read_text())
    change(manifest, next(one for one in manifest["topics"] if one["topic"] == "q"))
    (saved / "cluster.json").write_text(json.dumps(manifest))


def keep_records(saved, *ids):
    """A broker needs minutes to free finished jobs beside unfinished ones. This leaves what a backup then has."""
    file = saved / "records" / "q.jsonl"
    lines = [line for line in file.read_bytes().splitlines() if json.loads(line)["value"] in ids]
    file.write_bytes(b"".join(line + b"\n" for line in lines))
    edit_manifest(saved, lambda _, queue: queue.update(records=len(lines), crc32c=crc32c(b"".join(lines))))


class Restored(FlowTest):
    def restore(self, saved, count=1):
        for broker in self.nodes:
            broker.kill()
        self.new_site(count)
        self.do(f"restore {saved} -r {count}")

    def test_offsets_are_kept_and_a_second_backup_moves_them(self):
        self.start()
        batches = self.fill()
        saved = self.save()
        self.assertEqual(json.loads((saved / "cluster.json").read_text())["version"], 7)
        self.restore(saved, 3)
        self.assertEqual(self.job("join")["offset"], self.offsets_of_flow["join"])
        self.do("queue pause q")
        self.add([{"value": "new", "id": "new"}])
        self.do("queue job cancel q new")
        again = self.save("again")
        self.do("queue resume q")
        self.finish_filled(batches)

        self.restore(again, 3)
        self.do("queue resume q")
        self.assertGreater(self.job("join")["offset"], GAP)
        self.finish_filled(batches)

    def test_members_whose_records_are_gone(self):
        self.start(count=1)
        batches = self.fill()
        self.do(f"topic trim --force q --before-offset {self.offsets_of_flow['b']} --yes")
        kept = self.save("kept")
        skip_offsets(self.nodes, "q")
        self.take()
        for saved, is_moved in (kept, False), (self.save("moved"), True):
            with self.subTest(saved.name):
                self.restore(saved)
                self.assertEqual(self.job("join")["offset"] > GAP, is_moved)
                self.finish_filled(batches)

    def test_members_are_gone_behind_and_between_the_records(self):
        self.start(count=1)
        self.add(members("1", "a", "b"), follower("join", "1"), members("1", "c", "d", "e"))
        jobs = self.take("a", "b", "c", "d", "e")
        self.accept(jobs, "a", "c", "e")
        between = self.save("between")
        keep_records(between, "b", "join", "d")
        self.accept(jobs, "d")
        behind = self.save("behind")
        keep_records(behind, "b", "join")
        for saved, unfinished in (behind, ["b"]), (between, ["b", "d"]):
            with self.subTest(saved.name):
                self.restore(saved)
                self.await_counts("1", unfinished=len(unfinished), accepted=5 - len(unfinished))
                self.work(" ".join(unfinished), "join")
                self.assertEqual(self.results("1"), ["a", "b", "c", "d", "e"])

    def test_another_name(self):
        self.start()
        batches = self.fill()
        self.do(f"restore {self.save()} --topic q --as other")
        self.queue = "other"
        self.finish_filled(batches)
        self.queue = "q"
        self.assertEqual(self.batches(), batches)
        self.take()

    def test_followers_wait_if_the_backup_may_lack_members(self):
        self.start(count=1)
        self.add(members("1", "a"), follower("join", "1"))
        saved = self.save()
        edit_manifest(saved, lambda manifest, _: manifest["lacks"].append(
            {"kind": "too_slow", "topic": "q", "message": "the backup may lack jobs"}))
        self.new_site(1)
        self.fails(f"restore {saved}", NOT_DELIVERED, "wait for `kontiki queue job run`")
        self.work("a")
        self.take()
        self.do("queue job run q join")
        self.work("join")

    def test_batches_are_saved_also_after_the_end_of_the_rule(self):
        self.start(count=1)
        self.do("queue create plain")
        self.add(members("1", "a"), follower("join", "1"))
        self.do("topic alter q --unset queue.batches")
        without_rule = self.save("without-rule")
        self.do(f"backup {self.home}/plain --records --topic plain")
        self.assertLess(json.loads((self.home / "plain" / "cluster.json").read_text())["version"], 6)

        self.restore(without_rule)
        jobs = self.take_until("a")
        self.assert_waiting("join")
        self.accept(jobs)
        self.take_until("join")


class Killed(FlowTest, GateTest):
    def restore_until(self, saved, is_last):
        """Kills the restore before the first request for which `is_last` holds."""
        def hook(key, request):
            if is_last(key, request):
                self.process.kill()
                self.process.wait()
        return self.gated(f"restore {saved}", hook)[0]

    def go_to_gated(self):
        self.go_to([self.start_gated()])

    def test_it_is_killed_before_each_page_of_facts_and_each_setting(self):
        self.start(count=1)
        batches = self.fill()
        saved, seen = self.save(), set()
        self.go_to_gated()

        def is_new(key, request):
            change = key in (SET_FACTS, ALTER_CONFIGS) and request[8:] not in seen
            seen.add(request[8:])
            return change
        kills = 0
        while (code := self.restore_until(saved, is_new)) == -signal.SIGKILL:
            kills += 1
            self.assertLess(kills, 50)
        self.assertEqual(code, 0)
        self.assertGreater(kills, 5)
        self.finish_filled(batches)

    def test_it_is_killed_behind_each_gap_between_the_records(self):
        self.start(count=1)
        self.add(members("1", *"abcde"), follower("join", "1"))
        self.accept(self.take(*"abcde"), "b", "d")
        saved, seen = self.save(), set()
        keep_records(saved, "a", "c", "e", "join")
        self.go_to_gated()

        def is_new(key, request):
            if key not in (SKIP_OFFSETS, PRODUCE) or len(seen) == 5:
                return False
            change = request[8:] if key == SKIP_OFFSETS else self.ends(self.nodes, "q")[0]
            return change not in seen and not seen.add(change)
        while (code := self.restore_until(saved, is_new)) == -signal.SIGKILL:
            pass
        self.assertEqual((code, len(seen)), (0, 5))
        self.assertEqual(self.values("q"), ["a", "c", "e", "join"])
        self.work("a c e", "join")
        self.assertEqual(self.results("1"), list("abcde"))

    def test_a_continued_restore_keeps_the_work_since_the_queue_has_started(self):
        self.start(count=1)
        self.add(members("1", "a", "b"), follower("join", "1"))
        self.do("quota set --user shop --produce 1MB")
        saved = self.save()
        self.go_to_gated()
        self.assertEqual(self.restore_until(saved, lambda _, request: b"producer_byte_rate" in request),
                         -signal.SIGKILL)
        jobs = self.take("a", "b")
        self.accept(jobs, "a")
        self.await_counts("1", unfinished=1, accepted=1)
        self.do(f"restore {saved}")
        self.assertEqual(self.counts("1"), (1, 1, 0))
        self.accept(jobs, "b")
        self.work("join")


if __name__ == "__main__":
    unittest.main()
