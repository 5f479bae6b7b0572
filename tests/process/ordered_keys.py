"""An ordered queue has each key in one partition, whichever real writer comes first. See docs/queues.md."""
import unittest

import confluent_kafka

from _cluster import HANG_SECONDS, wait_until
from _commands import REFUSED, CommandTest
from _http import Http, v2_type
from _sqs import ANY_KEY, JsonSqs

KEYS = [f"order-{number}" for number in range(20)]


class OrderedKeys(CommandTest):
    def setUp(self):
        super().setUp()
        self.broker, = self.use(self.one_broker())
        self.wait_for_queues([self.broker])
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

    def by_redrive(self, queue):
        """The letters come from another queue, whose one partition has all keys."""
        source = "of-" + queue
        self.do(f"queue create {source}")
        self.by_http(source)
        jobs = []

        def has_all():
            jobs.extend(self.http.post(f"/queues/{source}/{source}/take?max=99&wait=1s")["messages"])
            return len(jobs) == len(KEYS)
        wait_until("all are taken", has_all, HANG_SECONDS)
        self.http.post(f"/queues/{source}/{source}/reject", {"receipts": [job["receipt"] for job in jobs]})
        wait_until("all have a letter", lambda: len(self.records("dlq." + source)) == len(KEYS), HANG_SECONDS)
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


if __name__ == "__main__":
    unittest.main()
