"""Apache Kafka: three nodes, each a Java machine that is broker and controller, as small clusters have them."""
import socket
import struct
import sys
from pathlib import Path

from ._process import NODES, Peer, free_ports

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tools"))
from kafka import JVM, NotInstalled, class_path, installed_version as kafka_version, prepare_servers  # noqa: E402  (tools/kafka.py)

METADATA = struct.pack(">ihhihi", 14, 3, 1, 0, -1, 0)  # a request, version 1, that names no topics


def why_no_kafka():
    """Why it cannot be measured here; empty if it can. Fetches Kafka if need be."""
    try:
        class_path()
    except NotInstalled as error:
        return str(error)
    return ""


class Kafka(Peer):
    """Settings as for prepare_servers(); what is not given has Kafka's default."""

    driver = "kafka"

    def __init__(self, folder, nodes=NODES, **settings):
        super().__init__(folder)
        self.nodes = nodes
        self.settings = settings

    def start(self):
        ports = free_ports(2 * self.nodes)
        self.clients = ports[:self.nodes]
        addresses, controllers = ([f"127.0.0.1:{port}" for port in some] for some in (self.clients, ports[self.nodes:]))
        self.servers = ",".join(addresses)
        for i, command in enumerate(prepare_servers(self.folder, addresses, controllers, jvm=JVM, **self.settings)):
            self.run(f"kafka-{i}", command)

    def wait_ready(self):
        for port in self.clients:
            self.wait_until("Kafka's brokers know each other", lambda port=port: brokers_known(port) == self.nodes)


def brokers_known(port):
    """How many brokers this one would tell a client of."""
    try:
        with socket.create_connection(("127.0.0.1", port), timeout=5) as one:
            one.sendall(METADATA)
            answer = one.recv(12, socket.MSG_WAITALL)  # its length, the request's number, how many follow
    except OSError:
        return 0
    return struct.unpack(">iii", answer)[2] if len(answer) == 12 else 0
