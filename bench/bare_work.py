"""Bare programs that do only one part of a broker's work. They show what the machine allows for that part."""
import fcntl
import mmap
import os
import socket
import tempfile
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from itertools import cycle, pairwise
from pathlib import Path
from typing import Iterator

PIECE_BYTES = 4 << 20
FILE_BYTES_MAX = 5 << 30
RESERVED_BYTES = 64 << 20
STREAMS = 4  # so that the disk has work while a stream receives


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

    def fill(self) -> None:
        for _ in self.places:
            self.write(0)

    def take_turn(self, seconds: int) -> tuple[list[float], float]:
        """Returns each second's bytes for one file, and the longest time in which the disk finished no flush."""
        times = self.write(seconds)
        pieces = Counter(map(int, times))
        stall = max(later - earlier for earlier, later in pairwise([0, *times]))
        return [pieces[second] * self.piece_bytes / len(self.logs) for second in range(seconds)], stall


def append_bytes_per_second(files: int, seconds: float, bytes_under_way: int) -> float:
    """The flushes of a majority cover no more than the clients have under way."""
    piece_bytes = min(PIECE_BYTES, -(-bytes_under_way // mmap.PAGESIZE) * mmap.PAGESIZE)
    with ExitStack() as stack:
        times = BareLogs(stack, files, FILE_BYTES_MAX, piece_bytes).write(seconds)
    return len(times) * piece_bytes / times[-1]


def files_in(folder: Path) -> list[Path]:
    return [path for path in folder.rglob("*") if path.is_file()]


def whole_files(paths: list[Path]) -> Iterator[int]:
    """Opens one file after the other. Those with holes only point to payloads, and are left out."""
    for path in paths:
        try:
            file = os.open(path, os.O_RDONLY)
        except FileNotFoundError:  # retention has removed it
            continue
        status = os.fstat(file)
        if status.st_blocks * 512 >= status.st_size:
            yield file
        os.close(file)


def copy_bytes_per_second(folder: Path) -> float:
    """Reads the folder's files from the disk, and writes and flushes their bytes. It sends and checks nothing."""
    copied, begin = 0, time.monotonic()
    with tempfile.TemporaryFile() as copy, huge_pages() as piece:
        for source in whole_files(files_in(folder)):
            os.posix_fadvise(source, 0, 0, os.POSIX_FADV_DONTNEED)
            while size := os.readv(source, [piece]):
                copied += os.write(copy.fileno(), memoryview(piece)[:size])
                os.fdatasync(copy.fileno())
                for file in (source, copy.fileno()):  # new pages of the cache would cost more than the disk
                    os.posix_fadvise(file, 0, os.lseek(file, 0, os.SEEK_CUR), os.POSIX_FADV_DONTNEED)
        return copied / (time.monotonic() - begin)


def send_files(paths: list[Path], address: tuple[str, int]) -> None:
    with socket.create_connection(address) as link:
        for source in whole_files(paths):
            while os.sendfile(link.fileno(), source, None, PIECE_BYTES):
                pass


def store_received(listener: socket.socket) -> int:
    """Returns the bytes that it has flushed. The rest behind the last whole piece is dropped."""
    stored = 0
    with listener.accept()[0] as link, direct_file() as log, huge_pages() as piece:
        while link.recv_into(piece, PIECE_BYTES, socket.MSG_WAITALL) == PIECE_BYTES:
            store(log, memoryview(piece), stored)
            stored += PIECE_BYTES
    return stored


def transfer_bytes_per_second(folder: Path) -> float:
    """Sends the folder's files over the loopback to threads that append and flush their bytes. It checks nothing."""
    paths = sorted(files_in(folder), key=lambda path: path.suffix)  # each stream gets as many large files
    begin = time.monotonic()
    with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor(2 * STREAMS) as pool:
        sending = [pool.submit(send_files, paths[i::STREAMS], listener.getsockname()) for i in range(STREAMS)]
        stored = sum(pool.map(store_received, [listener] * STREAMS))
        for one in sending:
            one.result()
    return stored / (time.monotonic() - begin)
