"""Runs the programs and the settings of the first steps as they are printed there, with the addresses replaced."""
import json
import os
import re
import socket
import sys
import time
import unittest
from pathlib import Path

from _deploy import ROOT, DeployTest, kafka_classes, printed, run
from _cluster import free_ports, wait_until

LINES = 2000  # in each phase


class FirstProgram(DeployTest):
    def says_hello(self, language, file, *command, **variables):
        broker = self.one_broker()
        self.write(file, printed("learn/first-program.md", language).replace("localhost:9092", broker.kafka))
        self.assertIn("hello", run(*command, file, cwd=self.folder, env={**os.environ, **variables}).splitlines())
        self.assertEqual(self.kontiki("consume", "greetings", "-e", "-b", broker.kafka), "hello\n")

    def test_python(self):
        self.says_hello("python", "first.py", sys.executable)

    def test_java(self):
        self.says_hello("java", "First.java", "java", "-cp", kafka_classes())

    def test_node(self):
        version = json.loads((ROOT / "tests/clients/package.json").read_text())["dependencies"]["kafkajs"]
        run("npm", "install", "--prefix", self.folder, "--ignore-scripts", "--no-audit", f"kafkajs@{version}")
        self.says_hello("javascript", "first.mjs", "node")

    def test_go(self):
        self.says_hello("go", "first.go", "go", "run", GO111MODULE="off", GOPATH="/usr/share/gocode",
                        GOCACHE=str(ROOT / "build/clients/go-cache"))

    def test_c(self):
        self.says_hello("c", "first.c", "sh", "-c", 'cc "$0" -lrdkafka && ./a.out')


class Shippers(DeployTest):
    def setUp(self):
        super().setUp()
        self.create_topic(self.cluster(1, 2, 3), "logs", partitions=3, replication_factor=3)
        self.port, = free_ports(1)

    def unpack(self, *packages):
        """They are not installed, because each would replace the machine's own logger."""
        run("apt-get", "download", *packages, cwd=self.folder)
        for package in Path(self.folder).glob("*.deb"):
            run("dpkg", "-x", package, self.folder)
        return Path(self.folder) / "usr"

    def settings(self, language, head):
        text = printed("build/frameworks.md", language)
        for broker in self.brokers:
            text = text.replace(f"node{broker.node_id}:9092", broker.kafka)
        return self.write("shipper.conf", head + text)

    def send(self, phase):
        now = time.strftime("%b %e %T")  # rsyslog gives a message this time, and retention counts from it
        with socket.socket() as shipper:
            wait_until("the shipper listens", lambda: shipper.connect_ex(("127.0.0.1", self.port)) == 0)
            shipper.sendall("".join(f"<14>{now} host test: line-{phase}-{number}\n"
                                    for number in range(LINES)).encode())

    def expect_phases(self, count):
        def lines():
            text = self.try_kontiki("consume", "logs", "-e", "-b", self.addresses(self.brokers))[1]
            return set(re.findall(r"line-\d-\d+", text))
        wait_until(f"all lines of {count} phases arrive", lambda: len(lines()) == count * LINES, 60)

    def loses_no_line(self):
        self.send(1)
        self.expect_phases(1)
        leader = self.leader_of(self.brokers, "logs")
        self.send(2)
        leader.kill()
        self.send(3)
        self.expect_phases(3)
        for broker in self.brokers:
            broker.kill()
        self.send(4)
        for broker in self.brokers:
            broker.start()
        self.expect_phases(4)

    def test_rsyslog(self):
        usr = self.unpack("rsyslog", "rsyslog-kafka")
        settings = self.settings("rsyslog", f'global(workDirectory="{self.folder}")\nmodule(load="imptcp")\n'
                                            f'input(type="imptcp" address="127.0.0.1" port="{self.port}")\n')
        self.spawn("rsyslog", usr / "sbin/rsyslogd", "-n", "-iNONE", "-f", settings,
                   "-M", next(usr.rglob("omkafka.so")).parent)
        self.loses_no_line()

    def test_syslog_ng(self):
        usr = self.unpack("syslog-ng-core", "syslog-ng-mod-rdkafka")
        settings = self.settings("syslog-ng", "@version: current\noptions { use-dns(no); };\n"
                                              f'source s_src {{ network(ip("127.0.0.1") port({self.port})); }};\n')
        self.spawn("syslog-ng", "env", f"LD_LIBRARY_PATH={usr}/lib/syslog-ng", usr / "sbin/syslog-ng", "-Fe",
                   "--no-caps", "-f", settings, "--module-path", next(usr.rglob("libkafka.so")).parent,
                   *(f"--{name}={self.folder}/{name}" for name in ("persist-file", "pidfile", "control")))
        self.loses_no_line()


if __name__ == "__main__":
    unittest.main()
