"""Settings from flags, the environment, the cluster and the file, and their changes. docs/reference/settings.md."""
import json
import os
import signal
import socket
import unittest
from pathlib import Path

from confluent_kafka import KafkaException
from confluent_kafka.admin import AdminClient, ConfigResource
from kafka import KafkaAdminClient, admin

from _cluster import HANG_SECONDS, ProcessTest, wait_until

FOR_BROKER, FOR_ALL, STATIC = 2, 3, 4  # sources of a value


class Settings(ProcessTest):
    def write(self, text):
        path = Path(self.folder) / "kontiki.yaml"
        path.write_text(text)
        return str(path)

    def shown(self, setting, kind="broker", name="1"):
        client = AdminClient({"bootstrap.servers": self.brokers[0].kafka})
        answer, = client.describe_configs([ConfigResource(kind, name)]).values()
        entry = answer.result(HANG_SECONDS)[setting]
        return entry.value, entry.source

    def store(self, settings, kind="broker", name="1"):
        """Replaces all that is stored for the resource."""
        client = AdminClient({"bootstrap.servers": self.brokers[0].kafka})
        answer, = client.alter_configs([ConfigResource(kind, name, set_config=settings)]).values()
        answer.result(HANG_SECONDS)

    def store_for_all(self, settings):
        """Returns the error code. librdkafka cannot name all brokers."""
        client = KafkaAdminClient(bootstrap_servers=self.brokers[0].kafka)
        answer = client.alter_configs([admin.ConfigResource("broker", "", settings)])
        client.close()
        return answer.resources[0][0]

    def test_the_environment_wins_over_the_cluster_and_that_over_the_file(self):
        broker, = self.make_brokers(1, options=("--config", self.write("num.partitions: 2\nrack: left")))
        broker.run_in = ["env", "KONTIKI_MAX_CONNECTIONS=77", "KONTIKI_PORT=tcp://127.0.0.1:1"]
        broker.start()
        broker.wait_ready()
        self.assertEqual(self.shown("broker.rack"), ("left", STATIC))
        self.store({"num.partitions": "4"})
        self.assertEqual(self.store_for_all({"num.partitions": "3", "max.connections": "88"}), 0)
        broker.stop()
        broker.start()
        broker.wait_ready()
        self.assertEqual(self.shown("num.partitions"), ("4", FOR_BROKER))
        self.assertEqual(self.shown("max.connections"), ("77", STATIC))
        self.kontiki("produce", "t", "-b", broker.kafka, stdin="x\n")
        self.assertEqual(len(self.describe([broker], "t")), 4)
        self.store({})
        self.assertEqual(self.shown("num.partitions"), ("3", FOR_ALL))
        self.store_for_all({})
        self.assertEqual(self.shown("num.partitions"), ("2", STATIC))
        for name, value, why in (("max.connections", "5", "environment variable"), ("log.level", "loud", "debug or"),
                                 ("broker.rack", "right", "restart")):
            with self.assertRaisesRegex(KafkaException, why):
                self.store({name: value})

    def test_a_rack_that_is_given_at_a_restart_spreads_new_replicas(self):
        brokers = self.cluster(1, 2, 3)
        for broker, rack in zip(brokers, ("left", "left", "right")):
            broker.stop()
            broker.options += ["--rack", rack]
            broker.start()
            broker.wait_ready()
        for broker in brokers:
            self.wait_for_brokers([broker], 3)
        self.create_topic(brokers, "t", partitions=6, replication_factor=2)
        self.wait_in_step(brokers, "t", 2)
        self.assertEqual([3 in one["replicas"] for one in self.describe(brokers, "t")], [True] * 6)

    def test_topics_follow_the_defaults_unless_they_have_their_own(self):
        broker = self.one_broker()
        self.create_topic([broker], "own", retention_ms=-1)
        self.kontiki("produce", "t", "-b", broker.kafka, stdin="x" * 200)
        self.store({"log.retention.ms": "1", "message.max.bytes": "100"})
        self.assertEqual(self.shown("retention.ms", "topic", "t"), ("1", FOR_BROKER))
        self.assertNotEqual(self.try_kontiki("produce", "t", "-b", broker.kafka, stdin="x" * 200)[0], 0)
        self.assertEqual(self.shown("retention.ms", "topic", "own")[0], "-1")

    def test_sighup_applies_the_file_and_names_the_settings_that_need_a_restart(self):
        broker = self.one_broker("--config", self.write("log-level: warning"))

        def reload(text, *sentences):
            self.write(text)
            broker.process.send_signal(signal.SIGHUP)
            wait_until(str(sentences), lambda: all(one in broker.log_text() for one in sentences))

        self.assertNotIn(" I ", broker.log_text())
        reload("default-retention: 1h\nrack: a", " I The setting log.retention.ms is now", "rack needs a restart")
        reload("default-retention: 2h\nrak: a", "The settings were not reloaded", "did you mean 'rack'?")
        self.assertEqual(self.shown("log.retention.ms"), ("3600000", STATIC))
        reload("max.connections: 1", "max.connections is now 1")
        address = broker.kafka.split(":")
        with socket.create_connection(address), socket.create_connection(address):
            wait_until("one is refused", lambda: "kontiki_connections_refused_total 0" not in broker.get("/metrics")[1])

    def test_a_throttle_holds_a_move_back_until_it_is_removed(self):
        brokers = self.cluster(1, 2)

        def move(topic, node_id):
            self.kontiki("topic", "reassign", topic, "--partition", "0", "--replicas", str(node_id),
                         "-b", brokers[0].kafka)

        def wait_moved(topic, node_id):
            wait_until(f"{topic} has moved", lambda: self.describe(brokers, topic)[0]["replicas"] == [node_id])

        for topic, node_id in (("t", 1), ("free-1", 2), ("free-2", 2)):
            self.create_topic(brokers, topic)
            move(topic, node_id)
            wait_moved(topic, node_id)
            self.kontiki("produce", topic, "-b", brokers[0].kafka, stdin=("x" * 100_000 + "\n") * 100)
        replicas = "leader.replication.throttled.replicas"
        self.store({replicas: ",".join(f"{i}:1" for i in range(1000))}, "topic", "t")
        self.assertEqual(self.shown(replicas, "topic", "t")[0], "*")
        self.store({"leader.replication.throttled.rate": "10000"})
        move("t", 2)  # takes 1000 s with the throttle
        for topic in ("free-1", "free-2"):  # broker 2 has no throttle, and sends twice as much meanwhile
            move(topic, 1)
            wait_moved(topic, 1)
        self.assertIn(1, self.describe(brokers, "t")[0]["replicas"])
        self.store({})
        wait_moved("t", 2)

    def test_check_starts_nothing(self):
        data = Path(self.folder) / "data"
        check = ("server", "--check", "--data", str(data), "--config", self.write("log.retention.hours: 5"))
        self.assertIn("log.retention.hours: 5  (file)", self.kontiki(*check))
        for words, why in ((("--users", "/nonexistent"), "cannot read the users"),
                           (("--tls-certificate", "/nonexistent", "--tls-key", "/nonexistent"), "No TLS"),
                           (("--num.partition", "3"), "did you mean '--num.partitions'"), (("stray",), "'stray'")):
            code, _, error = self.try_kontiki(*check, *words)
            self.assertEqual(code, 2)
            self.assertIn(why, error)
        self.assertFalse(data.exists())

    def test_every_line_of_a_json_log_is_json(self):
        broker = self.one_broker("--log-format", "json")
        code, _, error = self.try_kontiki(*broker.command()[1:])
        self.assertEqual((code, json.loads(error.splitlines()[-1])["level"]), (12, "error"))
        broker.stop()
        last = [json.loads(line) for line in broker.log_text().splitlines()][-1]
        self.assertEqual((last["level"], last["message"]), ("info", "stopped"))

    def test_the_journal_gets_priorities(self):
        users = Path(self.folder, "A\nB")
        users.write_text("admin: secret\n")
        broker, = self.make_brokers(1, options=("--users", str(users)))
        broker.log.touch()
        stream = os.stat(broker.log)
        broker.run_in = ["env", f"JOURNAL_STREAM={stream.st_dev}:{stream.st_ino}"]
        broker.start()
        wait_until("it serves", lambda: "\n<6>node 1 serves" in broker.log_text())
        self.assertRegex(broker.log_text(), r"<4>.*A\\x0aB:1: the password")

    def test_the_page_lists_the_settings_of_the_code(self):
        page = (Path(__file__).resolve().parents[3] / "docs/reference/settings.md").read_text()
        self.assertTrue(page.endswith(self.kontiki("server", "--list-settings")), "run `make settings-page`")


if __name__ == "__main__":
    unittest.main()
