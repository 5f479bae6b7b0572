"""A promotion is checked before it is made, and teams move one by one."""
import json
import shutil
import threading
import unittest

from confluent_kafka import Consumer, Producer, TopicPartition

from _cluster import HANG_SECONDS, free_ports
from _commands import DEGRADED, REFUSED, USAGE
from _mirrors import MirrorTest, lines


class MirrorTeams(MirrorTest):
    def check(self, flags=""):
        code, out, err = self.attempt(f"mirror check old {flags} --json")
        self.assertIn(code, (0, DEGRADED), err)
        found = json.loads(out)
        self.assertEqual(found["ok"], code == 0)
        return {(one["verdict"], one["kind"], one["name"]): one["message"] for one in found["lines"]}

    def consumer(self, group):
        made = Consumer({"bootstrap.servers": self.at[1], "group.id": group, "enable.auto.commit": False})
        self.addCleanup(made.close)
        return made

    def test_one_team_moves_while_another_writes(self):
        self.start_source()
        self.start_target(options=("--group.initial.rebalance.delay.ms", "0"))
        with self.source():
            self.do("queue create jobs")
            for topic in ("billing-in", "shop", "tmp-1"):
                self.do(f"produce {topic}", stdin=lines("first", 5))
            self.do("group reset-offsets audit -t billing-in -t shop --to-earliest")
        self.create_mirror("--exclude", "tmp.*")
        self.eventually("the group has its offsets", lambda: self.committed("audit") == [0, 0])
        self.assertRegex(self.do("queue list"), "jobs .* copy")
        self.assertEqual(self.attempt("mirror promote old --topics", "")[0], USAGE)
        for verb, code in (("check", DEGRADED), ("promote", REFUSED), ("promote --force", REFUSED)):
            self.fails(f"mirror {verb} old --topics billing*", code, "'billing.*' would match")
        self.fails("mirror promote old --topics jobs", REFUSED, "moves messages to 'dlq.jobs'")
        member = self.consumer("audit")
        member.commit(offsets=[TopicPartition("billing-in", 0, 3)], asynchronous=False)
        stopped = threading.Event()

        def write():
            producer = Producer({"bootstrap.servers": self.source_at[1]})
            while not stopped.wait(0.02):
                producer.produce("shop", "more")
            self.assertEqual(producer.flush(HANG_SECONDS), 0)
        with self.background(write):
            try:
                self.eventually("the producer writes", lambda: self.ranges("shop")[0][1] > 5)
                self.assertLessEqual({("problem", "producer", "shop"), ("warning", "topic", "tmp-1"),
                                      ("ok", "topic", "billing-in"), ("warning", "group", "audit")}, set(self.check()))
                self.fails("mirror promote old", REFUSED, "'shop' is still written to")
                self.assertIn("1 topic can", self.do("mirror promote old --topics billing.*"))
            finally:
                stopped.set()
        self.do("produce billing-in", stdin="new\n")
        self.assertIn("mirror", self.attempt("produce shop", stdin="refused\n")[2])
        self.assertEqual(self.status()["topics"]["billing-in"]["promoted_at_offsets"], [5])
        member.subscribe(["billing-in"])
        self.assertEqual(self.eventually("the member reads", lambda: member.poll(0.1)).offset(), 3)
        with self.source():
            self.do("produce billing-in", stdin="forgotten\n")
            self.do("group reset-offsets audit -t billing-in -t shop --to-latest")
        said = self.do("mirror promote old")
        self.assertLess(said.index("the source has 1 later offset,"), said.index("promoted mirror"))
        self.assertEqual(self.committed("audit"), [3, len(self.assert_same_messages("shop"))])

        self.do("mirror delete old")
        self.create_mirror()
        self.fails("mirror promote old", REFUSED, "'billing-in' was promoted before")
        self.assertIn("'billing.*' would match", self.do("mirror alter old --exclude billing"))
        self.do("mirror alter old --exclude billing.*")
        self.assertIn("1 topic can", self.do("mirror promote old"))

    def test_a_member_without_an_offset_blocks_and_a_schedule_does_not(self):
        self.start_source()
        self.start_target(options=("--group.initial.rebalance.delay.ms", "0"))
        with self.source():
            self.do("queue create jobs")
            self.do("schedule create tick --queue jobs --every 500ms --value go")
            self.do("produce orders", stdin="unread\n")
        self.create_mirror()
        early = self.consumer("early")
        early.subscribe(["orders"])
        self.eventually("the member has its partition", lambda: (early.poll(0.1), early.assignment())[1])
        with self.source():
            self.do("group reset-offsets early -t orders --to-earliest")
        self.assertIn(("ok", "schedule", "tick"), self.check())
        self.fails("mirror promote old", REFUSED, "They may skip messages")
        early.close()
        self.do("mirror promote old")
        self.assertEqual(self.committed("early"), [0])

    def test_one_partition_stops_and_a_forced_promotion_notes_its_cut(self):
        source, = self.start_source()
        target, = self.start_target()

        def start(broker):
            broker.start()
            broker.wait_ready()
        with self.source():
            self.do("topic create other")
            self.do("topic create orders -p 2")
            self.do("produce orders -p 0", stdin="kept\n")
            source.stop()
            shutil.copytree(source.data, self.home / "earlier")
            start(source)
            self.do("produce orders -p 0", stdin="only-here\n")
        self.create_mirror()
        self.await_copy("orders")
        source.kill()
        shutil.rmtree(source.data)
        shutil.copytree(self.home / "earlier", source.data)
        start(source)
        self.await_status("one partition stops", lambda found: found["topics"]["orders"]["stopped_partitions"] == [0])
        target.kill()
        start(target)
        with self.source():
            for partition in (0, 1):
                self.do(f"produce orders -p {partition}", stdin=lines("later", 3))
            self.do("group reset-offsets readers -t orders --to-latest")
        self.eventually("the other partition goes on", lambda: 3 in (self.committed("readers") or ()))
        self.eventually("health names the mirror", lambda: "mirror old (cut_back)" in self.do("cluster health"))
        self.assertIsNone(self.status()["lag"])
        self.assertIn("0:2 1:3", self.do("mirror promote old --topics orders --force"))
        self.eventually("health has forgotten it", lambda: "mirror old" not in self.do("cluster health"))
        source.kill()
        self.assertIsNone(self.await_topic("other", "source_away")["lag"])
        self.assertEqual(list(self.check()), [("problem", "source", "")])

    def test_a_source_that_advertises_this_cluster_is_not_promoted(self):
        target, = self.start_target()
        door = f"127.0.0.1:{free_ports(1)[0]}"
        self.start_source(options=("--external", door, "--external-advertised", target.kafka))
        with self.source():
            self.do("produce orders", stdin="one\n")
        self.do(f"mirror create old --from {door}")
        self.fails("mirror promote old", REFUSED, f"advertises its broker 1 at {target.kafka}")


if __name__ == "__main__":
    unittest.main()
