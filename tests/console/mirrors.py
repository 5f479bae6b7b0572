"""The console's page of mirrors, in a real browser. The steps are in mirrors.test.js."""
import unittest

from _console import ConsoleTest
from _node import HERE, run_node


class Mirrors(ConsoleTest):
    def test_a_mirror_from_its_creation_to_its_deletion(self):
        target, source = (self.make_brokers(node_id)[0] for node_id in (1, 2))
        for broker in (target, source):
            broker.start()
        for broker in (target, source):
            broker.wait_ready()
        self.use(source)
        for topic in ("orders", "taken"):
            self.do(f"produce {topic}", stdin="one\n")
        self.use(target)
        self.do("topic create taken")
        self.assertEqual(run_node(HERE / "mirrors.test.js", [target, source]), 0)
        self.do("produce orders", stdin="two\n")
        self.assertEqual(self.values("orders"), ["one", "two"])


if __name__ == "__main__":
    unittest.main()
