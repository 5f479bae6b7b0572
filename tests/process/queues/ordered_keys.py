"""An ordered queue has each key in one partition, whichever real writer comes first. See docs/build/order.md."""
import time
import unittest

import confluent_kafka
from confluent_kafka import admin

from _cluster import HANG_SECONDS, wait_until
from _commands import REFUSED, CommandTest
from _http import Http, v2_type
from _sqs import ANY_KEY, JsonSqs

KEYS = [f"order-{number}" for number in range(20)]


class OrderedKeys(CommandTest):
    def setUp(self):
        super().setUp()
        self.broker, = self.use(self.one_broker())
        self.http = Http(self.broker)

    def by_librdkafka(self, queue, partitioner="consistent_random", partition=-1):
        """Returns the errors."""
        errors = []
        producer = confluent_kafka.Producer({"bootstrap.servers": self.at[1], "partitioner": partitioner,
                                             "log_level": 0})
        producer.list_topics(queue, HANG_SECONDS)
        for key in KEYS:
            producer.produce(queue, "v", key, partition, on_delivery=lambda error, _: errors.append(error))
        self.assertEqual(producer.flush(HANG_SECONDS), 0)
        return [error.code() for error in errors if error]

    def by_http(self, queue, **fields):
        records = [{"key": key, "value": "v", **fields} for key in KEYS]
        return self.http.ask("POST", f"/topics/{queue}", {"records": records}, Content_Type=v2_type("text"))

    def by_sqs(self, queue):
        for key in KEYS:
            JsonSqs(self.broker.http, ANY_KEY)("SendMessage", QueueUrl=queue, MessageBody="v", MessageGroupId=key)

    def reject_all(self, source):
        jobs = []

        def has_all():
            jobs.extend(self.http.post(f"/queues/{source}/{source}/take?max=99&wait=1s")["messages"])
            return len(jobs) == len(KEYS)
        wait_until("all are taken", has_all, HANG_SECONDS)
        self.http.post(f"/queues/{source}/{source}/reject", {"receipts": [job["receipt"] for job in jobs]})

    def by_redrive(self, queue, flags="", write=None):
        """The letters come from another queue. Without flags, its one partition has all keys."""
        source = "of-" + queue
        self.do(f"queue create {source} {flags}")
        (write or self.by_http)(source)
        self.reject_all(source)
        self.do(f"dlq redrive dlq.{source} --to {queue}")

    def assert_one_partition_for_each_key(self, queue, jobs_of_a_key):
        records = self.records(queue)
        self.assertEqual(len({(one["key"], one["partition"]) for one in records}), len(KEYS))
        self.assertEqual(len(records), jobs_of_a_key * len(KEYS))

    def test_own_writers_follow_the_first_producer_and_other_producers_are_refused(self):
        partitioners = "consistent_random", "murmur2_random", "fnv1a_random"
        for first in partitioners:
            with self.subTest(first=first):
                self.do(f"queue create {first} --ordered -p 4")
                self.assertEqual(self.by_librdkafka(first, first), [])
                self.assertEqual(self.by_http(first)[0], 200)
                self.do(f"produce {first} -K :", stdin="".join(f"{key}:v\n" for key in KEYS))
                self.by_sqs(first)
                self.by_redrive(first)
                self.assert_one_partition_for_each_key(first, 5)
                for other in partitioners:
                    self.assertEqual(confluent_kafka.KafkaError.INVALID_RECORD in self.by_librdkafka(first, other),
                                     other != first, other)
                self.assertEqual(len({(one["key"], one["partition"]) for one in self.records(first)}), len(KEYS))

    def test_a_named_partition_must_be_that_of_the_key(self):
        self.do("queue create jobs --ordered -p 4")
        self.assertEqual(self.by_http("jobs")[0], 200)
        self.assertIn(confluent_kafka.KafkaError.INVALID_RECORD, self.by_librdkafka("jobs", partition=2))
        self.assertIn("this key belongs into partition", str(self.by_http("jobs", partition=2)[1]))
        code, _, err = self.attempt("produce jobs -K : -p 2", stdin="".join(f"{key}:v\n" for key in KEYS))
        self.assertNotEqual(code, 0)
        self.assertIn("ordered", err)
        self.fails("topic alter jobs --partitions 5", REFUSED, "queue.ordered")
        self.assertEqual(len({(one["key"], one["partition"]) for one in self.records("jobs")}), len(KEYS))

    def test_producers_with_a_partitioner_of_their_own_say_so(self):
        self.do("queue create jobs --ordered -p 4 -c queue.partitioners=any")
        self.assertEqual(self.by_librdkafka("jobs", partition=2), [])
        self.assert_one_partition_for_each_key("jobs", 1)

    def by_delivery(self, queue, flags, write):
        self.do(f"topic create of-{queue} {flags} -c delivery.topic={queue}")
        write("of-" + queue)

    def by_dead_letters(self, queue, flags, write):
        self.do(f"queue create of-{queue} {flags} --dead-letters {queue}")
        write("of-" + queue)
        self.reject_all("of-" + queue)

    def test_moved_jobs_teach_the_rule_of_their_producers(self):
        sources = [("-p 4", "consistent_random"), ("-p 3", "fnv1a_random"),
                   ("-p 1 -c key.partitioner=crc32", "consistent_random")]
        for move in self.by_delivery, self.by_dead_letters, self.by_redrive:
            for number, (flags, partitioner) in enumerate(sources):
                with self.subTest(move=move.__name__, source=flags):
                    queue = f"{move.__name__}{number}"
                    self.do(f"queue create {queue} --ordered -p 4")
                    move(queue, flags, lambda source, rule=partitioner: self.by_librdkafka(source, rule))
                    wait_until("all have arrived", lambda name=queue: len(self.records(name)) == len(KEYS),
                               HANG_SECONDS)
                    self.assertEqual(self.by_librdkafka(queue, partitioner), [])
                    self.assert_one_partition_for_each_key(queue, 2)
                    self.assertIn(f"queue {queue} has learned queue.partitioners=", self.broker.log_text())

    def test_the_log_names_a_guess_and_few_refusals(self):
        self.do("queue create jobs --ordered -p 4")
        self.by_delivery("jobs", "-p 1", self.by_librdkafka)
        wait_until("all have arrived", lambda: len(self.records("jobs")) == len(KEYS), HANG_SECONDS)
        self.assertIn("queue jobs has guessed queue.partitioners=murmur2", self.broker.log_text())
        began = time.monotonic()
        for _ in range(3):
            self.assertNotEqual(self.by_librdkafka("jobs"), [])
        lines = self.broker.log_text().count("has refused a batch: the queue is ordered")
        self.assertTrue(1 <= lines <= 4 * (1 + (time.monotonic() - began) // 10), lines)  # each partition's shard logs

    def test_unfinished_jobs_keep_their_rule(self):
        self.do("queue create jobs --ordered -p 4")
        self.by_librdkafka("jobs")
        both = "--set queue.partitioners=murmur2 --set key.partitioner=murmur2"
        for line in ("topic alter jobs --unset queue.partitioners", f"topic alter jobs {both}",
                     f"queue alter jobs {both}"):
            self.fails(line, REFUSED, "has 20 unfinished jobs")
        for path in "/api/topics/jobs/settings", "/api/queues/jobs":
            settings = {"queue.partitioners": "murmur2", "key.partitioner": "murmur2"}
            status, answer = self.http.ask("PATCH", path, {"settings": settings})
            self.assertEqual(status, 409, answer)
            self.assertIn("has 20 unfinished jobs", answer["message"])
        self.do("topic alter jobs --set queue.partitioners=crc32")
        self.assertNotIn("by another rule", self.broker.log_text())
        self.do("queue purge jobs --yes")
        self.do(f"topic alter jobs {both}")

    def test_a_change_of_an_unchecked_queue_warns(self):
        self.do("queue create jobs --ordered -p 4 -c queue.partitioners=any")
        self.by_http("jobs")
        for line in "topic alter jobs --set key.partitioner=crc32", "queue alter jobs --set key.partitioner=fnv1a":
            self.fails(line, 0, "has 20 unfinished jobs")
        for path, rule in ("/api/topics/jobs/settings", "crc32"), ("/api/queues/jobs", "murmur2"):
            answer = self.http.must("PATCH", path, {"settings": {"key.partitioner": rule}})
            self.assertIn("has 20 unfinished jobs", answer["warning"])

    def test_the_reset_of_a_kafka_tool_is_logged(self):
        self.do("queue create jobs --ordered -p 4")
        self.by_librdkafka("jobs")
        client = admin.AdminClient({"bootstrap.servers": self.at[1]})
        wider = {"queue.partitioners": "murmur2,crc32,fnv1a"}
        for done in client.alter_configs([admin.ConfigResource("topic", "jobs", set_config=wider)]).values():
            done.result(HANG_SECONDS)
        self.assertIn("queue jobs places keys by another rule now", self.broker.log_text())

    def test_http_follows_a_rule_as_soon_as_it_is_learned(self):
        self.do("queue create jobs --ordered -p 4")
        # The empty key makes the gateway read the rule, and teaches the queue nothing.
        self.http.post("/topics/jobs", {"records": [{"key": "", "value": "v"}]}, Content_Type=v2_type("text"))
        self.assertEqual(self.by_librdkafka("jobs"), [])
        self.assertNotIn("ordered", str(self.by_http("jobs")[1]))
        self.assertEqual(len(self.records("jobs")), 1 + 2 * len(KEYS))


if __name__ == "__main__":
    unittest.main()
