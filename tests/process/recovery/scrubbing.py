"""--scrub-every: brokers find flipped bits by themselves, and fetch only the damaged entries from each other."""
import os
import unittest

from kafka import KafkaAdminClient, admin

from _cluster import ProcessTest, wait_until
from _metrics import series
from _wal import empty_wal

COUNT = 300
SLOW_SECONDS = 90  # on a busy machine


def message(number):
    return f"<{number:04}>" + "x" * 1000


def metric(broker, name):
    return sum(series([broker], name).values())


class Scrubbing(ProcessTest):
    def fill(self, brokers):
        """A clean stop moves the messages to a segment. Each is a batch of its own."""
        self.create_topic(brokers, "orders", replication_factor=len(brokers))
        self.kcat(brokers[0], "-P", "-t", "orders", "-X", "batch.num.messages=1",
                  stdin="".join(message(n) + "\n" for n in range(COUNT)).encode())
        for broker in brokers:
            wait_until("each broker has applied all", lambda one=broker: self.size(one) > COUNT * 1000, SLOW_SECONDS)
        self.wait_in_step(brokers, "orders", len(brokers))
        self.kcat(brokers[0], "-P", "-t", "orders", stdin=b"last\n")
        for broker in brokers:
            self.assertEqual(broker.stop(), 0)

    @staticmethod
    def size(broker):
        return metric(broker, "kontiki_tail_cache_bytes")

    @staticmethod
    def start(brokers):
        for broker in brokers:
            broker.start()
        for broker in brokers:
            broker.wait_ready(SLOW_SECONDS)

    @staticmethod
    def segment_with(broker, number):
        text = message(number).encode()
        return next((path for path in broker.files() if path.suffix == ".seg" and text in path.read_bytes()), None)

    def flip(self, broker, number):
        with open(self.segment_with(broker, number), "r+b") as file:
            file.seek(file.read().index(message(number).encode()) + 100)
            file.write(b"y")
            file.flush()
            os.fsync(file.fileno())

    def health(self, brokers):
        code, out, err = self.try_kontiki("cluster", "health", "-b", self.addresses(brokers))
        return code, out + err

    def read(self, broker, offset, count):
        return self.kcat(broker, "-C", "-t", "orders", "-o", str(offset), "-c", str(count)).decode().splitlines()

    def test_three_copies_with_damaged_neighbours_become_whole_once_the_cluster_turns_the_scrub_on(self):
        brokers = self.cluster(1, 2, 3)
        self.fill(brokers)
        self.start(brokers)
        self.wait_in_step(brokers, "orders", 3, SLOW_SECONDS)
        for number, broker in enumerate(brokers, 100):
            self.flip(broker, number)
        client = KafkaAdminClient(bootstrap_servers=brokers[0].kafka)
        answer = client.alter_configs([admin.ConfigResource("broker", "", {"scrub.every.ms": "5000"})])
        client.close()
        self.assertEqual(answer.resources[0][0], 0)
        for number, broker in enumerate(brokers, 100):
            wait_until(f"broker {broker.node_id} has repaired its copy",
                       lambda one=broker: metric(one, "kontiki_repairs_total") == 1, SLOW_SECONDS)
            self.assertIsNotNone(self.segment_with(broker, number))
            self.assertLess(metric(broker, "kontiki_repair_fetched_bytes_total"), 2 * len(message(number)))
            self.assertIn("orders-0", broker.log_text())
            self.assertNotIn("set aside", broker.log_text())
        wait_until("a scrub is complete",
                   lambda: metric(brokers[0], "kontiki_scrub_completed_timestamp_seconds") > 0, SLOW_SECONDS)
        wait_until("the cluster is healthy", lambda: self.health(brokers)[0] == 0, SLOW_SECONDS)
        self.assertEqual(self.read(brokers[0], 0, COUNT), [message(n) for n in range(COUNT)])

    def test_a_single_broker_names_a_lost_offset_and_serves_the_rest(self):
        broker = self.one_broker("--scrub-every", "5s", "--shards", "1")
        self.fill([broker])
        empty_wal(self, broker)
        self.flip(broker, 100)
        for _ in range(2):  # the second start has a snapshot, and remembers the damage
            self.start([broker])
            wait_until("health names the offset",
                       lambda: "no broker has a sound copy of offset 100" in self.health([broker])[1], SLOW_SECONDS)
            self.assertNotEqual(self.health([broker])[0], 0)
            self.assertRegex(broker.log_text(), r"orders-0.*offset 100.*`kontiki recover --data")
            self.assertEqual(metric(broker, "kontiki_repairs_pending"), 1)
            self.assertEqual(self.read(broker, 0, 100), [message(n) for n in range(100)])
            self.assertEqual(self.read(broker, 101, COUNT - 101), [message(n) for n in range(101, COUNT)])
            self.kcat(broker, "-P", "-t", "orders", stdin=b"more\n")
            broker.options = ["--scrub-every", "0", "--shards", "1"]
            self.assertEqual(broker.stop(), 0)


if __name__ == "__main__":
    unittest.main()
