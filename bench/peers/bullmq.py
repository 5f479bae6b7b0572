"""BullMQ's server, which is one Redis, and its package from npm."""
import socket
from pathlib import Path

from . import npm, programs
from ._process import Peer, free_ports

PACKAGES = ("bullmq", "ioredis", "pg")
MODULES = programs.FOLDER / "bullmq"


def why_missing(may_install: bool) -> str:
    """Empty if Redis and BullMQ are there, perhaps after an installation."""
    return programs.why_missing("redis-server", may_install) or npm.why_missing(MODULES, PACKAGES, may_install)


def versions() -> dict[str, str]:
    redis = programs.version(programs.path("redis-server"))
    return {"BullMQ": f"version {npm.version(MODULES, 'bullmq')}, on Redis {redis}"}


class SingleRedis(Peer):
    """It takes no snapshots. With `flushes` it has an append-only file, which it flushes before each answer.

    With `each_second` it flushes that file only once a second."""

    def __init__(self, folder: Path, flushes: bool, each_second: bool = False) -> None:
        super().__init__(folder)
        self.flushes = flushes
        self.when = "everysec" if each_second else "always"
        self.port, = free_ports(1)

    def start(self) -> None:
        self.servers = f"127.0.0.1:{self.port}"
        log = ["--appendonly", "yes", "--appendfsync", self.when, "--auto-aof-rewrite-percentage", "0"]
        self.run("redis", [programs.path("redis-server"), "--bind", "127.0.0.1", "--port", self.port,
                           "--dir", self.folder, "--save", "", *(log if self.flushes else [])])

    def wait_ready(self) -> None:
        self.wait_until("Redis answers", self.answers)

    def answers(self) -> bool:
        try:
            with socket.create_connection(("127.0.0.1", self.port), timeout=5) as connection:
                connection.sendall(b"PING\r\n")
                return connection.recv(100).startswith(b"+PONG")
        except OSError:
            return False
