"""Prints the path of a Python with the optional packages of clients/python, for its tests, types and benchmark."""
import sys
from pathlib import Path

from downloads import NotInstalled, python_with

PACKAGES = ("django==6.1.4", "psycopg[binary]==3.3.11", "psycopg-pool==3.3.4", "fastapi==0.171.0",
            "uvicorn==0.59.1", "opentelemetry-sdk==1.46.2", "mypy==2.5.0", "django-stubs==6.1.4",
            "gevent==26.9.0", "freezegun==1.5.5")


def framework_python() -> Path:
    return python_with("frameworks", *PACKAGES)


if __name__ == "__main__":
    try:
        print(framework_python())
    except NotInstalled as error:
        sys.exit(str(error))
