"""Real S3 servers of conda-forge on the loopback, each with the bucket "safe". `make test` needs none of them."""
import os
import socket
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from http.client import HTTPConnection
from pathlib import Path
from typing import NamedTuple

from _bucket import KEY, SECRET
from _cluster import HANG_SECONDS, die_with_parent, free_ports, wait_until

sys.path.append(str(Path(__file__).resolve().parents[2] / "tools"))

from downloads import cached, run  # noqa: E402


class Server(NamedTuple):
    url: str
    pid: int


def program(package: str, name: str) -> Path:
    def install(folder: Path) -> None:
        run("micromamba", "create", "-qy", "-p", folder / "conda", "--override-channels", "-c", "conda-forge",
            "--no-deps", package)
    return cached(package, package, install) / "conda/bin" / name


@contextmanager
def serving(port: int, *command: str | Path, **variables: str) -> Iterator[int]:
    def listens() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0
    with subprocess.Popen(command, env={"PATH": os.environ["PATH"], **variables}, preexec_fn=die_with_parent) as server:
        try:
            wait_until(f"{command[0]} listens", listens, HANG_SECONDS)
            yield server.pid
        finally:
            server.kill()


@contextmanager
def rclone(folder: Path, certificate: str = "", key: str = "") -> Iterator[Server]:
    """The objects are the files below FOLDER/s3/safe."""
    (folder / "s3/safe").mkdir(parents=True)
    port, = free_ports(1)
    with serving(port, program("rclone", "rclone"), "serve", "s3", "--config", "", "--addr", f"127.0.0.1:{port}",
                 "--auth-key", f"{KEY},{SECRET}", "--cert", certificate, "--key", key, folder / "s3",
                 "--log-file", folder / "rclone.log", HOME=str(folder)) as pid:
        yield Server(f"{'https' if certificate else 'http'}://127.0.0.1:{port}", pid)


@contextmanager
def minio(folder: Path) -> Iterator[Server]:
    def is_ready() -> bool:
        connection = HTTPConnection("127.0.0.1", port, timeout=HANG_SECONDS)
        try:
            connection.request("GET", "/minio/health/cluster")
            return connection.getresponse().status == 200
        except ConnectionError:
            # While MinIO starts, it may accept a connection and then reset it.
            return False
        finally:
            connection.close()
    (folder / "s3/safe").mkdir(parents=True)
    port, = free_ports(1)
    with serving(port, program("minio-server", "minio"), "server", "--quiet", "--address", f"127.0.0.1:{port}",
                 folder / "s3", HOME=str(folder), MINIO_UPDATE="off", MINIO_BROWSER="off", MINIO_ROOT_USER=KEY,
                 MINIO_ROOT_PASSWORD=SECRET) as pid:
        wait_until("MinIO is ready", is_ready, HANG_SECONDS)
        yield Server(f"http://127.0.0.1:{port}", pid)
