"""Brokers start from disk snapshots of different moments."""
import subprocess
import unittest

from _cluster import HANG_SECONDS, wait_until
from _commands import DEGRADED, CommandTest

ACCEPT = ["--accept-old-copy", "true"]


class DiskSnapshots(CommandTest):
    def snapshot(self, broker):
        broker.kill()
        subprocess.run(["cp", "-a", broker.data, f"{broker.data}.copy"], check=True)

    def start(self, brokers, options=()):
        for broker in brokers:
            broker.options = ["--shards", "2", *options]
            broker.start()
        for broker in brokers:
            broker.wait_ready(HANG_SECONDS)

    def await_finding(self):
        def is_found():
            code, out, _ = self.attempt("cluster health")
            return code == DEGRADED and "copies of different moments" in out and "may be missing" in out
        wait_until("the health names the copies", is_found, HANG_SECONDS, 0.1)

    def test_the_newest_copy_counts_and_the_operator_confirms(self):
        brokers = self.use(*self.cluster(1, 2, 3, options=("--shards", "2")))
        self.do("topic create early -p 6 -r 3")
        self.do("cluster health --wait")
        for broker in brokers[:2]:
            self.snapshot(broker)
        self.start(brokers[:2])
        self.do("cluster health --wait")
        self.do("topic create late -p 6 -r 3")
        self.do("cluster health --wait")
        # Without broker 1, each acknowledged message is on broker 3.
        brokers[0].stop()
        values = [str(number) for number in range(10, 70)]
        for topic in ("early", "late"):
            self.send(topic, *({"key": value, "value": value} for value in values))
        self.snapshot(brokers[2])

        for broker in brokers:
            broker.kill()
            broker.data = broker.data.with_suffix(".copy")
        self.start(brokers, ACCEPT)
        for topic in ("early", "late"):
            self.assertEqual(sorted(self.values(topic)), values, topic)
        self.await_finding()
        self.assertIn("copies of different moments", brokers[2].log_text())

        for broker in brokers:
            self.do(f"cluster drain {broker.node_id}")
            broker.stop()
            self.start([broker])
        self.do("cluster health --wait")

    def test_a_recovered_copy_waits_for_nobody(self):
        survivor, *lost = self.use(*self.cluster(1, 2, 3, options=("--shards", "2")))
        self.do("topic create orders -r 3")
        self.do("cluster health --wait")
        for broker in (survivor, *lost):
            broker.kill()
        self.kontiki("recover", "--data", str(survivor.data), "--abandon", "--yes")
        self.start(self.use(survivor), ACCEPT)
        self.do("produce orders", stdin="new\n")
        self.assertEqual(self.values("orders"), ["new"])


if __name__ == "__main__":
    unittest.main()
