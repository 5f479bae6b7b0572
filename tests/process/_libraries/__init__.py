"""The situations of libraries.py and their rig, and the way in which any test gets the libraries of this tree."""
import functools
import os
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
WITH_PYTHON_LIBRARY = {**os.environ, "PYTHONPATH": str(ROOT / "clients/python"), "PYTHONDONTWRITEBYTECODE": "1"}
GO_APPLICATION = ROOT / "build/go/application"
# A data race ends a Go program at once.
RACE_OPTIONS = {"GORACE": "halt_on_error=1 atexit_sleep_ms=0"}


def compile_typescript():
    subprocess.run([ROOT / "tools/libraries.sh", "compile"], check=True)


@functools.cache
def compile_go():
    """Builds GO_APPLICATION with the race detector, unless it is up to date."""
    subprocess.run([ROOT / "tools/go.sh", "application"], check=True)


def link_typescript(folder):
    """Lets the programs in the folder import "kontiki"."""
    compile_typescript()
    Path(folder, "node_modules").mkdir()
    Path(folder, "node_modules/kontiki").symlink_to(ROOT / "clients/typescript")
