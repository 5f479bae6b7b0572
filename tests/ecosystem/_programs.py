"""A base for tests of Kafka programs: three brokers with logins and ACLs, and the settings of the manual's page.

Each script has its test twice: with Kontiki, and with Kafka as the control (OnKafka). If both fail, look at the test.
"""
import json
import re
import shlex
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[1:1] = [str(ROOT / folder) for folder in ("tests/process", "tools")]

import kafka  # noqa: E402
from _cluster import die_with_parent, free_ports, wait_until  # noqa: E402
from _commands import CommandTest  # noqa: E402
from downloads import QUICK_JVM, java_program  # noqa: E402

PAGE = (ROOT / "docs/build/frameworks.md").read_text()
STEP_SECONDS = 300
LOCK_MS = 5000  # of queues
LOG_CHARACTERS_SHOWN = 6000


def version(program):
    """The page's table pins the versions, so it cannot name one that is not tested."""
    return re.search(rf"^\|.*\b{re.escape(program)} (\d[\w.-]*)", PAGE, re.M)[1]


def java(class_path, *options):
    return ["java", "-Xmx1G", *QUICK_JVM, "-cp", class_path, *options]


def compiled(name, class_path, *options):
    """The command that runs java/NAME.java."""
    return [*java(java_program(class_path, Path(__file__).parent / "java" / f"{name}.java"), *options),
            f"example.{name}"]


class ProgramTest(CommandTest):
    """Programs run in self.home, which has client.properties. The test's own commands are an administrator's."""

    def setUp(self):
        super().setUp()
        self.programs = {}  # by name; they must not end by themselves
        self.start_brokers()
        self.save("client.properties", self.printed("Logins", "properties"))

    def start_brokers(self):
        users = self.save("users", "admin:secret\n")
        brokers = self.use(*self.make_brokers(1, 2, 3, options=("--users", str(users), "--acls", "true")))
        for broker in brokers:
            broker.start()
        self.servers, self.bootstrap = brokers, self.addresses(brokers)
        self.log_in("admin", "secret")
        self.wait_for_cluster()
        self.paste("Logins")

    def wait_for_cluster(self):
        def has_three_brokers():
            code, out, _ = self.attempt("cluster --json")
            return code == 0 and len(json.loads(out)["brokers"]) == 3
        self.wait("three brokers answer", has_three_brokers)

    def create_queue(self, name):
        self.do(f"queue create {name} -p 3 --lock {LOCK_MS}ms --backoff 0")

    def assert_drained(self, name, dead=0):
        def is_drained():
            queue = self.ask(f"queue describe {name}")
            return [queue[count] for count in ("ready", "locked", "waiting", "dead")] == [0, 0, 0, dead]
        self.wait(f"the queue {name} is empty", is_drained)

    def kill_leader(self, topic):
        self.servers[self.ask(f"topic describe {topic}")[0]["partitions"][0]["leader"] - 1].kill()

    # ---- the page

    def printed(self, heading, language):
        block = re.search(rf"^#+ {heading}\n.*?```{language}\n(.*?)```", PAGE, re.S | re.M)[1]
        return block.replace("localhost:9092", self.bootstrap)

    def paste(self, heading):
        for line in self.printed(heading, "sh").splitlines():
            words = shlex.split(line, comments=True)[1:]
            if words[:2] == ["queue", "create"]:
                self.create_queue(words[2])
            else:
                self.do("", *words, stdin="app-secret\n")

    def save(self, name, text):
        (self.home / name).write_text(text)
        return self.home / name

    # ---- programs

    def launch(self, name, *command):
        """Standard output is appended to NAME.out, and standard error to NAME.log."""
        with open(self.home / f"{name}.out", "ab") as out, open(self.home / f"{name}.log", "ab") as log:
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=out, stderr=log, cwd=self.home,
                                       preexec_fn=die_with_parent)
        self.addCleanup(self.show_output, name)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def start(self, name, *command):
        self.programs[name] = self.launch(name, *command)

    def kill(self, name):
        process = self.programs.pop(name)
        process.kill()
        process.wait()

    def lines(self, name, prefix=""):
        """The program's whole lines that begin with the prefix, without it."""
        found = (self.home / f"{name}.out").read_text().split("\n")[:-1]
        return [line.removeprefix(prefix) for line in found if line.startswith(prefix)]

    def show_output(self, name):
        for file in (f"{name}.out", f"{name}.log") if self.has_failed() else ():
            print(f"\n--- {file}\n{(self.home / file).read_text()[-LOG_CHARACTERS_SHOWN:]}")

    def wait(self, what, condition):
        def holds():
            for name, process in self.programs.items():
                self.assertIsNone(process.poll(), f"{name} has ended")
            return condition()
        return wait_until(what, holds, STEP_SECONDS, 0.5)

    # ---- the ledger

    def write(self, topic, values):
        self.send(topic, *({"key": str(number), "value": str(value)} for number, value in enumerate(values)))

    def wait_for_values(self, topic, count):
        """The committed values, once there are at least so many. The topic or a leader may be missing meanwhile."""
        def enough():
            code, out, _ = self.attempt(f"consume {topic} -e")
            return code == 0 and len(out.splitlines()) >= count and out.splitlines()
        return self.wait(f"{topic} has {count} values", enough)


class OnKafka:
    """Put it before a ProgramTest among the bases of a class."""

    def start_brokers(self):
        inside, controllers, logins = ([f"127.0.0.1:{port}" for port in free_ports(3)] for _ in range(3))
        commands = kafka.prepare_servers(
            self.home, inside, controllers, "512M", logins=logins, sasl_enabled_mechanisms="SCRAM-SHA-256",
            default_replication_factor=3, min_insync_replicas=2, group_initial_rebalance_delay_ms=0,
            offsets_topic_num_partitions=3, transaction_state_log_num_partitions=3,
            share_coordinator_state_topic_num_partitions=3, group_share_min_record_lock_duration_ms=1000,
            **{"listener.name.login.scram-sha-256.sasl.jaas.config":
               "org.apache.kafka.common.security.scram.ScramLoginModule required;"})
        self.servers = [self.launch(f"kafka-{node}", *command) for node, command in enumerate(commands, 1)]
        self.at, self.bootstrap = ("-b", ",".join(inside)), ",".join(logins)
        self.wait_for_cluster()
        subprocess.run([*java(kafka.class_path()), "org.apache.kafka.tools.ConfigCommand", "--bootstrap-server",
                        inside[0], "--alter", "--user", "app", "--add-config", "SCRAM-SHA-256=[password=app-secret]"],
                       check=True, timeout=STEP_SECONDS)

    def create_queue(self, name):
        self.do(f"topic create {name} -p 3")
        self.do(f"group alter {name} --set share.auto.offset.reset=earliest --set share.isolation.level=read_committed "
                f"--set share.record.lock.duration.ms={LOCK_MS}")

    def assert_drained(self, name, dead=0):
        """Kafka's group has no dead letters."""
        def is_drained():
            code, out, _ = self.attempt(f"group describe {name} --json")
            return code == 0 and json.loads(out)[0]["total_lag"] == 0
        self.wait(f"the group {name} has no lag", is_drained)
