"""A mirror of a real Kafka is made in the console. The steps are in tests/console/kafka-mirror.test.js."""
import sys
import unittest

from _beside import HERE, START_SECONDS, start_kafka
from _cluster import wait_until
from _mirrors import MirrorTest

sys.path.insert(0, str(HERE.parent / "console"))

from _node import run_node  # noqa: E402


class ConsoleMirror(MirrorTest):
    def test_the_copy_has_the_messages_and_the_offsets_of_kafka(self):
        address = start_kafka(type(self), self.folder, None)
        self.source_at = ("-b", address)
        self.start_target(3)
        with self.source():
            wait_until("Kafka answers", lambda: self.attempt("cluster")[0] == 0, START_SECONDS, 1)
            self.do("topic create orders -p 3")
            self.send("orders", *({"partition": number % 3, "value": f"order-{number}"} for number in range(30)))
            self.do("consume orders -g billing -e")
            offsets = self.offsets("billing")
        script = HERE.parent / "console" / "kafka-mirror.test.js"
        self.assertEqual(run_node(script, self.brokers, SOURCE=address), 0)
        self.assert_same_messages("orders")
        self.assertEqual(self.offsets("billing"), offsets)
        self.do("produce orders", stdin="after the move\n")


if __name__ == "__main__":
    unittest.main()
