"""The metrics by topic and by consumer group have the right values. See docs/run/monitoring.md."""
import json
import re
import time
import unittest

from confluent_kafka import Consumer, Producer, TopicPartition

from _cluster import HANG_SECONDS, ProcessTest, wait_until
from _metrics import series

HOUR = 3600
LAG, AGE = "kontiki_consumer_lag_messages", "kontiki_consumer_lag_seconds"
G = 'group="g",topic="t"'


class Metrics(ProcessTest):
    def producer(self, **settings):
        return Producer({"bootstrap.servers": self.addresses(self.brokers), "enable.idempotence": True, **settings})

    def commit(self, group, *offsets):
        consumer = Consumer({"bootstrap.servers": self.addresses(self.brokers), "group.id": group})
        consumer.commit(offsets=[TopicPartition("t", *one) for one in enumerate(offsets)], asynchronous=False)
        consumer.close()

    def expect(self, name, wanted, unit=1):
        wait_until(f"{name} is {wanted}",
                   lambda: {key: value // unit for key, value in series(self.brokers, name).items()} == wanted)

    def test_lag_is_found_at_the_leaders_also_after_a_restart(self):
        brokers = self.cluster(1, 2, 3, options=("--shards", "2"))
        self.create_topic(brokers, "t", partitions=3)  # one on each broker, so two are not at the coordinator
        producer = self.producer()
        for partition in range(3):
            for hours in (5, 4, 3, 2, 1):
                producer.produce("t", b"x", partition=partition, timestamp=int((time.time() - hours * HOUR) * 1000))
        self.assertEqual(producer.flush(HANG_SECONDS), 0)
        del producer
        for offsets in ((2, 4, 5), (5, 2, 4), (4, 5, 2)):
            self.commit("g", *offsets)
            self.expect(LAG, {G: 4})
            self.expect(AGE, {G: 3}, HOUR)
        leader = self.leader_of(brokers, "t", 2)
        leader.stop()
        self.expect("kontiki_consumer_lag_unknown_partitions", {"": 1})
        leader.start()
        self.expect(AGE, {G: 3}, HOUR)
        self.expect("kontiki_consumer_lag_unknown_partitions", {"": 0})

    def test_markers_and_aborted_records_are_no_lag(self):
        brokers = [self.one_broker()]
        self.create_topic(brokers, "t")
        producer = self.producer(**{"transactional.id": "one"})
        producer.init_transactions(HANG_SECONDS)
        for end in (producer.commit_transaction, producer.abort_transaction):
            producer.begin_transaction()
            producer.produce("t", b"x")
            producer.flush(HANG_SECONDS)
            wait_until("it is open", lambda: series(brokers, "kontiki_oldest_open_transaction_seconds")[""] > 0)
            end(HANG_SECONDS)
        wait_until("none is open", lambda: series(brokers, "kontiki_oldest_open_transaction_seconds")[""] == 0)
        self.commit("g", 1)
        self.expect(LAG, {G: 0})
        self.assertEqual(series(brokers, AGE), {G: 0})
        self.kontiki("produce", "t", "-b", brokers[0].kafka, stdin="y\n")
        self.expect(LAG, {G: 1})

    def test_topics_and_groups_beyond_the_limits_are_summed(self):
        broker = self.one_broker("--metrics.topics.max", "1", "--metrics.groups.max", "1", "--message.max.bytes", "1k")
        for topic in ("t", "a", "b"):
            self.create_topic([broker], topic)
            self.kontiki("produce", topic, "-b", broker.kafka, stdin="1\n2\n3\n")
        self.assertNotEqual(self.try_kontiki("produce", "t", "-b", broker.kafka, stdin="x" * 2000)[0], 0)
        self.kontiki("consume", "t", "-e", "-b", broker.kafka)
        own, others = 'topic="t"', 'topic="(others)"'
        self.expect("kontiki_topic_produced_messages_total", {own: 3, others: 6})
        self.expect("kontiki_topic_refused_messages_total", {own: 1, others: 0})
        written = series([broker], "kontiki_topic_produced_bytes_total")[own]
        self.assertGreater(written, 61)
        self.expect("kontiki_topic_fetched_bytes_total", {own: written, others: 0})
        self.assertGreaterEqual(series([broker], "kontiki_topic_size_bytes")[own], written)
        for group in ('a"\n', "b", "c"):
            self.commit(group, 1)
        self.expect(LAG, {r'group="a\"\\x0a",topic="t"': 2, 'group="(others)",' + others: 4})

        self.kontiki("queue", "create", "jobs", "--no-dead-letters", "-b", broker.kafka)
        self.kontiki("produce", "jobs", "-b", broker.kafka, stdin="lost\n")
        self.kontiki("queue", "work", "jobs", "--exec", "exit 65", "-e", "-b", broker.kafka)
        wait_until("the loss has a series", lambda: series([broker], "kontiki_share_lost_records_total"))
        self.expect("kontiki_queue_ready_jobs", {'queue="(others)"': 0})
        asked = self.kontiki("metrics", "rules") + str(json.loads(self.kontiki("metrics", "dashboard")))
        shown = set(re.findall(r"^\w+", broker.get("/metrics")[1], re.M))
        self.assertEqual(set(re.findall(r"(?:kontiki|process)_\w+", asked)) - shown,
                         {"kontiki_certificate_days", "kontiki_oauth_keys_failures", "kontiki_mirror_state",
                          "kontiki_mirror_lag_seconds", "kontiki_mirror_lost_offsets_total",
                          "kontiki_backup_age_seconds", "kontiki_backup_interval_seconds",
                          "kontiki_tier_local_bytes", "kontiki_tier_bucket_bytes", "kontiki_tier_upload_lag_seconds",
                          "kontiki_subscription_retrying_events", "kontiki_subscription_tries_total",
                          "kontiki_subscription_locked_events", "kontiki_subscription_dead_events"}
                         | ({"kontiki_findings"} - shown))

        self.kontiki("queue", "delete", "jobs", "-b", broker.kafka)
        self.kontiki("topic", "delete", "t", "-b", broker.kafka)
        self.expect("kontiki_topic_produced_messages_total", {'topic="a"': 0, others: 7})
        self.expect(LAG, {})


if __name__ == "__main__":
    unittest.main()
