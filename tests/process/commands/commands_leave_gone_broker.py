"""A broker stops without closing its connections. `produce`, `consume` and `topic describe` reach the new leader."""
import json
import os
import select
import subprocess
import unittest

from _cluster import KONTIKI, die_with_parent
from _commands import CommandTest

LIMIT_SECONDS = 20  # below the 30 s of a message, and the 60 s of librdkafka's connections


class CommandsLeaveGoneBroker(CommandTest):
    def setUp(self):
        super().setUp()
        self.use(*self.cluster(1, 2, 3))
        # With three partitions, a consumer is connected to all brokers.
        self.create_topic(self.brokers, "t", partitions=3, replication_factor=3)
        self.wait_in_step(self.brokers, "t", 3)
        self.leader = self.leader_of(self.brokers, "t")
        self.other = next(broker for broker in self.brokers if broker is not self.leader)

    def next_output(self, process, seconds=LIMIT_SECONDS):
        is_there, _, _ = select.select([process.stdout], [], [], seconds)
        return os.read(process.stdout.fileno(), 100) if is_there else b""

    def test_produce_and_consume_reach_the_new_leader_without_a_repeat(self):
        # The commands are given only the broker that will vanish.
        self.use(self.leader)
        producer = subprocess.Popen([KONTIKI, "produce", "t", "--partition", "0", *self.at], stdin=subprocess.PIPE,
                                    stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0,
                                    preexec_fn=die_with_parent)
        self.addCleanup(self.end_process, producer)
        producer.stdin.write(b"1\n")
        consumers = [self.spawn("consume t --from beginning"), self.spawn("consume t -g g --from beginning")]
        for consumer in consumers:
            self.assertEqual(self.next_output(consumer), b"1\n")
        self.leader.pause()
        producer.stdin.write(b"2\n")
        self.assertEqual(self.next_output(consumers[0]), b"2\n")
        self.assertTrue(self.next_output(consumers[1]).endswith(b"2\n"))
        producer.stdin.close()
        self.assertEqual(producer.wait(LIMIT_SECONDS), 0)
        self.leader.resume()
        self.wait_in_step(self.brokers, "t", 3)
        self.assertEqual(self.kcat(self.other, "-C", "-t", "t", "-e"), b"1\n2\n")

    def test_describe_asks_the_new_leader(self):
        self.do("produce t --partition 0", stdin="1\n")
        self.use(self.other)
        self.leader.pause()
        partition = json.loads(self.do("topic describe t --json"))[0]["partitions"][0]
        self.assertEqual((partition["earliest"], partition["latest"]), (0, 1))
        self.assertNotIn(partition["leader"], (-1, self.leader.node_id))


if __name__ == "__main__":
    unittest.main()
