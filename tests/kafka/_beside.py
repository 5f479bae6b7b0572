"""Kafka and Kontiki side by side: the same requests to both, and what they answer.

Requests are written as Kafka's codec has them in JSON (Ask.java); a field that is left out has its default. A test names
what differs for a reason, and everything else must be equal.
"""
import subprocess
import sys
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
for folder in ("tests/process", "tests/clients", "tools"):
    sys.path.insert(0, str(HERE.parent.parent / folder))

from _adapter import Adapter, ClientError  # noqa: E402
from _cluster import Brokers, die_with_parent, free_ports, wait_until  # noqa: E402
from kafka import OLD, class_path, prepare_servers  # noqa: E402

START_SECONDS = 300  # a busy machine takes its time for two of Java's
# Of no interest: they say which broker answered, when, and in which words.
ANY = {"throttleTimeMs", "errorMessage", "host", "port", "clusterId", "topicId", "logAppendTimeMs", "nodeId", "timestamp",
       "producerId", "memberId", "leader", "members", "leaderEpoch", "controllerId"}


class Broker:
    """One of the two, and a way to ask it."""

    def __init__(self, name, address, folder):
        self.name = name
        self.address = address
        self.adapter = Adapter(["java", "-cp", class_path(OLD), str(HERE / "Ask.java")], address, Path(folder) / f"ask-{name}.log")

    def ask(self, api, version, connection="", **body):
        """The answer's body. A broker that hangs up is a ClientError."""
        return self.end(self.begin(api, version, connection, **body))

    def begin(self, api, version, connection="", **body):
        """Of a request that may wait; end() has its answer."""
        return self.adapter.begin("ask", api=api, version=version, connection=connection, body=body)

    def end(self, number):
        return self.adapter.end(number)


def start_kafka(tests, parent, version, **settings):
    """Starts one broker of Kafka that ends with the class `tests`. Returns its address before it answers."""
    address, controller = (f"127.0.0.1:{port}" for port in free_ports(2))
    folder = Path(parent) / "kafka"
    folder.mkdir()
    command, = prepare_servers(folder, [address], [controller], version=version, group_initial_rebalance_delay_ms=0, **settings)
    with open(Path(parent) / "kafka.log", "wb") as log:
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, preexec_fn=die_with_parent)
    tests.addClassCleanup(lambda: (process.kill(), process.wait()))
    return address


class BesideTest(unittest.TestCase):
    """A broker of each for all tests of the class; names of topics and groups are a test's own."""

    maxDiff = None
    kafka_version = OLD  # Kafka 4 has dropped the old versions of many requests

    @classmethod
    def setUpClass(cls):
        cls.brokers = Brokers()
        cls.addClassCleanup(cls.brokers.remove)
        address = start_kafka(cls, cls.brokers.folder, cls.kafka_version)
        kontiki = cls.brokers.one_broker("--group.initial.rebalance.delay.ms", "0").kafka
        cls.kafka, cls.kontiki = (cls.connect(name, at) for name, at in (("Kafka", address), ("Kontiki", kontiki)))
        wait_until("Kafka answers", cls.is_kafka_up, START_SECONDS)

    @classmethod
    def connect(cls, name, address):
        made = Broker(name, address, cls.brokers.folder)
        cls.addClassCleanup(made.adapter.discard)
        return made

    @classmethod
    def is_kafka_up(cls):
        try:
            return cls.kafka.ask("Metadata", 12, topics=None)["brokers"]
        except AssertionError:
            return False

    def both(self, api, version, connection="", **body):
        """What the two answer; an error's text if one hangs up."""
        answers = []
        for broker in (self.kafka, self.kontiki):
            try:
                answers.append(broker.ask(api, version, connection, **body))
            except ClientError as error:
                answers.append(f"{error}")
        return answers

    def same(self, api, version, connection="", but=(), **body):
        """Both answer the same, apart from the fields named in `but` and those in ANY. Returns both answers."""
        kafka, kontiki = self.both(api, version, connection, **body)
        ignored = ANY | set(but)
        self.assertEqual(without(kontiki, ignored), without(kafka, ignored), f"{api} {version} {body}: Kontiki, then Kafka")
        return kafka, kontiki


def without(value, fields):
    """A copy that lacks these fields, at any depth."""
    if isinstance(value, dict):
        return {key: without(one, fields) for key, one in value.items() if key not in fields}
    if isinstance(value, list):
        return [without(one, fields) for one in value]
    return value
