"""For the tests of an application: `FakeClient`, which needs no broker, and a real broker.

    @pytest.fixture(scope="session")
    def client():
        with kontiki.testing.start_broker() as broker:
            yield broker.client
"""
import os
import shutil
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPException
from pathlib import Path

from ._client import Client
from ._errors import KontikiError
from ._fake import FakeClient, Recorded
from ._time import clock

__all__ = ["Broker", "FakeClient", "Recorded", "start_broker"]


@dataclass(frozen=True)
class Broker:
    """A running broker on 127.0.0.1."""

    url: str
    """The address for `Client`."""
    kafka: str
    """HOST:PORT for Kafka clients, and for the flag `-b` of the commands."""
    client: Client
    """A client without a login."""


@contextmanager
def start_broker(
    program: str | os.PathLike[str] | None = None, args: Sequence[str] = (), timeout: float = 60
) -> Iterator[Broker]:
    """Runs `kontiki server` on free ports in a temporary folder. The end of the block removes both.

    Args:
        program: By default the variable `KONTIKI`, or else `kontiki` on the PATH.
        args: Further flags of `kontiki server`.
        timeout: The seconds within which the broker must be ready.
    """
    program = os.fspath(program or os.environ.get("KONTIKI") or "kontiki")
    if shutil.which(program) is None:
        raise KontikiError(f"Cannot start {program}. Install Kontiki, or set KONTIKI to the program's path.")
    # Variables such as KONTIKI_SEEDS would make this broker a part of a real cluster.
    environment = {name: value for name, value in os.environ.items() if not name.startswith("KONTIKI_")}
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="kontiki-")))
        kafka, peer, http = _free_addresses(3)
        command = [program, "server", "--data", str(folder / "data"), "--kafka", kafka, "--peer", peer, "--http", http]
        log = folder / "log"
        with log.open("wb") as output:
            process = subprocess.Popen(
                [*command, *args], stdout=output, stderr=output, env={**environment, "KONTIKI_SHARDS": "1"}
            )
        stack.callback(process.wait)
        stack.callback(process.kill)
        deadline = clock() + timeout
        while not _is_ready(http):
            if process.poll() is not None or clock() > deadline:
                raise KontikiError(f"The broker has not become ready. Its log:\n{log.read_text(errors='replace')}")
            time.sleep(0.02)
        url = f"http://{http}"
        yield Broker(url, kafka, stack.enter_context(Client(url)))


def _free_addresses(count: int) -> list[str]:
    with ExitStack() as stack:
        servers = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        ports = [server.getsockname()[1] for server in servers]
    return [f"127.0.0.1:{port}" for port in ports]


def _is_ready(address: str) -> bool:
    try:
        with closing(HTTPConnection(address, timeout=5)) as connection:
            connection.request("GET", "/ready")
            return connection.getresponse().status == 200
    except (OSError, HTTPException):
        return False
