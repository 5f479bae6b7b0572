"""The queues that are measured: Kontiki and its peers. README.md says what each of them promises."""
import tempfile
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any, Callable, ContextManager, Iterator

import rig

from . import NODES, programs
from .kafka import Kafka, why_no_kafka
from .nats import Nats
from .redis import Redis

Start = Callable[[], ContextManager[Any]]  # gives rig.Servers


def peer_servers(make: Callable[[str], Any]) -> Start:
    @contextmanager
    def running() -> Iterator[rig.Servers]:
        with tempfile.TemporaryDirectory(prefix="peer-") as folder, make(f"{folder}/servers") as peer:
            yield rig.Servers(peer.servers, peer.pids, peer.driver, NODES)
    return running


@dataclass(eq=False)
class Contender:
    """A queue of three servers in one of its settings."""

    name: str
    driver: str
    servers: Start  # contenders with the same one share their servers
    program: str = ""  # empty: it is built here
    set: list[str] = field(default_factory=list)  # settings of the client
    topic_settings: list[str] = field(default_factory=list)

    @property
    def is_kafka(self) -> bool:
        """Has it Kafka's topics, batches and consumers?"""
        return self.driver == "kafka"

    @property
    def is_java(self) -> bool:
        return self.program == "java"

    def why_missing(self, is_tiny: bool) -> str:
        """Empty if it can be measured here. A tiny run installs nothing, and starts nothing that takes 20 s."""
        if is_tiny and self.is_java:
            return "it takes too long to start for a tiny run"
        return why_no_kafka() if self.is_java else programs.why_missing(self.program, may_install=not is_tiny)


KONTIKI = Contender("Kontiki", "kafka", lambda: rig.kontiki(NODES))

# Kafka keeps the files of a deleted topic for a minute by default, which would fill the disk.
KAFKA_SERVERS = peer_servers(lambda folder: Kafka(folder, log_segment_delete_delay_ms=100))
KAFKA = Contender("Kafka", "kafka", KAFKA_SERVERS, "java")
FLUSHING_KAFKA = Contender("Kafka that flushes", "kafka", KAFKA_SERVERS, "java",
                           topic_settings=["flush.messages=1", "min.insync.replicas=2"])
REDIS = Contender("Redis that flushes", "redis", peer_servers(Redis), "redis-server", ["wait=1"])
VALKEY = Contender("Valkey with WAITAOF", "redis", peer_servers(lambda folder: Redis(folder, "valkey-server")),
                   "valkey-server", ["waitaof=1"])
NATS = Contender("NATS that flushes", "nats", peer_servers(Nats), "nats-server")
