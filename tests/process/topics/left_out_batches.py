"""The finding for batches that compaction cannot read covers all of them, and outlasts a restart."""
import json
import unittest

from confluent_kafka import Producer

from _cluster import HANG_SECONDS, wait_until
from _commands import CommandTest
from _stepped_clock import SteppedClock

MEGABYTES = 70


class LeftOutBatches(CommandTest):
    def setUp(self):
        super().setUp()
        self.clock = SteppedClock(self.folder)
        self.broker, = self.make_brokers(1, options=("--shards", "1"))
        self.clock.govern(self.broker)
        self.start()
        self.use(self.broker)

    def start(self):
        self.broker.start()
        self.broker.wait_ready()

    def produce_huge_batch(self):
        size = MEGABYTES * 1_100_000
        producer = Producer({"bootstrap.servers": self.broker.kafka, "compression.type": "zstd", "linger.ms": 100_000,
                             "batch.num.messages": MEGABYTES, "batch.size": size, "message.max.bytes": size})
        producer.list_topics("users", HANG_SECONDS)
        for number in range(MEGABYTES):
            producer.produce("users", "x" * 1_000_000, f"user-{number}")
        wait_until("the batch is stored", lambda: (producer.poll(0), len(producer))[1] == 0, HANG_SECONDS)

    def step_until(self, what, holds):
        wait_until(what, lambda: self.clock.step(400) or holds(json.dumps(self.ask("cluster health"))), 40)

    def test_the_finding_names_the_newest_batch_also_after_a_restart(self):
        self.do("topic create users -p 1 --set cleanup.policy=compact --set max.compaction.lag.ms=10s")
        self.produce_huge_batch()
        self.produce_huge_batch()
        newest = f"ends at offset {2 * MEGABYTES - 1}"
        self.step_until("health names the newest batch", lambda health: newest in health)
        self.assertIn("also all earlier messages", json.dumps(self.ask("cluster health")))
        # The compaction must have ended, or the restart would repeat it anyway.
        wait_until("a compacted file has replaced the segment", lambda: self.clock.step(400) or any(
            path.suffix == ".held" for path in self.broker.files()), 40)
        self.broker.stop()
        self.start()
        self.step_until("health names it again", lambda health: newest in health)
        self.do(f"topic trim users --before-offset {2 * MEGABYTES} --yes")
        self.step_until("the finding has gone", lambda health: "not_compacted" not in health)


if __name__ == "__main__":
    unittest.main()
