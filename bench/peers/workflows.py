"""The peers that have steps: DBOS, which is a library for PostgreSQL, and Temporal's own server."""
import os
import re
import subprocess

from . import npm, programs
from ._process import Peer, free_ports

PACKAGES = ("@dbos-inc/dbos-sdk", "@temporalio/client", "@temporalio/worker", "@temporalio/workflow")
MODULES = programs.FOLDER / "steps"
NO_LIMIT = 1_000_000
TEMPORAL_SETTINGS = {
    "frontend.enableServerVersionCheck": "false", "system.enableActivityEagerExecution": "true",
    "system.enableEagerWorkflowStart": "true", "matching.numTaskqueueReadPartitions": 1,
    "matching.numTaskqueueWritePartitions": 1,
    **dict.fromkeys(("frontend.rps", "frontend.namespaceRPS", "history.rps", "matching.rps",
                     "frontend.persistenceMaxQPS", "history.persistenceMaxQPS", "matching.persistenceMaxQPS"),
                    NO_LIMIT)}


def why_missing(program: str) -> str:
    """Empty if the peers' packages and this server are there, perhaps after an installation."""
    return npm.why_missing(MODULES, PACKAGES, True) or programs.why_missing(program, True)


def dbos_version() -> str:
    return (f"version {npm.version(MODULES, '@dbos-inc/dbos-sdk')} for TypeScript, "
            f"on PostgreSQL {programs.version(programs.path('postgres'))}")


def temporal_version() -> str:
    told = subprocess.run([programs.path("temporal"), "--version"], capture_output=True, text=True, check=True).stdout
    server = re.findall(r"Server ([\d.]+)", told)[0]
    return f"server {server}, and version {npm.version(MODULES, '@temporalio/worker')} for TypeScript"


class Temporal(Peer):
    """It keeps its state in memory, has no rate limits, and starts tasks eagerly."""

    def start(self) -> None:
        port, = free_ports(1)
        self.servers = f"127.0.0.1:{port}"
        settings = [f"--dynamic-config-value={name}={value}" for name, value in TEMPORAL_SETTINGS.items()]
        self.run("temporal", [programs.path("temporal"), "server", "start-dev", "--headless", "--ip", "127.0.0.1",
                              "--port", port, "--log-level", "error", *settings],
                 env={**os.environ, "TEMPORAL_VERSION_CHECK_DISABLED": "1"})

    def wait_ready(self) -> None:
        probe = [programs.path("temporal"), "operator", "namespace", "describe", "--namespace", "default",
                 "--address", self.servers]
        self.wait_until("Temporal answers", lambda: not subprocess.run(probe, capture_output=True).returncode)
