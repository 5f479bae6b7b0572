"""Each page shows what is so, in a real browser. The steps are in truth.test.js."""
import time
import unittest

from confluent_kafka import Producer

from _console import ConsoleTest
from _node import HERE, run_node


class Truth(ConsoleTest):
    def send_batches(self, topic, *batches):
        """Each batch is a list of the ages of its messages, in hours."""
        producer = Producer({"bootstrap.servers": self.at[1], "linger.ms": 60_000})
        for ages in batches:
            for hours in ages:
                producer.produce(topic, b"m", timestamp=int((time.time() - hours * 3600) * 1000))
            self.assertEqual(producer.flush(60), 0)

    def test_the_pages_of_three_brokers(self):
        brokers = self.open_cluster()
        self.do("topic create history -p 1")
        self.send_batches("history", [50, 49, 48], [47, 46, 45, 44, 0])
        self.assertEqual(run_node(HERE / "truth.test.js", brokers), 0)


if __name__ == "__main__":
    unittest.main()
