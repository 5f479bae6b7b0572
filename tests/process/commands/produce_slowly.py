"""`kontiki produce` finishes over a slow link, follows added partitions, and names the broker that hangs. A producer
looks at its topic every half minute, so both tests mostly wait."""
import subprocess
import time
import unittest
from typing import Any

from _cluster import HANG_SECONDS, KONTIKI, die_with_parent, wait_until
from _gate import PRODUCE, GateTest


class Slowly(GateTest):
    def start_producer(self, line: str) -> Any:
        process = subprocess.Popen([KONTIKI, *line.split(), *self.at], stdin=subprocess.PIPE, stderr=subprocess.PIPE,
                                   stdout=subprocess.PIPE, text=True, bufsize=1, preexec_fn=die_with_parent)
        self.addCleanup(self.end_process, process)
        return process

    def check_slow_link(self, topic: str, flags: str, fast_bytes: int) -> None:
        """After `fast_bytes`, the rest of the file takes 12 s."""
        def carry(key: int, request: bytes) -> None:
            nonlocal fast_bytes
            fast_bytes -= len(request)
            if key == PRODUCE and fast_bytes < 0:
                time.sleep(len(request) / 500_000)
        lines = fast_bytes // 10_000 + 600
        (self.home / "lines").write_text(("x" * 10_000 + "\n") * lines)
        self.do(f"topic create {topic} -p 3")
        code, _, err = self.gated(f"produce {topic} -f {self.home}/lines -t 9000 {flags}", carry)
        self.assertEqual((code, sum(self.ends(self.brokers[-1:], topic))), (0, lines), err)

    def test_slow_links_and_added_partitions(self) -> None:
        self.start_gated()
        (self.home / "client.conf").write_text("request.timeout.ms=20000\ntopic.metadata.refresh.interval.ms=300000\n")
        by_librdkafka = f"-F {self.home}/client.conf"
        self.do("topic create keys -p 1")
        producer = self.start_producer(f"produce keys -K : {by_librdkafka}")
        sent = 0

        def feed() -> Any:
            nonlocal sent
            producer.stdin.write("".join(f"{key}:v\n" for key in range(20)))
            sent += 20
            return self.ends(self.brokers[-1:], "keys")[-1]
        wait_until("the producer has begun", feed, HANG_SECONDS, 0.5)
        self.do("topic alter keys -p 3")
        with self.subTest("a link that is slow from the start"):
            self.check_slow_link("slow", by_librdkafka, 0)
        with self.subTest("a link that becomes slow"):
            self.check_slow_link("slower", "", 8_000_000)
        wait_until("a new partition has keys", feed, HANG_SECONDS, 1)
        _, err = producer.communicate(timeout=HANG_SECONDS)
        self.assertEqual((producer.returncode, len(self.values("keys"))), (0, sent), err)

    def test_the_successor_of_a_hung_leader_is_not_blamed(self) -> None:
        brokers = self.use(*self.cluster(1, 2, 3))
        self.create_topic(brokers, "t", replication_factor=3)
        producer = self.start_producer("produce t --acks 1 -t 38000")
        producer.stdin.write("first\n")
        wait_until("the line is there", lambda: self.values("t"))
        hung = self.leader_of(brokers, "t")
        hung.pause()
        _, err = producer.communicate("second\n", 2 * HANG_SECONDS)
        hung.resume()
        self.assertEqual([one for one in brokers if f"broker {one.node_id} has not answered" in err],
                         [hung] if producer.returncode else [], err)


if __name__ == "__main__":
    unittest.main()
