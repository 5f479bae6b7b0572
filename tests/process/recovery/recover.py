"""`kontiki recover` with real brokers and librdkafka: a damaged single broker, and the last of three."""
import json
import re
import shlex
import shutil
import unittest
from pathlib import Path

from confluent_kafka import Consumer, Producer, TopicPartition

from _cluster import HANG_SECONDS, NOT_FOUND, ProcessTest, wait_until

USAGE, DAMAGED = 2, 14
OPTIONS = ("--shards", "2", "--offsets.topic.num.partitions", "1")


class Recover(ProcessTest):
    def do(self, brokers, line, stdin=""):
        return self.kontiki(*line.split(), "-b", self.addresses(brokers), stdin=stdin)

    def producer(self, brokers, **more):
        settings = {"bootstrap.servers": self.addresses(brokers), "enable.idempotence": True, "log_level": 0}
        return Producer({**settings, **more})

    def send(self, producer, topic, *values):
        errors = []
        for value in values:
            producer.produce(topic, value, partition=0, on_delivery=lambda error, _: errors.append(error))
            producer.flush(HANG_SECONDS)
        self.assertEqual(errors, [None] * len(values))

    def read_to(self, brokers, topic, last, group):
        """The committed messages from the group's position up to `last`. The group commits them."""
        consumer = Consumer({"bootstrap.servers": self.addresses(brokers), "group.id": group, "log_level": 0,
                             "auto.offset.reset": "earliest", "enable.auto.commit": False, "check.crcs": True})
        consumer.assign([TopicPartition(topic, 0)])
        got = []

        def has_last():
            got.extend(one.value().decode() for one in consumer.consume(100, 0.2) if not one.error())
            return last in got
        wait_until(f"{last} is read", has_last)
        consumer.commit(asynchronous=False)
        consumer.close()
        return got

    @staticmethod
    def contents(broker):
        return {path: path.read_bytes() for path in broker.files() if path.name != "lock"}

    @staticmethod
    def start_again(*brokers):
        for broker in brokers:
            broker.start()
        for broker in brokers:
            broker.wait_ready()

    def test_a_single_broker_serves_the_rest_and_names_the_command(self):
        broker = self.one_broker(*OPTIONS)
        self.create_topic([broker], "orders", partitions=2)
        self.create_topic([broker], "clicks")
        producer = self.producer([broker])
        self.send(producer, "orders", "order")
        self.send(producer, "clicks", "first", "<second>", "third")
        self.assertIn("Stop its broker first", self.try_kontiki("recover", "--data", str(broker.data))[2])
        broker.stop()
        self.assertIn("Nothing needs to be recovered", self.kontiki("recover", "--data", str(broker.data)))
        for path, content in self.contents(broker).items():
            path.write_bytes(content.replace(b"<second>", b"=second>"))

        self.start_again(broker)
        self.assertEqual(self.read_to([broker], "orders", "order", "readers"), ["order"])
        line = wait_until("the log says so", lambda: re.search(".*offset 1 is lost.*", broker.log_text()))[0]
        self.assertIn("clicks", line)
        shows, goes_on = (shlex.split(command) for command in re.findall("`kontiki (recover[^`]+)`", line))
        broker.stop()
        before = self.contents(broker)
        code, out, _ = self.try_kontiki(*shows, "--json")
        self.assertEqual(code, USAGE)
        self.assertEqual([(one["topic"], one["lost_offsets"]) for one in json.loads(out)["partitions"]],
                         [("clicks", [{"first": 1, "last": 1}])])
        self.assertTrue(self.contents(broker) == before, "a file has changed without a confirmation")
        plan = self.kontiki(*goes_on)
        self.assertTrue(plan.startswith("What users lose:\n  topic clicks: 1 message\n"), plan)
        self.assertIn("offset 1 is lost", plan)

        self.start_again(broker)
        self.send(producer, "clicks", "fourth")
        self.assertEqual(self.read_to([broker], "clicks", "fourth", "readers"), ["first", "third", "fourth"])
        self.assertEqual(self.ends([broker], "clicks"), [4])
        self.do([broker], "cluster health --wait")

    def test_the_last_of_three_goes_on_and_fills_the_others(self):
        everyone = survivor, *others = self.cluster(1, 2, 3, options=OPTIONS)
        self.create_topic(everyone, "t", replication_factor=3)
        self.do(everyone, "queue create jobs -p 1")
        self.do(everyone, "produce jobs", stdin="done\nwaits\n")
        self.assertEqual(self.do(everyone, "consume jobs --at-most-once --share jobs -n 1"), "done\n")
        self.send(self.producer(everyone), "t", "read")
        self.read_to(everyone, "t", "read", "readers")
        payer = self.producer(everyone, **{"transactional.id": "payer", "transaction.timeout.ms": 600_000})
        payer.init_transactions(HANG_SECONDS)
        payer.begin_transaction()
        self.send(payer, "t", "committed")
        payer.commit_transaction(HANG_SECONDS)
        payer.begin_transaction()
        self.send(payer, "t", "left open")
        self.do(everyone, "cluster health --wait")
        for broker in everyone:
            broker.stop()

        data, report = str(survivor.data), f"{self.folder}/1.report"
        self.assertIn("Not named: brokers 2, 3", self.kontiki("recover", "--data", data, "--yes"))
        self.kontiki("recover", "--data", data, "--write-report", report)
        words = ("recover", "--data", data, "--report", report, "--abandon", "--yes", "--json")
        plan = json.loads(self.kontiki(*words))
        self.assertEqual((plan["absent"], plan["is_applied"]), ([2, 3], True))
        self.assertEqual(json.loads(self.kontiki(*words))["id"], plan["id"])

        alone = [survivor]
        self.start_again(survivor)
        self.send(self.producer(alone), "t", "plain")
        self.assertEqual(self.read_to(alone, "t", "plain", "all"), ["read", "committed", "plain"])
        self.assertEqual(self.read_to(alone, "t", "plain", "readers"), ["committed", "plain"])
        payer = self.producer(alone, **{"transactional.id": "payer"})
        payer.init_transactions(HANG_SECONDS)
        payer.begin_transaction()
        self.send(payer, "t", "paid")
        payer.commit_transaction(HANG_SECONDS)
        self.do(alone, "produce jobs", stdin="new\n")
        self.assertEqual(sorted(self.do(alone, "consume jobs --at-most-once --share jobs -n 2").split()),
                         ["new", "waits"])
        wait_until("no job is left", lambda: self.look_up(alone, "queue", "list")[0]["ready"] == 0)

        others[0].start()
        wait_until("the old folder is refused", lambda: "was abandoned" in others[0].log_text())
        others[0].kill()
        for broker in others:
            shutil.rmtree(broker.data)
        self.start_again(*others)
        self.do(everyone, "cluster health --wait --timeout 100")
        wait_until("the moves are done", lambda: len(self.describe(everyone, "t")[0]["in_step"]) == 3)
        self.assertEqual(self.read_to(everyone, "t", "paid", "readers"), ["paid"])

    def test_wrong_folders_and_reports_are_refused(self):
        self.assertEqual(self.try_kontiki("recover")[0], USAGE)
        self.assertEqual(self.try_kontiki("recover", "--data", f"{self.folder}/none")[0], NOT_FOUND)
        self.assertEqual(self.try_kontiki("recover", "--data", str(self.folder), "--report", __file__)[0], DAMAGED)

    def test_a_report_is_private_and_a_failure_leaves_no_new_file(self):
        broker = self.one_broker(*OPTIONS)
        new, old = Path(self.folder, "new.report"), Path(self.folder, "old.report")
        old.write_bytes(b"earlier")
        old.chmod(0o644)
        words = ("recover", "--data", str(broker.data), "--write-report")
        for report in (new, old):
            self.assertIn("Stop its broker first", self.try_kontiki(*words, str(report))[2])
        self.assertEqual((new.exists(), old.read_bytes()), (False, b"earlier"))
        broker.stop()
        for report in (new, old):
            self.kontiki(*words, str(report))
            self.assertEqual(report.stat().st_mode & 0o777, 0o600)


if __name__ == "__main__":
    unittest.main()
