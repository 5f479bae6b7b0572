"""A bare program that only appends and flushes. It shows what the disk allows a broker."""
import fcntl
import mmap
import os
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from itertools import cycle
from typing import Iterator

PIECE_BYTES = 4 << 20
FILE_BYTES_MAX = 5 << 30
RESERVED_BYTES = 64 << 20


def huge_pages() -> mmap.mmap:
    """The memory of one piece, as a broker has it. From small pages a virtual disk may take only half as much."""
    piece = mmap.mmap(-1, PIECE_BYTES, flags=mmap.MAP_PRIVATE)
    with suppress(OSError):  # a kernel without huge pages has none for the brokers either
        piece.madvise(mmap.MADV_HUGEPAGE)
    return piece


@contextmanager
def direct_file() -> Iterator[int]:
    """A temporary file whose writes bypass the page cache."""
    with tempfile.TemporaryFile() as file:
        with suppress(OSError):  # tmpfs has no direct writes
            fcntl.fcntl(file, fcntl.F_SETFL, os.O_DIRECT)
        yield file.fileno()


def store(file: int, piece: memoryview, at: int) -> None:
    """Writes and flushes a piece. The file gets its room in large steps, as a broker's log does."""
    if at % RESERVED_BYTES < len(piece):
        os.posix_fallocate(file, at, RESERVED_BYTES + len(piece))
    os.pwrite(file, piece, at)
    os.fdatasync(file)


class BareLogs:
    """A thread for each file appends to it past the page cache, and flushes each piece. It receives nothing.

    A full file is written over, as under retention. The files go with `stack`."""

    def __init__(self, stack: ExitStack, files: int, file_bytes: int, piece_bytes: int = PIECE_BYTES) -> None:
        self.places = range(0, file_bytes - piece_bytes + 1, piece_bytes)
        self.piece_bytes = piece_bytes
        self.logs = [(stack.enter_context(direct_file()), stack.enter_context(huge_pages()), cycle(self.places))
                     for _ in range(files)]
        for _, piece, _ in self.logs:
            piece.write(os.urandom(PIECE_BYTES))

    def write(self, seconds: float) -> list[float]:
        """Returns the seconds after which each piece was durable, in order. Each file gets at least one piece."""
        begin = time.monotonic()

        def append(log: int, piece: mmap.mmap, places: Iterator[int]) -> list[float]:
            times: list[float] = []
            while not times or times[-1] < seconds:
                store(log, memoryview(piece)[:self.piece_bytes], next(places))
                times.append(time.monotonic() - begin)
            return times

        with ThreadPoolExecutor(len(self.logs)) as pool:
            threads = [pool.submit(append, *log) for log in self.logs]
            return sorted(when for thread in threads for when in thread.result())


def append_bytes_per_second(files: int, seconds: float, bytes_under_way: int) -> float:
    """The flushes of a majority cover no more than the clients have under way."""
    piece_bytes = min(PIECE_BYTES, -(-bytes_under_way // mmap.PAGESIZE) * mmap.PAGESIZE)
    with ExitStack() as stack:
        times = BareLogs(stack, files, FILE_BYTES_MAX, piece_bytes).write(seconds)
    return len(times) * piece_bytes / times[-1]
