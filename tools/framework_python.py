"""Prints the path of a Python with the optional packages of clients/python, for its tests, types and benchmark."""
import shutil
import sys
from pathlib import Path

from downloads import NotInstalled, cached, run

PACKAGES = ("django==6.0.11", "psycopg[binary]==3.3.11", "psycopg-pool==3.3.4", "fastapi==0.170.9",
            "uvicorn==0.58.0", "opentelemetry-sdk==1.46.2", "mypy==1.20.2", "django-stubs==6.0.9")
VERSION = "python=3.12"  # Django 6 needs it, and Debian 12 has 3.11


def framework_python() -> Path:
    def fill(folder: Path) -> None:
        if shutil.which("micromamba") is None:
            raise NotInstalled("Install micromamba, which fetches Python 3.12 for Django 6.")
        run("micromamba", "create", "-y", "-q", "-p", folder / "env", "-c", "conda-forge", VERSION, "pip")
        run(folder / "env/bin/python", "-m", "pip", "install", "-q", *PACKAGES)
    return cached("frameworks", (VERSION, PACKAGES), fill) / "env/bin/python"


if __name__ == "__main__":
    try:
        print(framework_python())
    except NotInstalled as error:
        sys.exit(str(error))
