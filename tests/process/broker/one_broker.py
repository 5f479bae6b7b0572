"""One broker: what a user meets in the first minutes, and in every hour after."""
import json
import signal
import subprocess
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from _cluster import HANG_SECONDS, KONTIKI, ProcessTest, die_with_parent, wait_until

COMPRESSIONS = ("none", "gzip", "snappy", "lz4", "zstd")
START_SECONDS_MAX = 0.5
IDLE_BASE_BYTES_MAX = 12 << 20
THREAD_BYTES_MAX = 4 << 20  # two huge pages
IDLE_CPU_SHARE_MAX = 0.02


class Starting(ProcessTest):
    def test_serves_after_half_a_second_of_cpu_and_says_where(self):
        broker = self.one_broker()
        self.assertLess(broker.cpu_seconds(), START_SECONDS_MAX)  # other tests may hold up the start
        wait_until("the log names the address", lambda: broker.kafka in broker.log_text())

    def test_interrupt_and_terminate_end_cleanly(self):
        broker = self.one_broker()
        self.kontiki("produce", "t", "-b", broker.kafka, stdin="one\n")
        for with_signal in (signal.SIGINT, signal.SIGTERM):
            self.assertEqual(broker.stop(with_signal), 0)
            broker.start()
            broker.wait_ready()
        self.assertEqual(self.kontiki("consume", "t", "-e", "-b", broker.kafka), "one\n")

    def test_restarts_with_nothing_but_its_disk(self):
        broker = self.one_broker()
        self.create_topic([broker], "t", partitions=3, retention_ms=86400000)
        lines = "".join(f"{i}\n" for i in range(1000))
        self.kontiki("produce", "t", "-p", "1", "-b", broker.kafka, stdin=lines)
        broker.kill()
        broker.start()
        broker.wait_ready()
        self.assertEqual(self.kontiki("consume", "t", "-p", "1", "-e", "-b", broker.kafka), lines)
        described = json.loads(self.kontiki("topic", "describe", "t", "--json", "-b", broker.kafka))[0]
        self.assertEqual(len(described["partitions"]), 3)
        self.assertEqual(described["settings"], {"retention.ms": "86400000"})
        self.kontiki("produce", "t", "-p", "1", "-b", broker.kafka, stdin="after\n")
        self.assertEqual(self.kontiki("consume", "t", "-p", "1", "-o", "1000", "-e", "-b", broker.kafka), "after\n")

    def test_idle_costs_next_to_nothing(self):
        broker = self.one_broker()
        self.create_topic([broker], "t", partitions=100)
        wait_until("the start has settled", lambda: self.cpu_share(broker) < IDLE_CPU_SHARE_MAX)
        resident_bytes = broker.resident_bytes()
        # On a busy machine flushes overlap, and get further threads. The allocator's own threads allocate nothing.
        names = Path(f"/proc/{broker.process.pid}/task").glob("*/comm")
        threads = sum(not name.read_text().startswith("jemalloc") for name in names)
        self.assertLess(resident_bytes, IDLE_BASE_BYTES_MAX + threads * THREAD_BYTES_MAX, f"{threads} threads")

    @staticmethod
    def cpu_share(broker, seconds=2):
        before = broker.cpu_seconds()
        time.sleep(seconds)  # the span that is measured
        return (broker.cpu_seconds() - before) / seconds


