"""On what the numbers were measured."""
import contextlib
import ctypes
import os
import platform
import subprocess
import time
from pathlib import Path
from typing import Any, Iterator


def processor():
    for line in Path("/proc/cpuinfo").read_text().splitlines():
        if line.startswith("model name"):
            return line.split(":", 1)[1].strip()
    return platform.machine()


def memory_bytes():
    return os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")


def cpu_ticks():
    """Since the start of the machine: what the hypervisor gave to others, and all there was."""
    ticks = [int(word) for word in Path("/proc/stat").read_text().split("\n", 1)[0].split()[1:9]]
    return ticks[7], sum(ticks)


def stolen_share(since):
    """Of the CPU time since cpu_ticks() gave `since`, what the hypervisor gave to others."""
    stolen, everything = cpu_ticks()
    return (stolen - since[0]) / max(1, everything - since[1])


def cpu_seconds(pids):
    """What these processes have used since they started."""
    stats = [Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split() for pid in pids]
    return sum(int(fields[11]) + int(fields[12]) for fields in stats) / os.sysconf("SC_CLK_TCK")


def exact_cpu_seconds(pid: int) -> float:
    """The same of one process, in nanoseconds where cpu_seconds() counts ticks."""
    clock = ctypes.c_int()
    if error := ctypes.CDLL(None).clock_getcpuclockid(pid, ctypes.byref(clock)):
        raise OSError(error, os.strerror(error))
    return time.clock_gettime(clock.value)


def own_memory_bytes(pid: int) -> int:
    """The resident memory without mapped files, of which the page cache decides."""
    return int(Path(f"/proc/{pid}/status").read_text().split("RssAnon:")[1].split()[0]) * 1024


def device_written_bytes(folder: str) -> int:
    """What all processes and the file system have written to the device of a folder."""
    device = os.stat(folder).st_dev
    counters = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")
    if not counters.exists():
        raise RuntimeError(f"{folder} has no block device of its own; give --folder one on ext4 or XFS")
    return int(counters.read_text().split()[6]) * 512


def written_by_process() -> dict[int, int]:
    """The bytes that each process has written to devices. The kernel's threads are left out."""
    written = {}
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError, PermissionError):  # it has ended, or is another user's
            if (process / "cmdline").read_bytes():
                written[int(process.name)] = int((process / "io").read_text().split("write_bytes:")[1].split()[0])
    return written


@contextlib.contextmanager
def measured(pids: list[int]) -> Iterator[dict[str, Any]]:
    """Gives a run. After the block it has the fields by which noise is judged, as a run of the load generator does."""
    def sample() -> list[float]:
        user, nice, system, _, _, hard, soft, stolen = (
            int(word) / os.sysconf("SC_CLK_TCK") for word in Path("/proc/stat").read_text().split()[1:9])
        return [time.monotonic(), user + nice + system + hard + soft, stolen, *(cpu_seconds([pid]) for pid in pids)]
    run: dict[str, Any] = {}
    before = sample()
    yield run
    seconds, busy, stolen, *used = (last - first for first, last in zip(before, sample()))
    run.update(seconds=seconds, machine={"cpu_seconds": busy, "stolen_seconds": stolen},
               processes=[{"cpu_seconds": one} for one in used])


def disk_bytes(folder):
    """The space that the files below a folder take; they may come and go meanwhile."""
    blocks = 0
    for parent, _, names in os.walk(folder):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                blocks += os.lstat(os.path.join(parent, name)).st_blocks
    return blocks * 512


def file_system(folder):
    """Type and options of the file system of a folder."""
    best = ("", "?")
    for line in Path("/proc/mounts").read_text().splitlines():
        _, point, kind, options = line.split()[:4]
        if Path(folder).resolve().is_relative_to(point) and len(point) >= len(best[0]):
            best = (point, f"{kind} ({options})")
    return best[1]


def describe(folder):
    return {"processor": processor(), "cores": len(os.sched_getaffinity(0)), "memory_bytes": memory_bytes(),
            "kernel": platform.release(), "file_system": file_system(folder),
            "load_average_before": os.getloadavg()}


def commit(root):
    """The commit that the tree is at, with a mark if something was changed since; empty outside of git."""
    done = subprocess.run(["git", "-C", str(root), "describe", "--always", "--dirty", "--abbrev=12"], capture_output=True,
                          text=True, check=False)
    return done.stdout.strip()
