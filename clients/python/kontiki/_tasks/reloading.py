"""Restarts the worker command when the application's code changes."""
import os
import signal
import subprocess
import sys
import time
from collections.abc import Mapping
from contextlib import suppress
from typing import Any

MARK = "KONTIKI_RELOADER"
POLL_SECONDS = 0.5


def supervise_if_asked(flags: Mapping[str, Any]) -> None:
    """With `--reload` it runs the same command line as a child, and exits. It returns in that child."""
    if not flags["reload"] or MARK in os.environ:
        return
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    with suppress(KeyboardInterrupt):
        while True:
            _run_until_a_change()
            print("kontiki: a file has changed, so the worker starts again.", file=sys.stderr, flush=True)
    sys.exit(0)


def _run_until_a_change() -> None:
    """A worker that has failed, as for a syntax error, also waits for the change."""
    files = _files()
    with subprocess.Popen([sys.executable, *sys.orig_argv[1:]], env={**os.environ, MARK: "1"}) as worker:
        try:
            while _files() == files:
                time.sleep(POLL_SECONDS)
        finally:
            worker.terminate()
            worker.wait()


def _files() -> dict[str, tuple[int, int]]:
    """Leaves out hidden folders and installed packages."""
    found = {}
    for folder, inner, names in os.walk("."):
        inner[:] = [name for name in inner
                    if not name.startswith(".") and name not in ("site-packages", "node_modules", "__pycache__")]
        for path in (os.path.join(folder, name) for name in names if name.endswith(".py")):
            # An editor may replace the file at this moment.
            with suppress(FileNotFoundError):
                status = os.stat(path)
                found[path] = status.st_mtime_ns, status.st_size
    return found
