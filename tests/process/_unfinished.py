"""A job counts as unfinished for a moment after its letter or its result can be read."""
import socket
import struct
from typing import Any

from _cluster import HANG_SECONDS, wait_until

LIST_UNFINISHED = 32022


def call(broker: Any, request: bytes) -> bytes:
    host, port = broker.kafka.rsplit(":", 1)
    with socket.create_connection((host, int(port)), HANG_SECONDS) as link, link.makefile("rb") as stream:
        link.sendall(len(request).to_bytes(4) + request)
        return stream.read(int.from_bytes(stream.read(4)))


def await_finished(broker: Any, queue: str, offset: int) -> None:
    """The job lies in partition 0, which the broker leads."""
    name = bytes([len(queue) + 1]) + queue.encode()
    request = struct.pack(">hhihx", LIST_UNFINISHED, 0, 1, 0) + 2 * name + struct.pack(">iqix", 0, offset, 4000)

    def is_finished() -> bool:
        # The number is the first unfinished offset, or else the end of the page.
        error, following = struct.unpack_from(">5xhxq", call(broker, request))
        return bool(error == 0 and following > offset)
    wait_until(f"the job at offset {offset} is finished", is_finished, HANG_SECONDS)
