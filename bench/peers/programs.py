"""Finds the programs of the peers, and installs those that Debian 12 lacks into ~/.cache/kontiki/peers."""
import os
import re
import shutil
import subprocess
from pathlib import Path

# All checkouts share it.
FOLDER = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "kontiki" / "peers"
INSTALL = Path(__file__).with_name("install.sh")
INSTALL_SECONDS = 600
# NATS 2.15 flushes in groups, Valkey 7.2 has WAITAOF, and conda-forge's Temporal calls itself 0.0.0.
VERSION_MIN = {"nats-server": (2, 15), "valkey-server": (7, 2), "postgres": (18,), "temporal": (0,)}


def version(program: str) -> str:
    """Such as 2.10.27."""
    told = subprocess.run([program, "--version"], capture_output=True, text=True, check=True).stdout
    found = re.search(r"\d+(\.\d+)+", told)
    if not found:
        raise RuntimeError(f"{program} --version names no version: {told}")
    return found.group()


def path(name: str) -> str:
    """Empty if the program is missing or too old. What install.sh has installed comes before the PATH."""
    for folders in (str(FOLDER / "bin"), os.environ["PATH"]):
        found = shutil.which(name, path=folders)
        if found and (name not in VERSION_MIN or tuple(map(int, version(found).split("."))) >= VERSION_MIN[name]):
            return found
    return ""


def why_missing(name: str, may_install: bool) -> str:
    """Empty if the program is there, perhaps after an installation."""
    if path(name):
        return ""
    if name not in VERSION_MIN:
        return f"{name} is not installed (./setup.sh bench)"
    if not may_install:
        return f"{name} is not installed, or too old (bench/peers/install.sh {name})"
    done = subprocess.run([str(INSTALL), name], capture_output=True, text=True, timeout=INSTALL_SECONDS, check=False)
    return "" if done.returncode == 0 else f"bench/peers/install.sh {name} failed: {done.stderr.strip()[-500:]}"
