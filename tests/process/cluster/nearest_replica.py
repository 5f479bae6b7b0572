"""librdkafka with client.rack reads in its zone: the bytes between zones, transactions, and lost brokers."""
import json
import unittest

from _cluster import HANG_SECONDS, ProcessTest, wait_until
from _metrics import series

try:
    import confluent_kafka
except ImportError:
    confluent_kafka = None

PARTITIONS = 3
MESSAGES = 1500
PADDING = b"x" * 2000


@unittest.skipIf(confluent_kafka is None, "needs python3-confluent-kafka")
class NearestReplicaTest(ProcessTest):
    def setUp(self):
        super().setUp()
        self.all = self.cluster(1, 2, 3, racks=True)

    def make_topic(self, partitions):
        self.create_topic(self.all, "t", partitions, 3)
        self.wait_in_step(self.all, "t", 3)

    def producer(self, **settings):
        return confluent_kafka.Producer({"bootstrap.servers": self.addresses(self.all), "enable.idempotence": True,
                                         **settings})

    def consumer(self, partitions, **settings):
        """An offset that a broker calls out of range is an error here, and no reset."""
        consumer = confluent_kafka.Consumer({"bootstrap.servers": self.addresses(self.all), "group.id": "unused",
                                             "enable.auto.commit": False, "auto.offset.reset": "error",
                                             "fetch.wait.max.ms": 100, "fetch.error.backoff.ms": 50, **settings})
        self.addCleanup(consumer.close)
        consumer.assign([confluent_kafka.TopicPartition("t", partition, 0) for partition in range(partitions)])
        return consumer

    def read(self, consumer, count):
        values = []

        def has_all():
            for message in consumer.consume(count - len(values), 0.1):
                self.assertIsNone(message.error())
                values.append(message.value())
            return len(values) == count
        wait_until(f"{count} messages are read", has_all, HANG_SECONDS)
        return values

    def observed_consumer(self, **settings):
        """A consumer in zone-1, and a function that returns the next statistics that librdkafka makes of it."""
        reports = []
        consumer = self.consumer(PARTITIONS, stats_cb=reports.append, **{"statistics.interval.ms": 100}, **settings)

        def statistics():
            self.assertIsNone(consumer.poll(0))
            reports.clear()
            wait_until("librdkafka reports its bytes", lambda: consumer.poll(0.05) is None and len(reports) > 1)
            return json.loads(reports[-1])
        return consumer, statistics

    def bytes_between_zones(self, statistics):
        return sum(one["rxbytes"] + one["txbytes"] for one in statistics["brokers"].values()
                   if one["nodename"] != self.all[0].kafka)

    def test_a_rack_keeps_the_records_in_the_zone(self):
        self.make_topic(PARTITIONS)
        values = [b"%d" % number + PADDING for number in range(MESSAGES)]
        producer = self.producer()

        def produce():
            for number, value in enumerate(values):
                producer.produce("t", value, partition=number % PARTITIONS)
            self.assertEqual(producer.flush(HANG_SECONDS), 0)
        produce()
        led_elsewhere = sum(one["leader"] != 1 for one in self.describe(self.all, "t"))
        elsewhere = led_elsewhere * MESSAGES // PARTITIONS * len(PADDING)
        self.assertGreater(elsewhere, 0)

        consumer, statistics = self.observed_consumer()
        self.assertCountEqual(self.read(consumer, MESSAGES), values)
        without = self.bytes_between_zones(statistics())
        self.assertEqual(series(self.all, "kontiki_follower_fetched_bytes_total"), {"": 0})
        self.assertGreater(without, elsewhere)

        # The leader serves a fetch itself while the follower has not answered it, so the count begins at the redirect.
        consumer, statistics = self.observed_consumer(**{"client.rack": "zone-1"})
        self.assertCountEqual(self.read(consumer, MESSAGES), values)

        def is_redirected():
            partitions = statistics()["topics"]["t"]["partitions"]
            return all(partitions[str(number)]["broker"] == 1 for number in range(PARTITIONS))
        wait_until("the consumer fetches all partitions in its zone", is_redirected)
        before = self.bytes_between_zones(statistics())
        produce()
        self.assertCountEqual(self.read(consumer, MESSAGES), values)
        self.assertLess(self.bytes_between_zones(statistics()) - before, without / 50)
        self.assertGreater(series(self.all[:1], "kontiki_follower_fetched_bytes_total")[""], elsewhere)

    def test_committed_transactions_arrive_once_while_the_leader_and_then_the_follower_die(self):
        self.make_topic(1)
        leader = self.leader_of(self.all, "t")
        near = next(broker for broker in self.all if broker is not leader)
        producer = self.producer(**{"transactional.id": "writer"})
        producer.init_transactions(HANG_SECONDS)
        consumer = self.consumer(1, **{"client.rack": f"zone-{near.node_id}", "isolation.level": "read_committed"})

        def passes(value):
            for written, end in ((b"aborted", producer.abort_transaction), (value, producer.commit_transaction)):
                producer.begin_transaction()
                producer.produce("t", written)
                self.assertEqual(producer.flush(HANG_SECONDS), 0)
                end(HANG_SECONDS)
            self.assertEqual(self.read(consumer, 1), [value])
            return series([near], "kontiki_follower_fetched_bytes_total").get("")

        wait_until("the follower serves the consumer", lambda: passes(b"first"))
        leader.kill()
        passes(b"after the leader's death")
        leader.start()
        leader.wait_ready()
        self.wait_in_step(self.all, "t", 3)
        near.kill()
        if confluent_kafka.libversion()[1] < 0x02010000:  # it stays with a dead follower
            near.start()
        passes(b"after the follower's death")


if __name__ == "__main__":
    unittest.main()
