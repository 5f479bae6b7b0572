#!/usr/bin/env python3
"""Records that kcat writes to a topic with delivery.topic come once and not early, also while brokers are killed."""
import sys
import time
import unittest

from _cluster import ProcessTest, wait_until

DELAY_MS = 3000


class Delays(ProcessTest):
    def test_each_record_comes_once_and_not_early(self):
        self.cluster(1, 2, 3)
        addresses = self.addresses(self.brokers)
        self.create_topic(self.brokers, "orders", 2, 3, message_timestamp_type="LogAppendTime")
        create = ("topic", "create", "orders-later", "-p", "3", "-r", "3", "-c", "delivery.topic=orders")
        self.kontiki(*create, "-b", addresses)
        due = {}
        for partition, codec in enumerate(("none", "gzip", "zstd")):
            self.wait_in_step(self.brokers, "orders-later", 3)
            values = [f"{partition}-{number}" for number in range(2000)]
            due_ms = int(time.time() * 1000) + DELAY_MS
            due.update(dict.fromkeys(values, due_ms))
            header = f"x-opt-delivery-delay={DELAY_MS}" if partition % 2 else f"x-opt-delivery-time={due_ms}"
            self.kcat(addresses, "-P", "-t", "orders-later", "-p", str(partition), "-z", codec, "-H", header,
                      "-X", "enable.idempotence=true", stdin="\n".join(values).encode())
            self.brokers[partition].kill()
            self.brokers[partition].start()
            self.brokers[partition].wait_ready()

        def copies():
            text = self.kcat(addresses, "-C", "-t", "orders", "-e", "-X", "check.crcs=true", "-f", "%s %p %T %h\\n")
            return [line.split() for line in text.decode().splitlines()]

        wait_until("all records are copied", lambda: len(copies()) >= len(due), 90)
        wait_until("no record waits", lambda: all(
            "\nkontiki_delayed_records_waiting 0" in broker.get("/metrics")[1] for broker in self.brokers))
        copied = copies()
        self.assertEqual(sorted(copy[0] for copy in copied), sorted(due))
        for value, partition, appended_ms, headers in copied:
            self.assertEqual(int(partition), int(value[0]) % 2)
            self.assertGreaterEqual(int(appended_ms), due[value])
            self.assertRegex(headers, r"^x-opt-delivery-time=\d+$")


if __name__ == "__main__":
    sys.exit(unittest.main())
