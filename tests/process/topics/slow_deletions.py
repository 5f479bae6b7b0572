"""What is deleted in days and months, and what stays. The brokers' clock is stepped."""
import json
import unittest

from confluent_kafka import Producer
from kafka import KafkaProducer

from _cluster import HANG_SECONDS, wait_until
from _commands import CommandTest
from _http import Http
from _stepped_clock import DAY, HOUR, SteppedClock

# A broker trusts a changed clock after five minutes.
SETTLED = (400, 400)


class SlowDeletions(CommandTest):
    def setUp(self):
        super().setUp()
        self.clock = SteppedClock(self.folder)

    def start(self, *options):
        broker, = self.make_brokers(len(self.brokers) + 1, options=("--shards", "1", *options))
        self.clock.govern(broker)
        broker.start()
        broker.wait_ready()
        self.use(broker)
        return broker

    def step_until(self, what, holds, seconds=400):
        wait_until(what, lambda: self.clock.step(seconds) or holds(), 40)

    @staticmethod
    def has_bytes(broker, text):
        try:
            return any(text.encode() in path.read_bytes() for path in broker.files())
        except FileNotFoundError:
            return True

    def test_a_monthly_consumer_keeps_its_place_until_its_messages_are_deleted(self):
        broker = self.start()
        for topic in ("kept", "trimmed"):
            self.do(f"topic create {topic} --set retention.ms=365d")
            self.do(f"produce {topic}", stdin="a\n")
            self.assertEqual(self.values(f"{topic} --group of-{topic}"), ["a"])
            self.do(f"produce {topic}", stdin="b\nc\n")
        self.do("topic trim trimmed --before-offset 2 --yes")
        self.clock.step(*SETTLED, 30 * DAY)
        self.step_until("the log names the group", lambda: "'of-trimmed' loses its offsets" in broker.log_text())
        self.assertNotIn("'of-kept' loses", broker.log_text())
        self.assertEqual(self.values("kept --group of-kept --from end"), ["b", "c"])

    def test_a_set_retention_of_offsets_is_obeyed(self):
        broker = self.start("--offsets.retention.minutes", "10080")
        self.do("topic create kept --set retention.ms=365d")
        self.do("produce kept", stdin="a\n")
        self.values("kept --group weekly")
        self.clock.step(*SETTLED, 8 * DAY)
        self.step_until("the log names the group", lambda: "The group 'weekly' loses its offsets" in broker.log_text())

    def test_a_copy_erases_what_its_source_has_deleted_and_no_more(self):
        source = self.start()
        self.do("topic create signups")
        standby = self.start()
        self.do(f"mirror create main --from {source.kafka}")

        def send(value):
            Http(source).produce("signups", [value])
            wait_until("it is copied", lambda: value in self.attempt("consume signups -e")[1], HANG_SECONDS)
        send("ada@example.org")
        self.clock.step(*SETTLED, 5 * DAY)
        send("bob@example.org")
        self.clock.step(*SETTLED, 3 * DAY)
        self.step_until("the copy hides it", lambda: self.attempt("consume signups -e")[1] == "bob@example.org\n",
                        DAY // 8)
        source.kill()
        self.clock.step(30 * DAY)
        self.step_until("no file has it", lambda: not self.has_bytes(standby, "ada@"), HOUR // 4)
        self.assertEqual(self.values("signups"), ["bob@example.org"])

    def test_a_finished_job_beside_waiting_ones_goes_within_a_day(self):
        broker = self.start()
        self.do("queue create jobs -p 1")
        jobs = [{"value": "x" * 5000, "delay": "10d"}, {"value": "her address"}, {"value": "y" * 5000, "delay": "10d"}]
        Http(broker).post("/queues/jobs/add", {"jobs": jobs})
        self.do("queue work jobs --exit-at-end --exec true")
        self.clock.step(*SETTLED, *SETTLED, 20 * HOUR, *SETTLED, *[HOUR // 4] * 10)
        wait_until("no file has it", lambda: not self.has_bytes(broker, "her address"))

    def test_trimmed_bytes_leave_a_topic_that_is_far_below_its_size(self):
        broker = self.start()
        self.do("topic create sized -p 1 --set retention.ms=-1 --set retention.bytes=1000000000")
        self.do("produce sized", stdin="her address\nstays\n")
        self.do("topic trim sized --before-offset 1 --yes")
        self.clock.step(*SETTLED, 7 * DAY)
        self.step_until("no file has it", lambda: not self.has_bytes(broker, "her address"), HOUR // 4)
        self.assertEqual(self.values("sized"), ["stays"])

    def produce_one_batch(self, broker, topic, megabytes):
        size = (megabytes + 1) * 1_100_000
        producer = Producer({"bootstrap.servers": broker.kafka, "compression.type": "zstd", "linger.ms": 100_000,
                             "batch.num.messages": megabytes + 1, "batch.size": size, "message.max.bytes": size})
        producer.list_topics(topic, HANG_SECONDS)
        producer.produce(topic, "her address", "ada")
        for number in range(megabytes):
            producer.produce(topic, "x" * 1_000_000, f"user-{number}")
        wait_until("the batch is stored", lambda: (producer.poll(0), len(producer))[1] == 0, HANG_SECONDS)

    def test_a_large_batch_is_compacted_and_a_huge_one_is_a_finding(self):
        broker = self.start()
        for topic, megabytes in (("large", 20), ("huge", 70)):
            self.do(f"topic create {topic} -p 1 --set cleanup.policy=compact,delete --set max.compaction.lag.ms=10s")
            self.produce_one_batch(broker, topic, megabytes)
            self.send(topic, {"key": "ada", "value": None})

        def findings():
            return json.dumps(self.ask("cluster health"))
        self.step_until("the value has gone", lambda: "ada:11" not in self.values("large --format %k:%S\\n"))
        self.step_until("health names the batch", lambda: "not_compacted" in findings())
        self.assertIn("ends at offset 70", findings())
        self.assertNotIn('"large"', findings())
        self.do("topic trim huge --before-offset 71 --yes")
        self.step_until("the finding has gone", lambda: "not_compacted" not in findings())

    def test_messages_without_a_timestamp_are_named_once(self):
        broker = self.start()
        self.do("topic create undated -p 2")
        self.do("topic create stamped --set message.timestamp.type=LogAppendTime")
        producer = KafkaProducer(bootstrap_servers=broker.kafka)
        self.addCleanup(producer.close)
        for topic, partition in (("undated", 0), ("undated", 1), ("stamped", 0)):
            producer.send(topic, b"x", partition=partition, timestamp_ms=-1).get(HANG_SECONDS)
        wait_until("the log warns", lambda: "'undated' gets messages without a timestamp" in broker.log_text())
        self.assertEqual(broker.log_text().count("without a timestamp"), 1)


if __name__ == "__main__":
    unittest.main()
