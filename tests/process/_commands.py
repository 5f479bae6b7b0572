"""A base for tests of the client commands that run them against one cluster."""
import json
import os
import subprocess
import time
from pathlib import Path
from unittest import mock

from _cluster import KONTIKI, ProcessTest, die_with_parent

USAGE, NOT_FOUND, REFUSED, NOT_DELIVERED, INPUT_OUTPUT, DEGRADED, UNAVAILABLE, DAMAGED = 2, 4, 5, 6, 7, 8, 9, 14


def hours_ago(hours):
    return int((time.time() - hours * 3600) * 1000)


class CommandTest(ProcessTest):
    """A `line` is split at blanks; further words are passed as they are."""

    def setUp(self):
        super().setUp()
        self.home = Path(self.folder)
        self.enterContext(mock.patch.dict(os.environ, {"XDG_CONFIG_HOME": self.folder}))
        self.at = ()

    def use(self, *brokers):
        self.at = ("-b", self.addresses(brokers))
        return brokers

    def use_secured_broker(self, *options):
        (self.home / "users").write_text("admin:secret\n")
        self.use(self.one_broker("--users", str(self.home / "users"), "--acls", "true", *options))
        self.log_in("admin", "secret")

    def log_in(self, user, password):
        config = self.home / "login.conf"
        config.write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=plain\n"
                          f"sasl.username={user}\nsasl.password={password}\n")
        self.at = (*self.at[:2], "-F", str(config))

    def attempt(self, line, *words, stdin=""):
        return self.try_kontiki(*line.split(), *words, *self.at, stdin=stdin)

    def do(self, line, *words, stdin=""):
        code, out, err = self.attempt(line, *words, stdin=stdin)
        self.assertEqual(code, 0, f"kontiki {line}: {err}")
        return out

    def ask(self, line):
        return json.loads(self.do(line, "--json"))

    def fails(self, line, code, text, stdin=""):
        actual, out, err = self.attempt(line, stdin=stdin)
        self.assertEqual(actual, code, out + err)
        self.assertIn(text, out + err)

    def spawn(self, line, *words):
        process = subprocess.Popen([KONTIKI, *line.split(), *words, *self.at], stdout=subprocess.PIPE, text=True,
                                   stderr=subprocess.PIPE, cwd=self.folder, preexec_fn=die_with_parent)
        self.addCleanup(self.end_process, process)
        return process

    def send(self, topic_and_flags, *records):
        self.do(f"produce {topic_and_flags} --input json", stdin="".join(json.dumps(one) + "\n" for one in records))

    def read_to_end(self, topic_and_flags):
        """The test reads all of the pipe, so a share group loses nothing in it."""
        is_piped = "--share" in topic_and_flags and "--exec" not in topic_and_flags
        return self.do(f"consume {topic_and_flags} -e", *["--at-most-once"] * is_piped)

    def values(self, topic_and_flags):
        return self.read_to_end(topic_and_flags).split()

    def records(self, topic_and_flags):
        """Sorted by partition, without topic and offset."""
        found = [json.loads(line) for line in self.read_to_end(f"{topic_and_flags} --json").splitlines()]
        for one in found:
            del one["topic"], one["offset"]
        return sorted(found, key=lambda one: one["partition"])

    def settings(self, topic):
        return self.ask(f"topic describe {topic}")[0]["settings"]

    def offsets(self, group):
        return [one["committed"] for one in self.ask(f"group describe {group}")[0]["partitions"]]

    def begin_transaction(self, name, topic, *values):
        try:
            import confluent_kafka
        except ImportError:
            self.skipTest("needs python3-confluent-kafka")
        producer = confluent_kafka.Producer({"bootstrap.servers": self.at[1], "transactional.id": name, "log_level": 0})
        producer.list_topics(topic)
        producer.init_transactions()
        producer.begin_transaction()
        for value in values:
            producer.produce(topic, value, partition=0)
        producer.flush()
        return producer
