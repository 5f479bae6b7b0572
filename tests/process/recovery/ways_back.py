"""The table of docs/reference/recovery.md: the same clients keep running through each way back in time."""
import shutil
import subprocess
import time
import unittest
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from _cluster import HANG_SECONDS, Broker, free_ports
from _http import Http
from _mirrors import MirrorTest
from _schemas import Registry, record
from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Producer, TopicPartition

SMALL = ("--shards", "1", "--offsets.topic.num.partitions", "1")
CLOCK_PERIOD_SECONDS = 2**19  # of the skips


class WaysBack(MirrorTest):
    """Clients know only the address of `self.main`. Another cluster takes it over, as after a change in DNS."""

    def begin(self, *node_ids: int) -> list[Broker]:
        brokers: list[Broker] = self.cluster(*node_ids, options=SMALL)
        self.main = brokers[0]
        self.use(self.main)
        self.config = {"bootstrap.servers": self.main.kafka, "log_level": 0, "reconnect.backoff.max.ms": 200,
                       "topic.metadata.refresh.interval.ms": 500}
        self.acknowledged: set[str] = set()
        Registry(self.main).add("orders-value", record(cents="int"))
        for line in ("topic create orders", "topic create paid", "queue create jobs --partitions 1"):
            self.do(line)
        for topic in ("orders", "jobs"):
            self.kcat(self.main, "-P", "-t", topic, stdin=b"kept\n")  # uses no producer id
        self.do("cluster health --wait")
        return brokers

    def producer(self, transactional_id: str | None = None) -> Any:
        made = Producer({**self.config, "enable.idempotence": True, "transactional.id": transactional_id})
        made.list_topics(timeout=HANG_SECONDS)
        if transactional_id:
            made.init_transactions(HANG_SECONDS)
        return made

    def write(self, producer: Any, value: str, topic: str = "orders") -> None:
        errors: list[Any] = []
        producer.produce(topic, value, on_delivery=lambda error, _: errors.append(error))
        producer.flush(HANG_SECONDS)
        self.assertEqual(errors, [None])
        self.acknowledged.add(value)

    def read_until(self, consumer: Any, last: str) -> set[str]:
        got: set[str] = set()

        def has_it() -> bool:
            got.update(one.value().decode() for one in consumer.consume(100, 0.1) if not one.error())
            return last in got
        self.eventually(f"the consumer gets {last}", has_it)
        return got

    def take(self, count: int) -> dict[str, Any]:
        jobs: dict[str, Any] = {}

        def has_all() -> bool:
            taken = Http(self.main).post("/queues/jobs/jobs/take?max=9&lock=1h")
            jobs.update((one["value"], one) for one in taken["messages"])
            return len(jobs) >= count
        self.eventually(f"{count} jobs come", has_all)
        return jobs

    def remember_numbers(self) -> None:
        """The cluster will lose all of this."""
        self.running = self.producer()
        self.write(self.running, "lost")
        self.payer = self.producer("payer")
        self.payer.begin_transaction()
        self.write(self.payer, "lost", "paid")
        self.reader = Consumer({**self.config, "group.id": "none", "enable.auto.commit": False})
        self.addCleanup(self.reader.close)
        self.reader.assign([TopicPartition("orders", 0, OFFSET_BEGINNING)])
        self.read_until(self.reader, "lost")
        self.reader.pause(self.reader.assignment())
        self.schema = Registry(self.main).add("orders-value", record(cents="int", tax=("int", 0)))
        self.do("produce jobs", stdin="lost\n")
        self.job = self.take(2)["lost"]
        self.acknowledged.clear()

    def check_numbers(self) -> None:
        for kind, producer in (("new", self.producer()), ("running", self.running)):
            for number in range(3):
                self.write(producer, f"{kind}-{number}")
        self.assertEqual(set(self.values("orders")), {"kept"} | self.acknowledged)
        self.reader.resume(self.reader.assignment())
        self.assertGreaterEqual(self.read_until(self.reader, "running-2"), self.acknowledged)

        successor = self.producer("payer")
        successor.begin_transaction()
        self.write(successor, "aborted", "paid")
        with self.assertRaisesRegex(KafkaException, "PRODUCER_ID_MAPPING|FENCED"):
            self.payer.commit_transaction(HANG_SECONDS)
        successor.abort_transaction(HANG_SECONDS)
        self.assertEqual(self.values("paid"), [])

        self.assertGreater(Registry(self.main).add("refunds-value", record(account="int")), self.schema)
        Registry(self.main).add("orders-value", record(cents="int", fee=("int", 0)))
        self.assertEqual(Http(self.main).ask("GET", "/subjects/orders-value/versions/2")[0], 404)
        self.assertEqual(Registry(self.main).get("/subjects/orders-value/versions/1")["version"], 1)

        http = Http(self.main)
        self.do("produce jobs", stdin="new\n")
        http.ask("POST", "/queues/jobs/jobs/accept", {"receipts": [self.job["receipt"]]})
        place = {"partition": 0, "offset": self.job["offset"]}
        self.assertIn(http.ask("POST", "/api/queues/jobs/jobs/cancel", {"jobs": [place]})[0], (404, 409))
        self.assertEqual(http.get("/api/queues/jobs/jobs/count")["count"], 2)
        self.assertEqual(set(self.take(2)), {"kept", "new"})

    @staticmethod
    def start(*brokers: Broker) -> None:
        for broker in brokers:
            broker.start()
        for broker in brokers:
            broker.wait_ready(HANG_SECONDS)

    @contextmanager
    def without_clients(self) -> Iterator[None]:
        """Starts the main broker at another address, and returns it to its own after the block."""
        address, self.main.kafka = self.main.kafka, f"127.0.0.1:{free_ports(1)[0]}"
        self.start(*self.use(self.main))
        yield
        self.main.stop()
        self.main.kafka = address
        self.start(*self.use(self.main))

    def make_spare(self) -> Broker:
        """A stopped cluster that has a copy of the present state."""
        spare: Broker = self.make_brokers(1, options=SMALL)[0]
        spare.data = self.home / "spare"
        self.start(spare)
        self.mirror_from(self.main, spare)
        spare.stop()
        self.use(self.main)
        return spare

    def mirror_from(self, source: Broker, target: Broker) -> None:
        self.source_at = ("-b", source.kafka)
        self.use(target)
        registry = Registry(target)
        self.create_mirror()
        for topic in ("orders", "paid", "jobs", "dlq.jobs"):
            self.await_copy(topic)
        self.eventually("the schemas are copied", registry.everything)

    def test_old_copies(self) -> None:
        brokers = self.begin(1, 2, 3)
        self.producer("payer")  # the copies know the transactional id, with an earlier epoch
        for broker in brokers:
            broker.kill()
        for broker in brokers:
            subprocess.run(["cp", "-a", broker.data, f"{broker.data}.copy"], check=True)
        self.start(*brokers)
        self.remember_numbers()
        for broker in brokers:
            broker.kill()
            broker.data = broker.data.with_suffix(".copy")
            broker.options += ["--accept-old-copy", "true"]
        self.start(*brokers)
        self.check_numbers()

    def test_recover(self) -> None:
        survivor, *others = self.begin(1, 2, 3)
        self.producer("payer")
        self.do("cluster health --wait")
        survivor.stop()
        subprocess.run(["cp", "-a", survivor.data, self.home / "behind"], check=True)
        self.start(survivor)
        self.remember_numbers()
        for broker in (survivor, *others):
            broker.kill()
        survivor.data = self.home / "behind"
        self.kontiki("recover", "--data", str(survivor.data), "--abandon", "--yes")
        self.start(survivor)
        self.check_numbers()

    def recover_twice(self, *, by_report: bool) -> None:
        """The first recovery is lost too, and the operator goes back to a copy of the same folder."""
        survivor, *others = self.begin(1, 2, 3)
        self.producer("payer")
        self.do("cluster health --wait")
        for broker in (survivor, *others):
            broker.kill()
        copy = self.home / "copy"
        subprocess.run(["cp", "-a", survivor.data, copy], check=True)
        flags = []
        if by_report:
            self.kontiki("recover", "--data", str(copy), "--write-report", f"{self.home}/report")
            flags = ["--report", f"{self.home}/report", "--skip-offsets", "1000"]
        if (left := -time.time() % CLOCK_PERIOD_SECONDS) < 120:  # the second skip would be the shorter one
            time.sleep(left)
        self.kontiki("recover", "--data", str(survivor.data), *flags, "--abandon", "--yes")
        self.start(survivor)
        self.remember_numbers()
        survivor.kill()
        time.sleep(5)  # each second skips one more schema id, and so does each election
        survivor.data = copy
        self.kontiki("recover", "--data", str(copy), *flags, "--abandon", "--yes")
        self.start(survivor)
        self.check_numbers()

    def test_recover_twice(self) -> None:
        self.recover_twice(by_report=False)

    def test_recover_twice_by_reports(self) -> None:
        self.recover_twice(by_report=True)

    def test_restore(self) -> None:
        self.begin(1)
        self.do(f"backup {self.home}/backup --records")
        self.remember_numbers()
        self.main.kill()
        shutil.rmtree(self.main.data)
        with self.without_clients():
            self.do(f"restore {self.home}/backup")
        self.check_numbers()

    def test_forced_promotion(self) -> None:
        self.begin(1)
        spare = self.make_spare()
        self.remember_numbers()
        self.main.kill()
        spare.kafka, self.main = self.main.kafka, spare
        self.start(spare)
        self.do("mirror promote old --force")
        self.check_numbers()

    def test_return_of_a_site(self) -> None:
        self.begin(1)
        spare = self.make_spare()
        self.remember_numbers()
        lost = Registry(self.main).get(f"/schemas/ids/{self.schema}")["schema"]
        self.main.kill()
        self.start(*self.use(spare))
        self.do("mirror promote old --force")
        newer = Registry(spare).add("orders-value", record(cents="int", tip=("int", 0)))
        with self.without_clients():
            for line in ("topic delete orders", "topic delete paid", "queue delete jobs --force"):
                self.do(line)
            self.mirror_from(spare, self.main)
            self.do("mirror promote old")
        self.assertEqual(Registry(self.main).get("/subjects/orders-value/versions/latest")["id"], newer)
        self.assertEqual(Registry(self.main).get(f"/schemas/ids/{self.schema}")["schema"], lost)
        self.check_numbers()


if __name__ == "__main__":
    unittest.main()
