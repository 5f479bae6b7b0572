"""Kafka's own Java client: where its jars are, and the adapter."""
import shutil
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent.parent / "tools"))

import downloads  # noqa: E402
import kafka  # noqa: E402  (tools/kafka.py)

SOURCES = HERE / "adapters" / "java"
# A scenario starts several clients, each for a short time: a small heap, and the quick compiler only.
OPTIONS = ("-Xmx256M", *downloads.QUICK_JVM)


def why_missing():
    """Why it cannot be run here; empty if it can, perhaps after an installation."""
    if shutil.which("javac") is None:
        return "javac is not installed (./setup.sh clients)"
    return kafka.why_missing()


def class_path(version=None):
    """What `java -cp` takes."""
    return downloads.java_program(kafka.class_path(version), *sorted(SOURCES.glob("*.java")))
