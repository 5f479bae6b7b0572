"""Bare programs that do only one part of a broker's work. They show what the machine allows for that part."""
import fcntl
import mmap
import os
import socket
import tempfile
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from itertools import pairwise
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


def append_times(files: int, seconds: float, piece_bytes: int) -> list[float]:
    """A thread for each file appends to it past the page cache, and flushes each piece. It receives nothing.

    Returns the seconds after which each piece was durable. A full file is written over, as under retention."""
    begin = time.monotonic()

    def append(_: int) -> list[float]:
        times: list[float] = []
        with direct_file() as log, huge_pages() as piece:
            piece.write(os.urandom(PIECE_BYTES))
            while not times or times[-1] < seconds:
                store(log, memoryview(piece)[:piece_bytes], len(times) % (FILE_BYTES_MAX // piece_bytes) * piece_bytes)
                times.append(time.monotonic() - begin)
        return times

    with ThreadPoolExecutor(files) as pool:
        return [when for times in pool.map(append, range(files)) for when in times]


def append_bytes_per_second(files: int, seconds: float, bytes_under_way: int) -> float:
    """The flushes of a majority cover no more than the clients have under way."""
    piece_bytes = min(PIECE_BYTES, -(-bytes_under_way // mmap.PAGESIZE) * mmap.PAGESIZE)
    times = append_times(files, seconds, piece_bytes)
    return len(times) * piece_bytes / max(times)


def steady_appends(files: int, seconds: int) -> tuple[list[int], float]:
    """Returns the bytes of each second, and the longest time in which the disk finished no flush."""
    times = sorted(append_times(files, seconds, PIECE_BYTES))
    pieces = Counter(map(int, times))
    stall = max(later - earlier for earlier, later in pairwise(times))
    return [pieces[second] * PIECE_BYTES for second in range(seconds)], stall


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
