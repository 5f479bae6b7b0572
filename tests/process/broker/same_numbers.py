"""The commands, the console and /metrics give the same numbers. See docs/run/monitoring.md."""
import unittest

from confluent_kafka import Consumer, Producer, TopicPartition

from _cluster import wait_until
from _commands import CommandTest, hours_ago
from _http import Http
from _metrics import series


class SameNumbers(CommandTest):
    def start(self, *options):
        self.use(self.one_broker("--shards", "2", "--group.initial.rebalance.delay.ms", "0", *options))
        self.http = Http(self.brokers[0])

    def consumer(self, group, **settings):
        consumer = Consumer({"bootstrap.servers": self.at[1], "group.id": group, "enable.auto.commit": False,
                             **settings})
        self.addCleanup(consumer.close)
        return consumer

    def expect_lag(self, group, lag):
        label = f'group="{group}",topic="t"'
        wait_until(f"the lag of {group} is {lag}",
                   lambda: series(self.brokers, "kontiki_consumer_lag_messages").get(label) == lag)
        page = self.http.get(f"/api/group?name={group}")
        self.assertEqual([self.ask(f"group lag {group}")[0]["messages"],
                          self.ask(f"group describe {group}")[0]["total_lag"],
                          self.http.get(f"/api/groups?filter={group}")["groups"][0]["lag_messages"],
                          page["lag_messages"], sum(one["lag_messages"] for one in page["partitions"])], [lag] * 5)

    def test_lag_covers_unread_partitions_and_leaves_out_aborted_records(self):
        self.start()
        self.do("topic create t -p 2")
        self.begin_transaction("one", "t", "a", "b").abort_transaction()
        self.do("produce t -p 0", stdin="c\n")
        self.do("produce t -p 1", stdin="x\n" * 30)
        self.consumer("parted").commit(offsets=[TopicPartition("t", 0, 0)], asynchronous=False)
        self.expect_lag("parted", 31)
        described, = self.ask("group describe parted")
        self.assertEqual([one["committed"] for one in described["partitions"]], [0])
        self.assertEqual([one["lag"] for one in described["unread_partitions"]], [30])
        stuck = self.consumer("stuck", **{"auto.offset.reset": "earliest"})
        stuck.subscribe(["t"])
        wait_until("it has a message, and commits none", lambda: stuck.poll(0.1))
        self.expect_lag("stuck", 31)

    def test_a_delayed_message_is_as_old_as_its_due_time(self):
        self.start()
        self.do("topic create t -p 1")
        producer = Producer({"bootstrap.servers": self.at[1]})
        producer.produce("t", b"v", timestamp=hours_ago(3), headers={"x-opt-delivery-time": str(hours_ago(1))})
        self.assertEqual(producer.flush(30), 0)
        self.consumer("late").commit(offsets=[TopicPartition("t", 0, 0)], asynchronous=False)
        self.expect_lag("late", 1)
        ages = [self.ask("group lag late")[0]["seconds"], self.http.get("/api/group?name=late")["lag_ms"] / 1000,
                series(self.brokers, "kontiki_consumer_lag_seconds")['group="late",topic="t"']]
        self.assertEqual([round(age / 3600) for age in ages], [1, 1, 1])

    def test_lag_of_a_share_group_is_found_at_other_brokers_and_after_a_restart(self):
        brokers = self.use(*self.cluster(1, 2, 3))
        self.http = Http(brokers[0])
        self.do("topic create t -p 3 -r 1")
        for partition in range(3):
            self.do(f"produce t -p {partition}", stdin="x\n" * 10)
        self.do("consume t --at-most-once --share workers -n 4")
        self.expect_lag("workers", 26)
        brokers[1].stop()
        brokers[1].start()
        self.do("cluster health --wait")
        self.expect_lag("workers", 26)

    def test_no_counter_falls_when_topics_go(self):
        self.start("--metrics.topics.max", "1")
        for topic in "own", "promoted", "deleted":
            self.do(f"produce {topic}", stdin="x\n" * 5)
        for topic in "deleted", "own", "promoted":
            self.assertEqual(series(self.brokers, "kontiki_topic_produced_messages_total")['topic="(others)"'], 10)
            self.do(f"topic delete --force {topic}")
        self.assertEqual(series(self.brokers, "kontiki_topic_produced_messages_total"), {'topic="(others)"': 10})

    def test_queues_count_what_is_open(self):
        self.start()
        self.do("topic create jobs")
        self.do("produce dlq.jobs", stdin="x\n" * 5)
        self.do("dlq drop dlq.jobs -n 3")
        letters, = self.http.get("/api/topics?kind=dead-letters")["topics"]
        self.assertEqual((letters["open"], letters["messages"]), (2, 5))
        self.do("topic create later -c delivery.topic=jobs")
        self.do("produce later -H x-opt-delivery-delay=0", stdin="now\n" * 3)
        self.do("produce later -H x-opt-delivery-delay=3600000", stdin="later\n")
        wait_until("the due ones are delivered", lambda: len(self.values("jobs")) == 3)
        wait_until("one waits", lambda: self.http.get("/api/topics?kind=waiting")["topics"][0]["open"] == 1)

    def test_a_broker_without_a_majority_says_so_and_counts_alike(self):
        first, *others = self.use(*self.cluster(1, 2, 3))
        self.http = Http(first)
        self.do("topic create t -p 3")
        self.do("produce t", stdin="x\n")
        self.do("consume t -g g -n 1")
        partitions = self.http.get("/api/cluster")["partitions"]
        self.assertEqual(self.http.metric("kontiki_partitions"), partitions)
        self.assertIn(f"2 topics, {partitions} partitions", self.do("cluster"))
        for broker in others:
            broker.kill()
        wait_until("all partitions are offline",
                   lambda: f"{partitions} partitions have no leader" in str(self.http.get("/api/cluster")["problems"]))
        self.assertIn("Broker 1 reaches no majority", self.http.ask("GET", "/api/topics/t")[1]["message"])

    def expect_preview(self, topic, changes, removed, compacted=0):
        shown = self.http.must("PATCH", f"/api/topics/{topic}/settings", {"settings": changes, "dry_run": True})
        flags = [f"--unset {name}" if value is None else f"--set {name}={value}" for name, value in changes.items()]
        before = self.settings(topic)
        for answer in shown, self.ask(f"topic alter {topic} --dry-run {' '.join(flags)}"):
            self.assertEqual((answer["removes_messages"], answer["compacts_messages"]), (removed, compacted), changes)
        self.assertEqual(self.settings(topic), before)

    def test_previews_count_what_a_change_can_delete(self):
        self.start("--log.retention.ms", "1d")
        self.do("topic create t -c retention.ms=-1")
        for ages in [50] * 6, [2] * 4:
            self.send("t", *({"key": "k", "value": "v", "timestamp_ms": hours_ago(age)} for age in ages))
        self.expect_preview("t", {"retention.ms": None}, 6)
        self.expect_preview("t", {"retention.ms": "1h"}, 10)
        self.expect_preview("t", {"retention.bytes": "0"}, 10)
        self.expect_preview("t", {"cleanup.policy": "compact"}, 0, 10)
        self.expect_preview("t", {"max.message.bytes": "1000"}, None, None)
        self.do("consume t --at-most-once --share workers -n 3")
        self.expect_preview("t", {"retention.finished.ms": "1h"}, 3)
        self.assertIn("up to 3 messages",
                      self.attempt("topic alter t --set retention.unfinished=true --set retention.ms=1h")[2])
        self.expect_preview("t", {"retention.unfinished": None}, 10)


if __name__ == "__main__":
    unittest.main()
