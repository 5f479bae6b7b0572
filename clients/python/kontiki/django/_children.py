"""Lets a child process run its jobs within the main block of manage.py, which may set up settings or tracing."""
import runpy
import sys
from collections.abc import Callable

# In a child, the command `kontiki_worker` calls this function in place of its own work.
pending: Callable[[], None] | None = None


def within_main(module: str | None, path: str, work: Callable[[], None]) -> None:
    """Runs the parent's program with the parent's arguments, up to the command."""
    global pending
    pending = work
    if module is None:
        runpy.run_path(path, run_name="__main__")
    else:
        runpy.run_module(module, run_name="__main__", alter_sys=True)
    if pending is not None:
        sys.exit(f"kontiki: {path} has not reached the command kontiki_worker in a child process. Use --threads.")


def run_pending() -> bool:
    """Returns False in the parent."""
    global pending
    work, pending = pending, None
    if work is not None:
        work()
    return work is not None
