"""Brings a child's newest progress to its parent."""
import struct
from multiprocessing.sharedctypes import RawArray
from zlib import crc32

from .._job import PROGRESS_BYTES_MAX

HEAD = struct.Struct("II")  # length, checksum


class ProgressCell:
    """Shared memory without a lock. So a write never blocks, and also arrives if C code then holds up the child."""

    def __init__(self) -> None:
        self._memory = RawArray("c", HEAD.size + PROGRESS_BYTES_MAX)

    def write(self, text: str) -> None:
        data = text.encode()
        self._memory.raw = HEAD.pack(len(data), crc32(data)) + data

    def read(self) -> str:
        """Returns an empty text during a write."""
        copy = bytes(self._memory)
        length, checksum = HEAD.unpack_from(copy)
        data = copy[HEAD.size:HEAD.size + length]
        return data.decode() if crc32(data) == checksum else ""
