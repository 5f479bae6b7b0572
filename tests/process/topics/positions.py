"""Positions that commands tell and take where offsets have no message: ends of transactions, deleted records."""
import json
import socket
import struct
import unittest

from _cluster import ProcessTest, wait_until

try:
    import confluent_kafka
except ImportError:
    confluent_kafka = None


@unittest.skipIf(confluent_kafka is None, "needs python3-confluent-kafka")
class PositionTest(ProcessTest):
    def setUp(self):
        super().setUp()
        self.broker = self.one_broker()
        self.at = ("-b", self.broker.kafka)
        self.create_topic([self.broker], "t")

    def transact(self, *values, commit=True):
        """One transaction with these messages; its end takes an offset, too."""
        producer = self.begin(*values)
        if commit:
            producer.commit_transaction()
        else:
            producer.abort_transaction()

    def begin(self, *values):
        producer = confluent_kafka.Producer({"bootstrap.servers": self.broker.kafka,
                                             "transactional.id": f"of {values}"})
        producer.init_transactions()
        producer.begin_transaction()
        for value in values:
            producer.produce("t", value)
        producer.flush()
        return producer

    def delete_records(self, offset):
        """Those before it; no client here has that request."""
        request = struct.pack(">hhihihsiiqi", 21, 0, 1, -1, 1, 1, b"t", 1, 0, offset, 5000)
        host, port = self.broker.kafka.split(":")
        with socket.create_connection((host, int(port)), timeout=10) as connection:
            connection.sendall(struct.pack(">i", len(request)) + request)
            answer = connection.makefile("rb")
            size, = struct.unpack(">i", answer.read(4))
            low, error = struct.unpack(">qh", answer.read(size)[-10:])
        self.assertEqual((low, error), (offset, 0))

    def group(self, name):
        return json.loads(self.kontiki("group", "describe", name, "--json", *self.at))[0]

    def read(self, *words):
        return self.kontiki("consume", "t", "-e", *words, *self.at).split()

    def test_a_group_that_has_read_everything_has_no_lag(self):
        self.transact("1", "2")
        self.assertEqual(self.read("-g", "readers"), ["1", "2"])
        self.assertEqual(self.group("readers")["total_lag"], 0)
        self.transact("never", commit=False)
        self.assertEqual(self.group("readers")["total_lag"], 0)
        self.assertEqual(self.read("-g", "readers"), [])
        self.assertEqual(self.group("readers")["partitions"][0]["committed"], 5)
        self.transact("3")
        self.assertEqual(self.read("-g", "readers"), ["3"])

    def test_what_an_open_transaction_holds_back_waits(self):
        self.transact("1")
        producer = self.begin("2", "3")
        self.assertEqual(self.read("-g", "readers"), ["1"])
        self.assertEqual(self.group("readers")["total_lag"], 2)
        self.assertEqual(self.describe([self.broker], "t")[0]["latest"], 4)
        producer.commit_transaction()
        self.assertEqual(self.read("-g", "readers"), ["2", "3"])

    def test_a_group_that_has_committed_nothing_has_all_before_it(self):
        self.kontiki("produce", "t", *self.at, stdin="a\n" * 1000)
        consumer = confluent_kafka.Consumer({"bootstrap.servers": self.broker.kafka, "group.id": "slow",
                                             "auto.offset.reset": "earliest", "enable.auto.commit": False})
        consumer.subscribe(["t"])
        wait_until("the first message comes", lambda: consumer.poll(0.1) is not None)
        self.assertEqual(self.group("slow")["total_lag"], 1000)
        self.assertIn("total lag: 1000\n", self.kontiki("group", "describe", "slow", *self.at))
        consumer.close()

    def test_the_last_messages_are_messages(self):
        self.kontiki("produce", "t", *self.at, stdin="".join(f"{i}\n" for i in range(5)))
        for i in range(5, 30):
            self.transact(str(i), commit=i % 5 == 0)
        for count, expected in ((1, ["25"]), (3, ["15", "20", "25"]), (7, ["3", "4", "5", "10", "15", "20", "25"]),
                                (100, ["0", "1", "2", "3", "4", "5", "10", "15", "20", "25"])):
            with self.subTest(count):
                self.assertEqual(self.read("-o", f"-{count}"), expected)
        self.create_topic([self.broker], "empty")
        self.assertEqual(self.kontiki("consume", "empty", "-e", "-o", "-3", *self.at), "")

    def test_deleted_records_do_not_wait(self):
        self.kontiki("produce", "t", *self.at, stdin="a\n" * 10)
        self.assertEqual(len(self.kontiki("consume", "t", "-g", "readers", "-n", "2", *self.at).split()), 2)
        self.delete_records(7)
        self.assertEqual(self.group("readers")["total_lag"], 3)
        self.delete_records(10)
        self.assertEqual(self.group("readers")["total_lag"], 0)
        self.assertEqual(self.read("-g", "readers"), [])
        self.assertEqual(self.group("readers")["partitions"][0]["committed"], 10)


if __name__ == "__main__":
    unittest.main()
