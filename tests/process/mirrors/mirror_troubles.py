"""Each trouble of a source gives a state and a log line. The copy stays as it is, and the other topics go on."""
import shutil
import time
import unittest

from _cluster import UNREACHABLE, free_ports
from _commands import DEGRADED, NOT_FOUND, REFUSED, USAGE
from _metrics import series
from _mirrors import MirrorTest, lines

GRACE_SECONDS = 3.5  # A copy may always be behind for three seconds.


class MirrorTroubles(MirrorTest):
    def test_a_wrong_source_leaves_no_mirror(self):
        target, = self.start_target()
        self.fails(f"mirror create old --from {target.kafka}", REFUSED, "is not created")
        self.fails(f"mirror create old --from 127.0.0.1:{free_ports(1)[0]}", UNREACHABLE, "does not answer")
        self.fails("mirror create old", USAGE, "give --from")
        self.fails("mirror create old --from a:b:c", USAGE, "HOST:PORT")
        self.fails(f"mirror create old --from {target.kafka} --topics (", REFUSED, "expression for topics is not valid")
        self.fails(f"mirror create old --from {target.kafka} --rate 0", USAGE, "above 0")
        self.fails("mirror status old", NOT_FOUND, "does not exist")
        self.assertEqual(self.ask("mirror list"), [])

    def test_a_batch_above_the_bound_of_plain_requests_is_copied(self):
        size = 34 << 20
        self.start_source()
        self.start_target()
        with self.source():
            self.do(f"topic create large -c max.message.bytes={2 * size}")
            self.do("produce large", stdin=b"x" * size + b"\n")
        self.create_mirror()
        self.await_copy("large")
        self.assertEqual(self.do("consume large -e -f %S"), str(size))

    def test_a_compacted_copy_stops_only_if_it_may_have_missed_a_deletion(self):
        self.start_source()
        target, = self.start_target()
        with self.source():
            for topic in "missed", "whole":
                self.do(f"topic create {topic} -p 1 -c cleanup.policy=compact -c segment.bytes=1MiB "
                        "-c delete.retention.ms=0")
                self.send(topic, {"key": "gone", "value": "old"})
        self.create_mirror()
        for topic in "missed", "whole":
            self.await_copy(topic)
        self.assertEqual(target.stop(), 0)
        with self.source():
            self.send("whole", {"key": "new", "value": "v"})
            self.send("missed", {"key": "gone", "value": None})
            for _ in range(3):
                self.do("produce missed -K :", stdin=f"filler:{'v' * 20_000}\n" * 60)
            written = time.monotonic()
            self.eventually("compaction has taken a filler", lambda: len(self.do("consume missed -e -f x")) < 180)
        self.eventually("the copies are behind for too long", lambda: time.monotonic() > written + GRACE_SECONDS)
        target.start()
        target.wait_ready()
        self.assertIn("may keep keys that the source has deleted", self.await_topic("missed", "failing")["reason"])
        self.await_copy("whole")
        self.fails("mirror promote old --topics missed", REFUSED, "missed")
        self.do("topic delete missed --yes")
        self.await_topic("missed", "copying")

    def test_topics_that_are_taken_deleted_or_made_anew(self):
        self.start_source()
        target, = self.start_target()
        self.do("produce taken", stdin="local\n")
        with self.source():
            for topic in ("taken", "deleted", "anew", "sound"):
                self.do(f"produce {topic}", stdin="old\n")
        self.assertIn("taken: This cluster has a topic of that name", self.create_mirror())
        for topic in ("deleted", "anew"):
            self.await_copy(topic)
        with self.source():
            self.do("topic delete deleted")
            self.do("topic delete anew")
            self.do("produce anew", stdin=lines("new", 3))
            self.do("produce sound", stdin="more\n")
        self.await_topic("deleted", "deleted")
        self.await_topic("anew", "made_anew")
        self.await_copy("sound")
        self.assertEqual([self.values(topic) for topic in ("taken", "deleted", "anew")], [["local"], ["old"], ["old"]])
        self.fails("mirror status old", DEGRADED, "The source has a new topic of this name")
        self.assertIn("has stopped topic anew (made_anew)", self.logs())
        self.eventually("the metrics name the stop", lambda: 'mirror="old",topic="anew",state="made_anew"' in series(
            [target], "kontiki_mirror_state"))

        self.fails("mirror promote old", REFUSED, "The copy 'anew' has stopped")
        self.do("topic delete anew")
        self.fails("mirror promote old", REFUSED, "The topic 'taken' has no copy")
        self.do("mirror alter old --topics anew|sound")
        self.do("mirror promote old")
        self.assert_same_messages("anew")

    def test_a_source_that_overtakes_is_cut_back_is_replaced_and_dies(self):
        source, = self.start_source()
        target, = self.start_target()

        def restart(data=None):
            source.kill()
            if data:
                shutil.rmtree(source.data)
                shutil.copytree(data, source.data)
            source.start()
            source.wait_ready()
        with self.source():
            for topic in ("cut", "overtaken"):
                self.do(f"produce {topic}", stdin=lines("first", 2))
        self.create_mirror()
        self.await_copy("overtaken")
        self.assertEqual(target.stop(), 0)
        with self.source():
            self.do("produce overtaken", stdin=lines("second", 5))
            self.do("topic trim overtaken --before-offset 6")
        source.stop()
        shutil.copytree(source.data, self.home / "earlier")
        restart()
        with self.source():
            self.do("produce cut", stdin=lines("lost", 2))
        target.start()
        target.wait_ready()
        for topic in ("cut", "overtaken"):
            self.await_copy(topic)
        self.await_status("the loss is counted", lambda found: found["topics"]["overtaken"]["lost_offsets"] == 4)
        self.assertIn("has lost 4 offsets before 6 in partition 0 of topic overtaken", self.logs())

        # The source's log is longer than the copy again before the mirror sees it.
        target.pause()
        restart(self.home / "earlier")
        restart()
        with self.source():
            self.do("produce cut", stdin=lines("other", 5))
            self.do("produce overtaken", stdin="goes-on\n")
        target.resume()
        stopped = self.await_topic("cut", "cut_back")
        self.assertIn("back to offset 2 or below, and the copy ends at 4", stopped["reason"])
        self.await_copy("overtaken")

        (self.home / "empty").mkdir()
        restart(self.home / "empty")
        with self.source():
            self.do("produce overtaken", stdin=lines("foreign", 20))
        self.await_status("the cluster is another", lambda found: found["state"] == "wrong_cluster")
        source.kill()
        self.await_topic("overtaken", "source_away")
        self.assertIn("does not copy records (source_away)", self.logs())
        self.do("mirror promote old --force")
        self.do("produce overtaken", stdin="new\n")
        self.assertEqual((self.values("cut"), self.values("overtaken")),
                         (["first-0", "first-1", "lost-0", "lost-1"], ["second-4", "goes-on", "new"]))


if __name__ == "__main__":
    unittest.main()
