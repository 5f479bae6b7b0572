"""A mirror copies a real Kafka while brokers are killed on both sides. Consumers then go on where they were."""
import json
import subprocess
import threading
import unittest
from pathlib import Path

from confluent_kafka import Consumer, Producer

from _beside import HERE, START_SECONDS
from _cluster import die_with_parent, free_ports, wait_until
from _mirrors import MirrorTest
from kafka import QUICK_JVM, class_path, prepare_servers

PARTITIONS = 6
REFUSED_SETTING = "unclean.leader.election.enable"
RETENTION_MS = 400 * 86_400_000


class Mirroring(MirrorTest):
    def start_kafka(self):
        addresses = [f"127.0.0.1:{port}" for port in free_ports(6)]
        folder = Path(self.folder) / "kafka"
        folder.mkdir()
        commands = prepare_servers(
            folder, addresses[:3], addresses[3:], "512M", group_initial_rebalance_delay_ms=0,
            log_retention_ms=RETENTION_MS, log_cleaner_backoff_ms=200,
            offsets_topic_num_partitions=3, transaction_state_log_num_partitions=3)
        servers = []
        for number, command in enumerate(commands):
            with open(folder / f"{number}.log", "wb") as log:
                servers.append(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                                preexec_fn=die_with_parent))
            self.addCleanup(servers[-1].wait)
            self.addCleanup(servers[-1].kill)
        self.source_at = ("-b", ",".join(addresses[:3]))

        def has_three_brokers():
            code, out, _ = self.attempt("cluster --json")
            return code == 0 and len(json.loads(out)["brokers"]) == 3
        with self.source():
            wait_until("Kafka answers", has_three_brokers, START_SECONDS, 1)
        return servers

    def producer(self, **settings):
        return Producer({"bootstrap.servers": self.at[1], "enable.idempotence": True, "log_level": 0,
                         **{name.replace("_", "."): value for name, value in settings.items()}})

    def fill_compacted(self):
        self.do("topic create keys -r 3 --set cleanup.policy=compact --set segment.ms=100 "
                f"--set min.cleanable.dirty.ratio=0.01 --set {REFUSED_SETTING}=true")
        producer = self.producer()

        def has_gaps():
            for key in ("hot", "hot", "warm"):
                producer.produce("keys", "value", key)
            producer.flush()
            return len(self.messages("keys")) < self.ranges("keys")[0][1]
        producer.produce("keys", "stays", "cold")
        wait_until("Kafka has compacted", has_gaps, START_SECONDS, 0.5)
        # From now on neither cluster compacts, so the two can be compared.
        self.do("topic alter keys --set cleanup.policy=delete --yes")

    def fill_transactional(self):
        self.do("topic create payments -r 3 --set message.timestamp.type=LogAppendTime")
        producer = self.producer(transactional_id="pays", compression_type="gzip")
        producer.init_transactions(START_SECONDS)
        for number in range(6):
            producer.begin_transaction()
            producer.produce("payments", f"aborted-{number}" if number % 2 else f"paid-{number}")
            producer.flush()
            (producer.abort_transaction if number % 2 else producer.commit_transaction)(START_SECONDS)
        self.do("topic trim payments --before-offset 2")

    def read_by_java(self, count, reset):
        words = ["java", *QUICK_JVM, "-cp", class_path(), str(HERE / "GoOn.java"), self.at[1], str(count), reset]
        done = subprocess.run(words, capture_output=True, text=True, timeout=START_SECONDS, check=False)
        self.assertEqual(done.returncode, 0, done.stderr[-2000:])
        return [line.split()[1] for line in done.stdout.splitlines() if line.startswith("read ")]

    def read_by_librdkafka(self, count):
        consumer = Consumer({"bootstrap.servers": self.at[1], "group.id": "librdkafka", "auto.offset.reset": "earliest",
                             "log_level": 0})
        consumer.subscribe(["events"])
        values = []

        def has_all():
            values.extend(one.value().decode() for one in consumer.consume(count - len(values), 1) if not one.error())
            return len(values) == count
        wait_until(f"librdkafka has read {count} records", has_all, START_SECONDS)
        consumer.close()
        return values

    def test_kafka_moves_in(self):
        kafkas = self.start_kafka()
        targets = self.start_target(3, ("--group.initial.rebalance.delay.ms", "0"))
        with self.source():
            self.do(f"topic create events -p {PARTITIONS} -r 3")
            self.fill_compacted()
            self.fill_transactional()
            producer = self.producer(compression_type="lz4")
        self.create_mirror()
        stopped, errors = threading.Event(), []

        def produce():
            number = 0
            while not stopped.wait(0.1):
                for number in range(number + 1, number + 1 + 2 * PARTITIONS):
                    producer.produce("events", str(number), f"key-{number}", number % PARTITIONS,
                                     headers={"n": str(number)}, on_delivery=lambda error, _: errors.append(error))
                producer.poll(0)
            self.assertEqual(producer.flush(START_SECONDS), 0)

        def await_progress():
            before = self.ends(targets, "events")
            wait_until("each partition gets more", lambda: all(
                now > then + 10 for now, then in zip(self.ends(targets, "events"), before)), START_SECONDS, 0.5)
        with self.background(produce):
            try:
                for victim in (kafkas[0], targets[0]):
                    await_progress()
                    victim.kill()
                await_progress()
            finally:
                stopped.set()
        self.assertEqual(set(errors), {None})
        total = len(errors)
        with self.source():
            by_java, by_librdkafka = self.read_by_java(total // 2, "earliest"), self.read_by_librdkafka(total // 3)
        self.await_status("the refused setting is named",
                          lambda found: found["topics"]["keys"]["left_out_settings"] == [REFUSED_SETTING])

        self.do("mirror promote old")
        self.assertEqual(len(self.assert_same_messages("events")), total)
        self.assertLess(len(self.assert_same_messages("keys")), self.ranges("keys")[0][1])
        self.assertEqual([one["value"] for one in self.assert_same_messages("payments")], ["paid-2", "paid-4"])
        self.assertEqual(self.ranges("payments"), [(2, 12)])
        self.assertEqual(self.settings("events")["retention.ms"], str(RETENTION_MS))
        for kafka in kafkas:
            kafka.kill()
        newcomer = self.producer()
        for partition in range(PARTITIONS):
            newcomer.produce("events", str(total + 1 + partition), partition=partition)
        self.assertEqual(newcomer.flush(START_SECONDS), 0)
        total += PARTITIONS
        by_java += self.read_by_java(total - len(by_java), "none")
        by_librdkafka += self.read_by_librdkafka(total - len(by_librdkafka))
        for values in (by_java, by_librdkafka):
            self.assertEqual(sorted(map(int, values)), list(range(1, total + 1)))


if __name__ == "__main__":
    unittest.main()
