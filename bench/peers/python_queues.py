"""The job libraries that the Python library is compared with, from PyPI."""
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tools"))
from downloads import NotInstalled, python_with  # noqa: E402, F401  (tools/downloads.py)

PACKAGES = {"Celery": "celery[redis]==5.7.0", "Dramatiq": "dramatiq[redis]==2.2.1",
            "BullMQ for Python": "bullmq==3.4.4"}


def python() -> Path:
    """Raises NotInstalled."""
    return Path(python_with("python-queues", *PACKAGES.values()))


def versions() -> dict[str, str]:
    return {name: f"version {package.partition('==')[2]}, on a Redis that does not flush"
            for name, package in PACKAGES.items()}
