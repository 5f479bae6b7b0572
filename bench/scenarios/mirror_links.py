"""A mirror's backlog over a slow and a long link, beside a bare TCP stream. A relay on the loopback shapes both."""
import socket
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from typing import Any

from rig import kontiki, wait_until
from scenarios import Result, Row, checked
from scenarios.mirroring import BATCHES, KIB, PARTITIONS, WAIT_SECONDS, command

from _cluster import free_ports
from _slow_link import SlowLink

LINKS = {"16 Mbit/s": (2e6, 0.0), "200 Mbit/s with a round trip of 80 ms": (25e6, 0.08)}
BACKLOG_SECONDS = 30


def mirror_links(bench: Any) -> Result:
    """A mirror's backlog over 16 Mbit/s, and over 200 Mbit/s with a round trip of 80 ms."""
    result = Result()
    for name, shape in LINKS.items():
        size = int(shape[0] * (0.1 if bench.tiny else BACKLOG_SECONDS))
        result.rows.append(Row(f"a backlog over {name}", mirror_rate(size, shape) / 1e6, "MB/s",
                               stream_rate(size // 4, shape) / 1e6, "a bare TCP stream", at_least=0.8))
    return result


def mirror_rate(size: int, shape: tuple[float, float]) -> float:
    """The time counts from the start of `mirror create`."""
    with (closing(SlowLink(free_ports(1)[0], *shape)) as link, kontiki(1, *link.broker_options()) as source,
          kontiki(1) as target):
        source.create_topic("old", PARTITIONS)
        checked(source.load(topic="old", messages=size // KIB, window=50_000, warmup=0, seconds=WAIT_SECONDS,
                            **BATCHES))
        stored = source.metric("kontiki_produced_bytes_total")
        began = time.monotonic()
        command(target, "mirror", "create", "old", "--from", link.address)
        wait_until("the topic is copied", lambda: target.metric("kontiki_mirror_copied_bytes_total") >= stored,
                   WAIT_SECONDS, 0.1)
        return float(stored / (time.monotonic() - began))


def stream_rate(size: int, shape: tuple[float, float]) -> float:
    with (socket.create_server(("127.0.0.1", 0)) as door, closing(SlowLink(door.getsockname()[1], *shape)) as link,
          socket.create_connection(("127.0.0.1", link.own_port), WAIT_SECONDS) as near, door.accept()[0] as far,
          near.makefile("rb") as stream, ThreadPoolExecutor(1) as pool):
        began = time.monotonic()
        sending = pool.submit(far.sendall, bytes(size))
        received = len(stream.read(size))
        sending.result()
        return received / (time.monotonic() - began)
