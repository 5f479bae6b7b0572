"""Installs the peers' packages of npm."""
import json
import shutil
import subprocess
from pathlib import Path

from . import programs


def why_missing(folder: Path, packages: tuple[str, ...], may_install: bool) -> str:
    """Empty if the packages are in the folder, perhaps after an installation of their newest releases."""
    if all((folder / "node_modules" / name).is_dir() for name in packages):
        return ""
    command = ["npm", "install", "--silent", "--no-audit", "--no-fund", "--prefix", str(folder), *packages]
    if not may_install or not shutil.which("npm"):
        return f"{packages[0]} is not installed ({' '.join(command)})"
    folder.mkdir(parents=True, exist_ok=True)
    done = subprocess.run(command, capture_output=True, text=True, timeout=programs.INSTALL_SECONDS, check=False)
    return "" if done.returncode == 0 else f"npm could not install {packages[0]}: {done.stderr.strip()[-500:]}"


def version(folder: Path, package: str) -> str:
    return str(json.loads((folder / "node_modules" / package / "package.json").read_text())["version"])
