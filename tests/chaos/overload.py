"""All brokers are overloaded alike: none is called slow, and leaders change no more often than with another binary.

    overload.py [--seconds N] [--beside BINARY]

With --beside, a cluster of that binary gets the same load at the same time, so both suffer from the same machine.
"""
import argparse
import os
import socket
import struct
import subprocess
import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "process"))

from _cluster import VERIFIER, Brokers, ProcessTest, die_with_parent  # noqa: E402

PARTITIONS = 12
MESSAGE_BYTES = (100, 100, 20_000, 200_000)  # a producer for each
parser = argparse.ArgumentParser()
parser.add_argument("--seconds", type=float, default=10)
parser.add_argument("--beside", default="")
OPTIONS, REST = parser.parse_known_args()


def leader_epochs(broker):
    """The sum over the partitions of the topic t, by Metadata version 7. Each election raises it."""
    host, port = broker.kafka.rsplit(":", 1)
    request = struct.pack(">hhihih1s?", 3, 7, 1, -1, 1, 1, b"t", False)
    with socket.create_connection((host, int(port)), timeout=60) as connection, connection.makefile("rb") as answer:
        connection.sendall(struct.pack(">i", len(request)) + request)

        def take(shape):
            return struct.unpack(">" + shape, answer.read(struct.calcsize(">" + shape)))[-1]

        def skip_text():
            answer.read(max(take("h"), 0))
        for _ in range(take("iiii")):  # the size, the correlation id, the throttle time, the brokers
            take("i")
            skip_text()
            take("i")
            skip_text()
        skip_text()
        take("iih")  # the controller, one topic, its error
        skip_text()
        total = 0
        for _ in range(take("?i")):
            total += take("hiii")
            for _ in ("replicas", "in sync", "offline"):
                answer.read(4 * take("i"))
        return total


class Overload(ProcessTest):
    def run_until_the_end(self, *words):
        process = subprocess.Popen(words, stdout=subprocess.DEVNULL, preexec_fn=die_with_parent)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def test_leadership_stays_when_all_are_overloaded(self):
        owners = {"this binary": self}
        if OPTIONS.beside:
            owners[OPTIONS.beside] = Brokers(OPTIONS.beside)
            self.addCleanup(owners[OPTIONS.beside].remove)
        clusters = {name: owner.cluster(1, 2, 3) for name, owner in owners.items()}
        for brokers in clusters.values():
            self.create_topic(brokers, "t", PARTITIONS, 3, retention_bytes=1 << 20, segment_bytes=8 << 20)
            self.wait_in_step(brokers, "t", 3)
        before = {name: leader_epochs(brokers[0]) for name, brokers in clusters.items()}

        load = [self.run_until_the_end(VERIFIER, "produce", "--brokers", self.addresses(brokers), "--topic", "t",
                                       "--log", os.devnull, "--bytes-max", str(size))
                for brokers in clusters.values() for size in MESSAGE_BYTES]
        load += [self.run_until_the_end("sh", "-c", "while :; do :; done") for _ in os.sched_getaffinity(0)]
        time.sleep(OPTIONS.seconds)
        self.assertEqual([one.args for one in load if one.poll() is not None], [], "the load has ended early")
        for process in load:
            process.kill()

        changes = {}
        for name, brokers in clusters.items():
            self.wait_in_step(brokers, "t", 3, 120)
            changes[name] = leader_epochs(brokers[0]) - before[name]
            print(f"{OPTIONS.seconds:.0f} s of overload on all: {changes[name]} changes of leaders with {name}")
        for broker in clusters["this binary"]:
            self.assertNotIn("too slow", broker.log_text())
        if OPTIONS.beside:  # a broker that gets no time for half a second loses its leadership, by chance and in both
            self.assertLessEqual(changes["this binary"], 2 * changes[OPTIONS.beside] + PARTITIONS)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *REST])
