"""A mirror copies a Kontiki with the same offsets, follows it, and is promoted."""
import threading
import time
import unittest

from confluent_kafka import Consumer, Producer

from _cluster import HANG_SECONDS, wait_until
from _commands import NOT_FOUND, REFUSED, hours_ago
from _http import Http
from _metrics import series
from _mirrors import MirrorTest, lines

NO_DELAY = ("--group.initial.rebalance.delay.ms", "0")


class Mirroring(MirrorTest):
    def test_messages_settings_starts_and_offsets_follow_until_the_promotion(self):
        self.start_source(options=(*NO_DELAY, "--default-retention", "400d"))
        target, = self.start_target(options=NO_DELAY)
        with self.source():
            self.do("topic create orders -p 2 --set segment.ms=1d")
            self.do("produce orders -p 0", stdin=lines("trimmed", 5))
            self.do("topic trim orders -p 0 --before-offset 3")
            self.send("orders -z zstd", {"partition": 1, "key": "k", "value": "old", "timestamp_ms": hours_ago(24 * 30),
                                         "headers": [{"name": "h", "value": "1"}]})
            self.begin_transaction("aborts", "orders", "never").abort_transaction()
            self.begin_transaction("commits", "orders", "kept").commit_transaction()
            self.do("group reset-offsets readers -t orders --to-latest")
            self.do("topic create unwanted")
        self.assertIn("with 1 topic", self.create_mirror("--topics", "orders|late.*"))
        self.await_copy("orders")
        self.assertEqual([one["value"] for one in self.assert_same_messages("orders")],
                         ["trimmed-3", "trimmed-4", "kept", "old"])
        self.assertEqual(self.settings("orders")["retention.ms"], str(400 * 86_400_000))
        self.assertNotEqual(self.attempt("produce orders", stdin="refused\n")[0], 0)
        self.fails("topic describe unwanted", NOT_FOUND, "does not exist")
        self.eventually("the group has its offsets", lambda: self.committed("readers") == [9, 1])

        with self.source():
            self.do("topic create later")
            self.do("produce later", stdin="first\n")
            self.do("topic alter orders --partitions 3 --set retention.ms=500d --unset segment.ms --yes")
            self.do("produce orders -p 2", stdin="third\n")
            self.do("topic trim orders -p 0 --before-offset 4")
            self.do("group reset-offsets readers -t orders --to-earliest")
        for topic in ("orders", "later"):
            self.await_copy(topic)
            self.assert_same_messages(topic)
        self.assertEqual(self.settings("orders")["retention.ms"], str(500 * 86_400_000))
        self.assertEqual(self.settings("orders")["segment.ms"], str(7 * 86_400_000))
        self.eventually("the group has gone back", lambda: self.committed("readers") == [4, 0, 0])
        status = self.await_status("no lag is left", lambda found: found["lag"] == 0)
        self.assertEqual({name: one["state"] for name, one in status["topics"].items()},
                         {"later": "copying", "orders": "copying"})
        self.assertEqual(self.ask("mirror list")[0]["topic_count"], 2)
        self.assertEqual(series([target], "kontiki_mirror_lag_messages"),
                         {'mirror="old",topic="later"': 0, 'mirror="old",topic="orders"': 0})
        self.fails("mirror delete old", REFUSED, "Promote it first")

        with self.source():
            stuck = self.begin_transaction("stuck", "orders", "open")
        self.fails("mirror promote old", REFUSED, "open transaction in partition 0 of the topic 'orders'")
        stuck.commit_transaction()
        with self.source():
            self.assertEqual(len(self.values("orders -g readers")), 5)
            self.do("produce orders -p 1", stdin="last\n")
        self.assertIn("promoted mirror old: 2 topics", self.do("mirror promote old"))
        self.assert_same_messages("orders")
        self.do("produce orders -p 1", stdin="new\n")
        self.assertEqual(self.values("orders -g readers"), ["last", "new"])
        self.assertEqual(self.ask("mirror promote old")["state"], "promoted")
        self.do("mirror delete old")
        self.assertEqual((self.ask("mirror list"), self.values("later")), ([], ["first"]))

    def test_brokers_are_killed_on_both_sides(self):
        sources = self.start_source(3, NO_DELAY)
        targets = self.start_target(3, NO_DELAY)
        with self.source():
            self.do("topic create events -p 6 -r 3")
        self.create_mirror()
        stopped, acknowledged = threading.Event(), []

        def produce():
            producer = Producer({"bootstrap.servers": self.source_at[1], "enable.idempotence": True, "log_level": 0})
            number = 0
            while not stopped.wait(0.02):
                for number in range(number + 1, number + 7):
                    producer.produce("events", str(number), partition=number % 6,
                                     on_delivery=lambda error, _: acknowledged.append(error))
                producer.poll(0)
            self.assertEqual(producer.flush(HANG_SECONDS), 0)

        def await_progress():
            before = self.ends(targets, "events")
            self.eventually("each partition gets more",
                            lambda: all(now > then for now, then in zip(self.ends(targets, "events"), before)))
        with self.background(produce):
            try:
                await_progress()
                steward = next(one for one in targets if 'mirror="old",state="copying"' in
                               series([one], "kontiki_mirror_state"))
                for victim in (sources[0], steward):
                    victim.kill()
                    await_progress()
            finally:
                stopped.set()
        self.assertEqual(set(acknowledged), {None})
        with self.source():
            first = self.values("events -g readers -n 50")
        self.do("mirror promote old")
        self.assertEqual(len(self.assert_same_messages("events")), len(acknowledged))
        self.assertEqual(sorted(map(int, first + self.values("events -g readers"))),
                         list(range(1, len(acknowledged) + 1)))

    def test_a_slow_copy_cuts_offsets_to_its_end_and_a_group_in_use_is_left_alone(self):
        self.start_source(options=NO_DELAY)
        self.start_target(options=NO_DELAY)
        with self.source():
            self.do("topic create big")
            for _ in range(4):
                self.do("produce big", stdin="x" * 100_000 + "\n")
            self.do("group reset-offsets done -t big --to-latest")
        self.create_mirror("--rate", "1KiB")
        self.eventually("the offset is the copy's end", lambda: self.committed("done") == [1])
        self.assertEqual(self.await_topic("big", "copying")["lag"], 3)
        member = Consumer({"bootstrap.servers": self.at[1], "group.id": "busy", "enable.auto.commit": False,
                           "auto.offset.reset": "earliest"})
        self.addCleanup(member.close)
        member.subscribe(["big"])
        member.commit(wait_until("the member reads", lambda: member.poll(0.1), HANG_SECONDS), asynchronous=False)
        with self.source():
            self.do("group reset-offsets busy -t big --to-latest")
        self.do("mirror alter old --rate unlimited")
        self.eventually("the offset follows the copy", lambda: self.committed("done") == [4])
        self.await_status("the group is named", lambda found: "'busy' is in use" in "".join(found["notes"]))
        self.assertEqual(self.committed("busy"), [1])

    def test_a_promoted_queue_has_exactly_the_unfinished_jobs(self):
        source, = self.start_source()
        target, = self.start_target()
        theirs, ours = Http(source), Http(target)

        def take(http, count, topic="jobs", group="jobs"):
            jobs = []

            def has_all():
                query = f"max={count - len(jobs)}&wait=1s&lock=1h"
                jobs.extend(http.post(f"/queues/{topic}/{group}/take?{query}")["messages"])
                return len(jobs) == count
            wait_until(f"{count} jobs are taken", has_all, HANG_SECONDS)
            return {job["value"]: job for job in jobs}

        def counts():
            return [self.ask("queue describe jobs")[state] for state in ("ready", "locked", "waiting", "dead")]
        with self.source():
            self.do("queue create jobs --backoff 1h --tries 7")
            self.do("produce jobs", stdin="backs-off\naccepted\nlocked\ndropped\nopen-letter\nreleased\n")
            jobs = take(theirs, 6)
            for value, verdict in (("backs-off", "release"), ("accepted", "accept"), ("dropped", "reject"),
                                   ("open-letter", "reject"), ("released", "release?wait=0s")):
                theirs.post(f"/queues/jobs/jobs/{verdict}", {"receipts": [jobs[value]["receipt"]]})
            self.do("produce jobs --delay 5h", stdin="delayed\n")
            self.do("produce jobs", stdin="fresh\n")
            wait_until("the jobs have their states", lambda: counts() == [2, 1, 2, 2])
            letters = {one["value"]: one for one in self.messages("dlq.jobs")}
            self.do(f"dlq drop dlq.jobs --offset {letters['dropped']['offset']} --yes")
            self.do("topic create due")
            self.do("topic create waits --set delivery.topic=due")
            self.do("produce waits --delay 1ms", stdin="delivered\n")
            self.do("produce waits --delay 5h -H x-opt-delivery-id=gone", stdin="cancelled\n")
            self.do("produce waits --delay 5h", stdin="waiting\n")
            wait_until("one message is delivered", lambda: self.values("due") == ["delivered"])
            self.do("topic delayed waits --cancel gone")
            self.do("group alter helpers --set share.auto.offset.reset=earliest --set share.delivery.count.limit=9")
            self.do("produce plain", stdin="done\nopen\n")
            done = take(theirs, 2, "plain", "helpers")["done"]
            theirs.post("/queues/plain/helpers/accept", {"receipts": [done["receipt"]]})
        self.create_mirror()
        self.await_copy("jobs")
        self.eventually("the jobs have their states", lambda: counts() == [3, 0, 2, 1])
        status, answer = ours.ask("POST", "/queues/jobs/jobs/take?wait=0s")
        self.assertFalse(status == 200 and answer["messages"])

        self.do("mirror promote old")
        self.assertEqual(self.ask("queue describe jobs")["tries"], 7)
        self.assertEqual({value: job["delivery_count"] for value, job in take(ours, 3).items()},
                         {"locked": 2, "released": 2, "fresh": 1})
        self.assertEqual(ours.post("/queues/jobs/jobs/take?wait=200ms")["messages"], [])
        self.do("dlq redrive dlq.jobs")
        self.assertEqual(list(take(ours, 1)), ["open-letter"])
        self.assertEqual(list(take(ours, 1, "plain", "helpers")), ["open"])
        self.do(f"backup {self.home}/saved")
        saved = "".join(file.read_text() for file in (self.home / "saved").glob("*.json"))
        self.assertRegex(saved, r'"share.delivery.count.limit": ?"9"')
        waiting = ours.get("/api/topics/waits/waiting")["messages"]
        self.assertEqual([one["offset"] for one in waiting], [2])
        self.assertGreater(waiting[0]["due_ms"], time.time() * 1000 + 4 * 3_600_000)
        self.assertEqual(self.values("due"), ["delivered"])


if __name__ == "__main__":
    unittest.main()
