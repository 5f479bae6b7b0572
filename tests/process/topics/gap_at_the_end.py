"""A client that does not skip transaction markers gets no message from a gap at the log's end."""
import json
import time
import unittest
from contextlib import closing

from kafka import KafkaConsumer, TopicPartition
from kafka.record.default_records import DefaultRecordBatch

from _cluster import wait_until
from _commands import CommandTest
from _gaps import GAP, skip_offsets
from _login_wire import Wire, array, numbers, text

FETCH = 1
ORDERS = TopicPartition("orders", 0)
END = 3 + GAP


class GapAtTheEnd(CommandTest):
    def setUp(self):
        super().setUp()
        self.broker, = self.use(self.one_broker())
        self.do("topic create orders -p 1")
        self.do("produce orders", stdin="1\n2\n3\n")
        skip_offsets([self.broker], "orders")

    def consumer_at(self, offset):
        consumer = KafkaConsumer(bootstrap_servers=self.broker.kafka, value_deserializer=json.loads,
                                 fetch_max_wait_ms=100)
        self.addCleanup(consumer.close)
        consumer.assign([ORDERS])
        consumer.seek(ORDERS, offset)
        return consumer

    def read_until(self, consumer, holds):
        values = []

        def poll():
            values.extend(one.value for one in consumer.poll(100).get(ORDERS, []))
            return holds(values)
        wait_until("the consumer is there", poll)
        return values

    def test_kafka_python_reads_to_the_end(self):
        consumer = self.consumer_at(0)
        self.assertEqual(self.read_until(consumer, lambda _: consumer.position(ORDERS) == END), [1, 2, 3])

    def test_kafka_python_waits_in_the_gap(self):
        consumer = self.consumer_at(3)
        self.assertEqual(self.read_until(consumer, lambda _: consumer.highwater(ORDERS) is not None), [])
        self.do("produce orders", stdin="4\n")
        self.assertEqual(self.read_until(consumer, bool), [4])

    def test_the_version_of_kafka_go_gets_only_a_record_that_it_skips(self):
        wait_ms = 300
        partition = numbers("iiqqi", 0, -1, 3, -1, 1 << 20)
        topics = array(text("orders") + array(partition))
        request = numbers("iiiibii", -1, wait_ms, 1, 1 << 20, 0, 0, -1) + topics + array()
        with closing(Wire(self.broker)) as wire:
            began = time.monotonic()
            answer = wire.call(FETCH, 10, request)
        self.assertGreaterEqual(time.monotonic() - began, wait_ms / 1000, "sarama would spin")
        batch = DefaultRecordBatch(answer.partition(text("orders"))[2][42:])
        self.assertTrue(batch.validate_crc() and batch.is_control_batch)
        self.assertEqual(batch.base_offset + batch.last_offset_delta + 1, END)
        self.assertEqual([one.offset for one in batch], [2])

    def test_a_gap_does_not_hide_a_large_batch_of_another_partition(self):
        value = "x" * 5000
        self.do("topic create large -p 1")
        self.do("produce large", stdin=value + "\n")
        topics = array(*(text(topic) + array(numbers("iqi", 0, offset, 1000))
                         for topic, offset in (("orders", 3), ("large", 0))))
        with closing(Wire(self.broker)) as wire:
            answer = wire.call(FETCH, 4, numbers("iiiib", -1, 100, 1, 1 << 20, 0) + topics)
        self.assertTrue(value.encode() in answer, "the first partition with records gives a batch of any size")


if __name__ == "__main__":
    unittest.main()
