"""A ledger of ten times the disks' size, in rclone's S3 server and in MinIO, through kills and outages. Needs root."""
import os
import random
import signal
import subprocess
import sys
import unittest
import zlib
from contextlib import contextmanager
from pathlib import Path

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition

ROOT = Path(__file__).resolve().parents[2]
sys.path[1:1] = [str(ROOT / folder) for folder in ("tests/process", "tools")]

import kafka  # noqa: E402
from _cluster import HANG_SECONDS, die_with_parent  # noqa: E402
from _s3_servers import minio, rclone  # noqa: E402
from _tiers import SMALL, TIER, TierTest  # noqa: E402
from downloads import QUICK_JVM, java_program  # noqa: E402

DISK_MIB = int(os.environ.get("DISK_MIB", 64))
VALUE_BYTES = 16_000
ROUNDS = 10
PATIENCE_SECONDS = 900


class Rclone(TierTest):
    def server(self):
        return rclone(self.home)

    def setUp(self):
        super().setUp()
        self.s3 = self.enterContext(self.server())
        os.environ["AWS_ENDPOINT_URL"] = self.s3.url

    def begin_on_small_disks(self, *node_ids):
        options = (*SMALL, "--bucket", TIER, "--bucket-object-size", "4MiB", "--bucket-upload-every", "2s",
                   "--bucket-cache", "32MiB")
        self.nodes = self.use(*self.make_brokers(*node_ids, options=options))
        for broker in self.nodes:
            self.mount(broker.data, "-t", "tmpfs", "-o", f"size={DISK_MIB}m", "tmpfs")
        self.launch(*self.nodes)

    @contextmanager
    def outage(self):
        os.kill(self.s3.pid, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(self.s3.pid, signal.SIGCONT)

    def restart_leader(self):
        leader = self.leader_of(self.nodes, "t")
        leader.kill()
        self.launch(leader)

    def fill(self):
        """The ledger gets the offset and the checksum of each acknowledged message."""
        producer = Producer({"bootstrap.servers": self.at[1], "enable.idempotence": True, "log_level": 0,
                             "message.timeout.ms": PATIENCE_SECONDS * 1000, "batch.size": 200_000})
        failures, chance = [], random.Random(1)

        def note(error, message):
            failures.append(error) if error else self.ledger.append((message.offset(), zlib.crc32(message.value())))

        def send(count):
            for _ in range(count):
                producer.produce("t", chance.randbytes(VALUE_BYTES), partition=0, on_delivery=note)
        count = (DISK_MIB << 20) // VALUE_BYTES + 1
        for number in range(ROUNDS):
            if number % 4 == 2:
                with self.outage():
                    send(count)
                    self.eventually("the outage is noticed", lambda: self.fetch_error(0) != 0 or self.findings())
            else:
                send(count)
            if number % 2:
                self.restart_leader()
            self.assertEqual(producer.flush(PATIENCE_SECONDS), 0)
        self.assertEqual(failures, [])
        self.assertEqual(len(self.ledger), ROUNDS * count)

    def disturb(self, place):
        """A reader has come to this place of the ledger."""
        if place == len(self.ledger) // 4:
            self.restart_leader()
        if place == len(self.ledger) // 2:
            with self.outage():
                self.restart_leader()
                self.await_finding("bucket_fails")

    def read_with_librdkafka(self, disturb):
        consumer = Consumer({"bootstrap.servers": self.at[1], "group.id": "ledger", "auto.offset.reset": "error",
                             "enable.auto.commit": False, "queued.max.messages.kbytes": 2048, "log_level": 0,
                             "fetch.wait.max.ms": 100})
        self.addCleanup(consumer.close)
        consumer.assign([TopicPartition("t", 0, 0)])
        found = []
        while len(found) < len(self.ledger):
            message = consumer.poll(2 * HANG_SECONDS)
            self.assertIsNotNone(message, f"after {len(found)} messages")
            if message.error():
                self.assertIn(message.error().code(), (KafkaError._TRANSPORT, KafkaError._ALL_BROKERS_DOWN))
                continue
            found.append((message.offset(), zlib.crc32(message.value())))
            disturb(len(found))
        return found

    def read_with_java(self):
        program = java_program(kafka.class_path(), Path(__file__).parent / "java/Ledger.java")
        command = ["timeout", str(PATIENCE_SECONDS), "java", "-Xmx256M", *QUICK_JVM, "-cp", program, "example.Ledger",
                   self.at[1], "t", str(self.ledger[-1][0] + 1)]
        with open(self.home / "java.log", "wb") as log:
            java = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=log, preexec_fn=die_with_parent)
        self.addCleanup(java.terminate)
        found = []
        with java.stdout:
            for line in java.stdout:
                found.append(tuple(map(int, line.split())))
                self.disturb(len(found))
        self.assertEqual(java.wait(), 0, (self.home / "java.log").read_text()[-2000:])
        return found

    def test_the_ledger_reads_back_whole_and_is_restored(self):
        self.begin_on_small_disks(1, 2, 3)
        self.create("-r 3")
        self.fill()
        self.assert_same(self.read_with_librdkafka(self.disturb), self.ledger)
        self.assert_same(self.read_with_java(), self.ledger)

        self.await_upload()
        self.do(f"backup {self.home}/settings --no-records")
        self.lose_cluster()
        self.begin_on_small_disks(4)
        restore = self.spawn(f"restore {self.home}/settings --bucket {TIER}")
        _, err = restore.communicate(timeout=PATIENCE_SECONDS)
        self.assertEqual(restore.returncode, 0, err)
        self.assert_same(self.read_with_librdkafka(lambda _: None), self.ledger)


class Minio(Rclone):
    def server(self):
        return minio(self.home)


if __name__ == "__main__":
    unittest.main()