class ProduceAndConsume(ProcessTest):
    def setUp(self):
        super().setUp()
        self.broker = self.one_broker()

    def test_every_compression_acks_and_idempotence_with_kcat(self):
        expected = []
        for compression in COMPRESSIONS:
            for acks, idempotent in (("0", "false"), ("1", "false"), ("-1", "false"), ("-1", "true")):
                text = f"{compression} {acks} {idempotent} " + "x" * 2000
                self.kcat(self.broker, "-P", "-t", "t", "-z", compression, "-X", f"acks={acks}", "-X",
                          f"enable.idempotence={idempotent}", stdin=text.encode() + b"\n")
                expected.append(text)
        # Without an acknowledgement the client may end before the broker has the message.
        wait_until("all messages are there", lambda: self.latest("t") == len(expected))
        self.assertEqual(self.kcat(self.broker, "-C", "-t", "t", "-e").decode().splitlines(), expected)
        self.assertEqual(self.kontiki("consume", "t", "-e", "-b", self.broker.kafka).splitlines(), expected)

    def latest(self, topic):
        return sum(self.ends([self.broker], topic))

    def test_every_compression_with_kontiki(self):
        self.create_topic([self.broker], "t")
        lines = []
        for compression in COMPRESSIONS:
            text = f"{compression} " + "y" * 3000
            self.kontiki("produce", "t", "-z", compression, "-b", self.broker.kafka, stdin=text + "\n")
            lines.append(text)
        self.assertEqual(self.kcat(self.broker, "-C", "-t", "t", "-e").decode().splitlines(), lines)

    def test_keys_headers_and_timestamps(self):
        before = int(time.time() * 1000)
        self.kcat(self.broker, "-P", "-t", "t", "-K", ":", "-H", "a=1", "-H", "b=2", stdin=b"key:value\n")
        after = int(time.time() * 1000)
        line = self.kcat(self.broker, "-C", "-t", "t", "-e", "-f", "%k|%s|%h|%T").decode()
        key, value, headers, timestamp = line.split("|")
        self.assertEqual((key, value, headers), ("key", "value", "a=1,b=2"))
        self.assertTrue(before <= int(timestamp) <= after)
        message = json.loads(self.kontiki("consume", "t", "-e", "--json", "-b", self.broker.kafka))
        self.assertEqual(message["headers"], [{"name": "a", "value": "1"}, {"name": "b", "value": "2"}])
        self.assertEqual(message["timestamp_ms"], int(timestamp))

    def test_a_message_without_a_value_stays_without_one(self):
        self.kcat(self.broker, "-P", "-t", "t", "-K", ":", "-Z", stdin=b"key:\n")
        message = json.loads(self.kontiki("consume", "t", "-e", "--json", "-b", self.broker.kafka))
        self.assertIsNone(message["value"])
        self.assertEqual(message["key"], "key")

    def test_consuming_starts_where_it_is_told(self):
        self.create_topic([self.broker], "t")
        for i in range(20):
            self.kcat(self.broker, "-P", "-t", "t", "-p", "0", stdin=f"{i}\n".encode())
        def read(*words):
            return self.kcat(self.broker, "-C", "-t", "t", "-p", "0", "-e", *words).decode().split()
        numbers = [str(i) for i in range(20)]
        self.assertEqual(read("-o", "beginning"), numbers)
        self.assertEqual(read("-o", "end"), [])
        self.assertEqual(read("-o", "7"), numbers[7:])
        self.assertEqual(read("-o", "-5"), numbers[-5:])
        stamps = [int(one) for one in read("-f", "%T\n")]
        for i in (0, 1, 10, 19):
            first = next(j for j, stamp in enumerate(stamps) if stamp >= stamps[i])
            self.assertEqual(read("-o", f"s@{stamps[i]}"), numbers[first:])
            self.assertEqual(self.kontiki("consume", "t", "-e", "-o", f"@{stamps[i]}", "-b", self.broker.kafka).split(),
                             numbers[first:])
        self.assertEqual(read("-o", f"s@{stamps[-1] + 1000}"), [])
        self.assertEqual(self.kontiki("consume", "t", "-e", "-o", "-5", "-b", self.broker.kafka).split(), numbers[-5:])

    def test_an_offset_that_is_not_there_is_told(self):
        self.kontiki("produce", "t", "-b", self.broker.kafka, stdin="a\n")
        code, _, err = self.try_kontiki("consume", "t", "-o", "500", "-e", "-b", self.broker.kafka)
        self.assertEqual(code, 4)
        self.assertIn("it has 0 to 1", err)

    def test_the_last_message_of_every_batch_size_is_there(self):
        self.create_topic([self.broker], "t")
        expected = []
        for count in (*range(1, 18), 100, 1000, 9999):
            lines = [f"{count}.{i}" for i in range(count)]
            # One batch, if it fits: nothing is sent before all lines are read.
            self.kcat(self.broker, "-P", "-t", "t", "-p", "0", "-X", "linger.ms=50", "-X", "batch.num.messages=10000",
                      stdin="\n".join(lines).encode() + b"\n")
            expected += lines
            last = self.kcat(self.broker, "-C", "-t", "t", "-p", "0", "-o", "-1", "-e").decode().split()
            self.assertEqual(last, lines[-1:], f"batch of {count}")
        self.assertEqual(self.kcat(self.broker, "-C", "-t", "t", "-p", "0", "-e").decode().split(), expected)

    def who_types(self):
        process = subprocess.Popen([KONTIKI, "produce", "t", "-b", self.broker.kafka], stdin=subprocess.PIPE,
                                   stderr=subprocess.PIPE, preexec_fn=die_with_parent)
        for file in (process.stdin, process.stderr):
            self.addCleanup(file.close)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def test_the_end_is_where_it_was_at_the_start(self):
        self.kontiki("produce", "t", "-b", self.broker.kafka, stdin="first\n")
        producer = self.who_types()
        over = threading.Event()

        def write():
            while not over.wait(0.01):
                producer.stdin.write(b"more\n")
                producer.stdin.flush()
        with ThreadPoolExecutor(1) as pool:
            writing = pool.submit(write)
            try:
                self.assertEqual(self.kontiki("consume", "t", "-e", "-b", self.broker.kafka).split()[0], "first")
            finally:
                over.set()
            writing.result()

    def test_half_a_line_is_no_message(self):
        self.create_topic([self.broker], "t")
        producer = self.who_types()
        producer.stdin.write(b"whole\nhal")
        producer.stdin.flush()
        wait_until("the line is there", lambda: self.latest("t") == 1)
        producer.send_signal(signal.SIGINT)
        self.assertEqual(producer.wait(timeout=20), 7)
        self.assertIn(b"interrupted", producer.stderr.read())
        self.assertEqual(self.kontiki("consume", "t", "-e", "-b", self.broker.kafka), "whole\n")

    def test_a_waiting_consumer_gets_a_message_at_once(self):
        at = ("-b", self.broker.kafka)
        self.kontiki("produce", "t", *at, stdin="first\n")
        consumer = subprocess.Popen([KONTIKI, "consume", "t", "-n", "6", *at], stdout=subprocess.PIPE,
                                    preexec_fn=die_with_parent)
        with consumer:
            self.assertEqual(consumer.stdout.readline(), b"first\n")
            took = []
            for _ in range(5):
                self.kontiki("produce", "t", *at, stdin="next\n")
                answered = time.monotonic()
                self.assertEqual(consumer.stdout.readline(), b"next\n")
                took.append(time.monotonic() - answered)
            self.assertLess(min(took), 1)  # the machine may be busy with other tests
            self.assertEqual(consumer.wait(timeout=HANG_SECONDS), 0)

    def test_what_is_acknowledged_is_there_at_its_offset(self):
        self.create_topic([self.broker], "t", partitions=5)
        counts = self.finish_producing(self.start_producing([self.broker], "t", "--count", "20000"), stop=False)
        self.assertEqual((counts["acknowledged"], counts["failed"]), (20000, 0))
        self.assertEqual(self.check_acknowledged([self.broker], "t", counts)["received"], 20000)

    def test_the_verifier_sees_what_is_missing_misplaced_or_repeated(self):
        self.create_topic([self.broker], "t", partitions=2)
        counts = self.finish_producing(self.start_producing([self.broker], "t", "--count", "100"), stop=False)
        log = Path(self.folder) / "acknowledged-t.log"
        good = log.read_text()
        self.check_acknowledged([self.broker], "t", counts)
        for lie, words in (("0 50 100\n", "is not there"), ("0 7 98\n", "was acknowledged at offset 7")):
            log.write_text(good + lie)
            with self.assertRaisesRegex(AssertionError, words):
                self.check_acknowledged([self.broker], "t", counts)
        log.write_text(good)
        with self.assertRaisesRegex(AssertionError, "was never sent"):
            self.check_acknowledged([self.broker], "t", {"sent": 99})
        again = self.kcat(self.broker, "-C", "-t", "t", "-p", "0", "-o", "-1", "-e", "-f", "%k|%s\n")
        self.kcat(self.broker, "-P", "-t", "t", "-p", "0", "-K", "|", stdin=again)
        with self.assertRaisesRegex(AssertionError, "is there again"):
            self.check_acknowledged([self.broker], "t", counts)
        self.check_acknowledged([self.broker], "t", counts, "--at-least-once")

    def test_a_topic_made_again_has_another_id(self):
        ids = set()
        for _ in range(2):
            self.create_topic([self.broker], "t")
            described, = json.loads(self.kontiki("topic", "describe", "t", "--json", "-b", self.broker.kafka))
            self.assertEqual(len(described["id"]), 22)
            ids.add(described["id"])
            self.kontiki("topic", "delete", "t", "-b", self.broker.kafka)
        self.assertEqual(len(ids), 2)

    def test_a_message_that_is_too_large_fails_alone(self):
        self.create_topic([self.broker], "t", max_message_bytes=1000)
        code, out, err = self.try_kontiki("produce", "t", "--json", "-b", self.broker.kafka, stdin="x" * 5000 + "\n")
        self.assertEqual(code, 6, err)
        self.assertEqual(json.loads(out)["reasons"], {"MSG_SIZE_TOO_LARGE": 1})
        self.assertIn("1 of 1 message", err)
        self.kontiki("produce", "t", "-b", self.broker.kafka, stdin="small\n")
        self.assertEqual(self.kontiki("consume", "t", "-e", "-b", self.broker.kafka), "small\n")


if __name__ == "__main__":
    unittest.main()
