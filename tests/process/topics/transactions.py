"""kill -9 of brokers while a producer commits and aborts: consumers see each transaction whole, or nothing of it."""
import os
import random
import threading
import time
import unittest
from collections import Counter

from _cluster import ProcessTest, wait_until

try:
    import confluent_kafka
except ImportError:
    confluent_kafka = None

PARTITIONS = 4
MESSAGES = 3  # in each partition, of one transaction
CHAOS_SECONDS = float(os.environ.get("CHAOS_SECONDS", "10"))
SEED = int(os.environ.get("CHAOS_SEED", str(random.SystemRandom().randrange(10**6))))
PATIENCE_SECONDS = 60


class Transactor(threading.Thread):
    """One transaction after the other until it is told to stop; each message is its transaction's number."""

    def __init__(self, addresses):
        super().__init__(daemon=True)
        self.producer = confluent_kafka.Producer({"bootstrap.servers": addresses, "transactional.id": "one", "linger.ms": 0})
        self.stopped = threading.Event()
        self.committed = []
        self.aborted = []
        self.error = None

    def run(self):
        try:
            self.producer.init_transactions(PATIENCE_SECONDS)
            number = 0
            while not self.stopped.is_set():
                number += 1
                self.transact(number)
        except confluent_kafka.KafkaException as error:
            self.error = error

    def wait_for(self, more):
        """Until so many further ones have ended, or it has failed."""
        target = len(self.committed) + len(self.aborted) + more
        wait_until(f"{more} transactions end",
                   lambda: len(self.committed) + len(self.aborted) >= target or not self.is_alive(), PATIENCE_SECONDS)

    def transact(self, number):
        self.producer.begin_transaction()
        for partition in range(PARTITIONS):
            for _ in range(MESSAGES):
                self.producer.produce("t", b"%d" % number, partition=partition)
        if number % 4 == 0:
            self.producer.flush(PATIENCE_SECONDS)
            self.producer.abort_transaction(PATIENCE_SECONDS)
            self.aborted.append(number)
        else:
            self.producer.commit_transaction(PATIENCE_SECONDS)
            self.committed.append(number)


@unittest.skipIf(confluent_kafka is None, "python3-confluent-kafka is not installed for this Python")
class Transactions(ProcessTest):
    def committed_messages(self, addresses):
        """How many messages of each transaction a consumer gets."""
        consumer = confluent_kafka.Consumer({
            "bootstrap.servers": addresses, "group.id": "g", "enable.auto.commit": False, "isolation.level": "read_committed",
            "enable.partition.eof": True})
        self.addCleanup(consumer.close)
        consumer.assign([confluent_kafka.TopicPartition("t", partition, 0) for partition in range(PARTITIONS)])
        found, ended = Counter(), 0
        while ended < PARTITIONS:
            message = consumer.poll(PATIENCE_SECONDS)
            self.assertIsNotNone(message, "the end is never reached")
            if message.error():
                self.assertEqual(message.error().code(), confluent_kafka.KafkaError._PARTITION_EOF, message.error())
                ended += 1
            else:
                found[int(message.value())] += 1
        return found

    def test_each_is_whole_or_not_there(self):
        brokers = self.cluster(1, 2, 3)
        self.create_topic(brokers, "t", partitions=PARTITIONS, replication_factor=3)
        self.wait_in_step(brokers, "t", 3)
        addresses = self.addresses(brokers)
        transactor = Transactor(addresses)
        transactor.start()
        deadline = time.monotonic() + CHAOS_SECONDS
        chance, kills = random.Random(SEED), 0
        while time.monotonic() < deadline:
            transactor.wait_for(chance.randrange(1, 100))
            victim = chance.choice(brokers)
            victim.kill()
            transactor.wait_for(chance.randrange(1, 100))  # the other two go on
            victim.start()
            victim.wait_ready()
            self.wait_in_step(brokers, "t", 3)
            kills += 1
        transactor.stopped.set()
        transactor.join()
        self.assertIsNone(transactor.error, f"seed {SEED}")
        self.assertGreater(len(transactor.aborted), 0)
        self.assertEqual(self.committed_messages(addresses), {number: PARTITIONS * MESSAGES for number in transactor.committed},
                         f"seed {SEED}")
        print(f"seed {SEED}: {kills} kills, {len(transactor.committed)} committed, {len(transactor.aborted)} aborted", flush=True)


if __name__ == "__main__":
    unittest.main()
