"""Bare programs that do only one part of a broker's work. They show what the machine allows for that part."""
import fcntl
import mmap
import os
import tempfile
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

PIECE_BYTES = 4 << 20
FILE_BYTES_MAX = 5 << 30


def huge_pages() -> mmap.mmap:
    """The memory of one piece, as a broker has it. From small pages a virtual disk may take only half as much."""
    piece = mmap.mmap(-1, PIECE_BYTES, flags=mmap.MAP_PRIVATE)
    with suppress(OSError):  # a kernel without huge pages has none for the brokers either
        piece.madvise(mmap.MADV_HUGEPAGE)
    return piece


def append_times(files: int, seconds: float) -> list[float]:
    """A thread for each file appends to it past the page cache, and flushes each piece. It receives nothing.

    Returns the seconds after which each piece was durable. A full file is written over, as under retention."""
    begin = time.monotonic()

    def append(_: int) -> list[float]:
        times: list[float] = []
        with tempfile.TemporaryFile() as log, huge_pages() as piece:
            piece.write(os.urandom(PIECE_BYTES))
            with suppress(OSError):  # tmpfs has no direct writes
                fcntl.fcntl(log, fcntl.F_SETFL, os.O_DIRECT)
            while not times or times[-1] < seconds:
                os.pwrite(log.fileno(), piece, len(times) * PIECE_BYTES % FILE_BYTES_MAX)
                os.fdatasync(log.fileno())
                times.append(time.monotonic() - begin)
        return times

    with ThreadPoolExecutor(files) as pool:
        return [when for times in pool.map(append, range(files)) for when in times]


def append_bytes_per_second(files: int, seconds: float) -> float:
    times = append_times(files, seconds)
    return len(times) * PIECE_BYTES / max(times)


def appended_bytes_of_each_second(files: int, seconds: int) -> list[int]:
    pieces = Counter(map(int, append_times(files, seconds)))
    return [pieces[second] * PIECE_BYTES for second in range(seconds)]


def copy_bytes_per_second(folder: Path) -> float:
    """Reads the folder's files from the disk, and writes and flushes their bytes. It sends and checks nothing."""
    copied, begin = 0, time.monotonic()
    with tempfile.TemporaryFile() as copy, huge_pages() as piece:
        for path in [path for path in folder.rglob("*") if path.is_file()]:
            try:
                source = os.open(path, os.O_RDONLY)
            except FileNotFoundError:  # retention has removed it
                continue
            status = os.fstat(source)
            has_holes = status.st_blocks * 512 < status.st_size
            os.posix_fadvise(source, 0, 0, os.POSIX_FADV_DONTNEED)
            while not has_holes and (size := os.readv(source, [piece])):
                copied += os.write(copy.fileno(), memoryview(piece)[:size])
                os.fdatasync(copy.fileno())
                for file in (source, copy.fileno()):  # new pages of the cache would cost more than the disk
                    os.posix_fadvise(file, 0, os.lseek(file, 0, os.SEEK_CUR), os.POSIX_FADV_DONTNEED)
            os.close(source)
        return copied / (time.monotonic() - begin)
