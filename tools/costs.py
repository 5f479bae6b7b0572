"""Records what a command costs, and prints the dearest commands.

    costs.py run FOLDER NAME COMMAND...   runs the command, and writes its seconds into the file FOLDER/NAME
    costs.py show FOLDER COUNT            prints that many records by processor time, and that many by the clock

The processor time includes all descendants that end before the command does, also those whose parent ended first.
"""
import ctypes
import os
import resource
import signal
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path

PR_SET_CHILD_SUBREAPER = 36


@dataclass(frozen=True)
class Cost:
    name: str
    processor: float
    clock: float

    def __str__(self) -> str:
        return f"{self.processor:9.1f} {self.clock:8.1f}  {self.name}"


def run(record: Path, command: list[str]) -> int:
    """Returns the command's exit code as a shell would."""
    if ctypes.CDLL(None, use_errno=True).prctl(PR_SET_CHILD_SUBREAPER, *map(ctypes.c_ulong, (1, 0, 0, 0))) != 0:
        raise OSError(ctypes.get_errno(), "cannot adopt the orphans of the command")
    started = time.monotonic()
    child = subprocess.Popen(command, close_fds=False)
    # A terminal sends Ctrl-C to the command too, which decides when to end.
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    while (ended := os.wait())[0] != child.pid:
        pass
    child.returncode = code = os.waitstatus_to_exitcode(ended[1])
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    record.parent.mkdir(parents=True, exist_ok=True)
    record.write_text(f"{used.ru_utime + used.ru_stime:.1f} {time.monotonic() - started:.1f}\n")
    if code < 0:
        print(f"{record.name} ended by a signal: {signal.strsignal(-code)}", file=sys.stderr)
    return code if code >= 0 else 128 - code


def show(folder: Path, count: int) -> None:
    costs = [Cost(path.name, *map(float, path.read_text().split())) for path in sorted(folder.glob("*"))]
    orders = {"processor time": sorted(costs, key=lambda cost: -cost.processor)}
    if len(costs) > count:
        orders["clock time"] = sorted(costs, key=lambda cost: -cost.clock)
    for title, ordered in orders.items():
        print(f"{'CPU s':>9} {'clock s':>8}  the dearest by {title}", *ordered[:count], sep="\n")
    print(Cost(f"the sum of all {len(costs)}", sum(one.processor for one in costs), sum(one.clock for one in costs)))


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["run", folder, name, *command] if command:
            sys.exit(run(Path(folder) / name, command))
        case ["show", folder, count]:
            show(Path(folder), int(count))
        case _:
            sys.exit(__doc__)
