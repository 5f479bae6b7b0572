"""What scenarios stand on: brokers as processes, the load generator, and what was measured beside.

Python's standard library only, and the brokers of the process tests. Everything that is started ends with its `with`.
"""
import json
import os
import subprocess
import sys
import tempfile
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
os.environ.setdefault("KONTIKI", str(ROOT / "build/release/kontiki"))
sys.path.insert(0, str(ROOT / "tests/process"))

from _certificates import Certificates, client_settings, write_settings  # noqa: E402
from _cluster import Brokers, die_with_parent, wait_until  # noqa: E402, F401
from _metrics import series  # noqa: E402

LOAD_GRACE_SECONDS = 400  # creating topics, warming up and draining, before a load counts as stuck
CLIENT_CONFIG = "KONTIKI_CLIENT_CONFIG"


def program():
    return os.environ.get("KONTIKI_TEST_BENCH", str(ROOT / "build/release/kontiki_bench"))


def compile_library(tree: Path = ROOT) -> None:
    """Compiles the TypeScript library of a checkout, unless it is up to date."""
    subprocess.run([str(tree / "tools/libraries.sh"), "compile"], check=True)


def broker_version() -> str:
    done = subprocess.run([os.environ["KONTIKI"], "version"], capture_output=True, text=True, check=True)
    return done.stdout.split()[1]


def call(*words, seconds=LOAD_GRACE_SECONDS, yields=False, client_config=None):
    """The JSON that the load generator prints. `yields`: it gets a core only while nobody else wants it."""
    env = {name: value for name, value in {**os.environ, CLIENT_CONFIG: client_config}.items() if value is not None}
    command = [*(["chrt", "--idle", "0"] if yields else []), program(), *map(str, words)]
    done = subprocess.run(command, capture_output=True, text=True, timeout=seconds, preexec_fn=die_with_parent, check=False,
                          env=env)
    if done.returncode != 0:
        raise RuntimeError(f"kontiki_bench {' '.join(map(str, words))}: exit code {done.returncode}: {done.stderr.strip()}")
    return json.loads(done.stdout)


def flags(options):
    """seconds=5, kill_after=2, set=["a=b"] as words of a command line; None and False are left out."""
    words = []
    for name, value in options.items():
        flag = "--" + name.replace("_", "-")
        if value is True:
            words.append(flag)
        elif isinstance(value, (list, tuple)):
            for one in value:
                words += [flag, str(one)]
        elif value is not None and value is not False:
            words += [flag, str(value)]
    return words


@dataclass
class Servers:
    """A queue that runs: of whatever kind, in processes of this machine."""

    addresses: str  # as the driver wants them
    pids: list
    driver: str = "kafka"
    replicas: int = 1
    settings: list = field(default_factory=list)  # KEY=VALUE of the driver
    client_config: str | None = field(default_factory=lambda: os.environ.get(CLIENT_CONFIG))  # at their start

    def load(self, yields=False, **options):
        """One run of the load generator against it; options as in `kontiki_bench load --help`."""
        options = {"driver": self.driver, "servers": self.addresses, "replicas": self.replicas, "watch": self.pids,
                   "set": self.settings, **options}
        return call("load", *flags(options), seconds=options.get("seconds", 10) + LOAD_GRACE_SECONDS, yields=yields,
                    client_config=self.client_config)

    def light(self, **options):
        """One run of the light client against it; options as in `kontiki_bench light --help`."""
        options = {"driver": self.driver, "servers": self.addresses, "replicas": self.replicas, "watch": self.pids,
                   "set": self.settings, **options}
        return call("light", *flags(options), seconds=options.get("seconds", 10) + LOAD_GRACE_SECONDS,
                    client_config=self.client_config)


class Kontiki(Servers):
    """Kontiki's brokers, with Kontiki's own commands for them."""

    def __init__(self, host, brokers):
        super().__init__(host.addresses(brokers), [one.process.pid for one in brokers], replicas=len(brokers))
        self.host = host
        self.brokers = brokers

    def create_topic(self, name, partitions=1, **configs):
        """Returns when all its replicas are in step."""
        self.host.create_topic(self.brokers, name, partitions, self.replicas, **configs)
        self.host.wait_in_step(self.brokers, name, self.replicas)

    def load_by_http(self, **options):
        """As load(), into a topic that exists."""
        return self.load(**{"driver": "http", "servers": ",".join(one.http for one in self.brokers), "no_create": True, **options})

    def create_queue(self, name: str, *words: str) -> None:
        """Returns when all its replicas are in step."""
        self.host.kontiki("queue", "create", name, *words, "-b", self.addresses)
        self.host.wait_in_step(self.brokers, name, self.replicas)

    def metric(self, name):
        """The sum over all brokers and labels."""
        return sum(series(self.brokers, name).values())

    def wait_for_queues(self):
        self.host.wait_for_queues(self.brokers)

    def cpu_seconds(self):
        return [broker.cpu_seconds() for broker in self.brokers]

    def resident_bytes(self):
        return [broker.resident_bytes() for broker in self.brokers]


@contextmanager
def kontiki(count, *options, binary=None):
    """So many brokers in temporary folders under tempfile's folder."""
    host = Brokers(binary)
    done = False
    try:
        brokers = host.cluster(*range(1, count + 1), options=options) if count > 1 else [host.one_broker(*options)]
        yield Kontiki(host, brokers)
        done = True
    finally:
        host.remove(show_logs=not done)


@contextmanager
def locked_kontiki(count):
    """The same with TLS for clients and between the brokers, and a login; the load generator knows how."""
    with tempfile.TemporaryDirectory() as folder:
        made = Certificates(folder)
        made.make_authority("ca")
        made.make("broker", "ca")
        users = Path(folder) / "users"
        users.write_text("bench:secret\n")
        os.environ[CLIENT_CONFIG] = write_settings(Path(folder) / "client.conf",
                                                   client_settings(made.file("ca"), "bench", "secret", "PLAIN"))
        pair = made.file("broker"), made.key("broker")
        try:
            with kontiki(count, "--users", str(users), "--tls-certificate", pair[0], "--tls-key", pair[1],
                         "--peer-tls-certificate", pair[0], "--peer-tls-key", pair[1], "--peer-tls-ca", made.file("ca")) as servers:
                yield servers
        finally:
            del os.environ[CLIENT_CONFIG]


def use_folder(folder):
    """Where brokers keep their data from now on, and where limits are measured."""
    Path(folder).mkdir(parents=True, exist_ok=True)
    tempfile.tempdir = str(Path(folder).resolve())
