"""A removal hangs in the background while flushes go on. The broker gives up its partitions until it ends."""
import os
import unittest

from _cluster import ProcessTest, wait_until


class HangingRemoval(ProcessTest):
    def test_the_broker_loses_its_leadership_until_the_removal_ends(self):
        brokers = self.cluster(1, 2, 3, options=("--shards", "1"))
        self.create_topic(brokers, "t", replication_factor=3)
        self.create_topic(brokers, "old", replication_factor=3, segment_bytes=1 << 20)
        self.wait_in_step(brokers, "t", 3)
        sick = self.leader_of(brokers, "t")
        others = [broker for broker in brokers if broker is not sick]
        # A file is opened before it is removed, and a named pipe does not open without a reader.
        pipe = sick.data / "shard-0" / "discarded" / "pipe"
        os.mkfifo(pipe)
        self.kontiki("produce", "old", "-b", self.addresses(brokers), stdin=("x" * 100_000 + "\n") * 30)
        self.kontiki("topic", "delete", "old", "-b", self.addresses(brokers))
        wait_until("the broker names its disk", lambda: "hangs" in sick.log_text())
        wait_until("another broker leads", lambda: self.leader_of(others, "t") is not sick)
        self.assertFalse(sick.is_ready())

        self.addCleanup(os.close, os.open(pipe, os.O_RDONLY | os.O_NONBLOCK))
        sick.wait_ready()


if __name__ == "__main__":
    unittest.main()
