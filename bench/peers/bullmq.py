"""BullMQ's server, which is one Redis, and its package from npm."""
import json
import shutil
import socket
import subprocess
from pathlib import Path

from . import programs
from ._process import Peer, free_ports

PACKAGES = ("bullmq@6", "ioredis", "pg")
MODULES = programs.FOLDER / "bullmq"


def why_missing(may_install: bool) -> str:
    """Empty if Redis and BullMQ are there, perhaps after an installation."""
    if why := programs.why_missing("redis-server", may_install):
        return why
    if (MODULES / "node_modules/pg").is_dir():
        return ""
    command = ["npm", "install", "--silent", "--no-audit", "--no-fund", "--prefix", str(MODULES), *PACKAGES]
    if not may_install or not shutil.which("npm"):
        return f"BullMQ is not installed ({' '.join(command)})"
    MODULES.mkdir(parents=True, exist_ok=True)
    done = subprocess.run(command, capture_output=True, text=True, timeout=programs.INSTALL_SECONDS, check=False)
    return "" if done.returncode == 0 else f"npm could not install BullMQ: {done.stderr.strip()[-500:]}"


def versions() -> dict[str, str]:
    package = json.loads((MODULES / "node_modules/bullmq/package.json").read_text())
    return {"BullMQ": f"version {package['version']}, on Redis {programs.version(programs.path('redis-server'))}"}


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
