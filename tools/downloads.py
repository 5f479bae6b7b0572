"""Packages of Maven, PyPI and Go for tests and benchmarks, and the programs that are compiled with them.

Each result is made once, in ~/.cache/kontiki, and all checkouts share it. Its folder is named after its inputs, so a
new version or a changed source gets a new folder. You may delete any of them.
"""
import fcntl
import hashlib
import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "kontiki"
# The first two halve the CPU of a program that runs briefly. Without the last, Java warns of codecs and RocksDB.
QUICK_JVM = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "--enable-native-access=ALL-UNNAMED"]
# This is the Python of .python-version, and not the one of Debian that may run this file.
PYTHON = "python3"
STEP_SECONDS = 1800
JAVA_RELEASE = 25
COPY_JARS = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies"
POM = """<project><modelVersion>4.0.0</modelVersion><groupId>kontiki</groupId><artifactId>jars</artifactId>
<version>1</version><dependencies>{}</dependencies></project>"""
COORDINATES = ("groupId", "artifactId", "version", "classifier")


class NotInstalled(Exception):
    """The message says why, and what to do."""


def run(*command: str | Path, cwd: Path | None = None, **variables: str) -> None:
    if shutil.which(command[0]) is None:
        raise NotInstalled(f"{command[0]} is not installed. Run: ./setup.sh clients")
    done = subprocess.run(command, cwd=cwd, env={**os.environ, **variables}, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, timeout=STEP_SECONDS, check=False)
    if done.returncode != 0:
        raise NotInstalled(f"{' '.join(map(str, command))} ended with code {done.returncode}:\n{done.stdout[-4000:]}")


def cached(name: str, inputs: object, fill: Callable[[Path], None]) -> Path:
    """The folder that fill() has filled for these inputs. Processes may ask for it at the same time."""
    folder = CACHE / f"{name}-{hashlib.sha256(repr(inputs).encode()).hexdigest()[:12]}"
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(f"{folder}.lock", "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (folder / "complete").exists():
            print(f"preparing {folder}", file=sys.stderr, flush=True)
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir()
            fill(folder)
            (folder / "complete").touch()
    return folder


def jars(name: str, *artifacts: str) -> str:
    """The class path of Maven's artifacts (group:name:version, perhaps with :classifier) and their dependencies."""
    def dependency(artifact: str) -> str:
        parts = "".join(f"<{tag}>{value}</{tag}>" for tag, value in zip(COORDINATES, artifact.split(":")))
        return f"<dependency>{parts}</dependency>"

    def fill(folder: Path) -> None:
        (folder / "pom.xml").write_text(POM.format("".join(map(dependency, artifacts))))
        run("mvn", "-B", "-q", COPY_JARS, "-DincludeScope=runtime", "-DoutputDirectory=libs", cwd=folder,
            MAVEN_OPTS=" ".join([os.environ.get("MAVEN_OPTS", ""), *QUICK_JVM]))
    return f"{cached(name, artifacts, fill)}/libs/*"


def java_program(class_path: str, *sources: Path) -> str:
    """The class path with the compiled sources in front."""
    def fill(folder: Path) -> None:
        run("javac", *(f"-J{one}" for one in QUICK_JVM), "--release", str(JAVA_RELEASE), "-parameters",
            "-d", folder, "-cp", class_path, *sources)
    return f"{cached('classes', (class_path, [one.read_bytes() for one in sources]), fill)}:{class_path}"


def python_with(name: str, *requirements: str) -> Path:
    """A Python that has these packages of PyPI (name==version), and none of the system."""
    def fill(folder: Path) -> None:
        run(PYTHON, "-m", "venv", "--without-pip", folder)
        run(PYTHON, "-m", "pip", "--python", folder / "bin" / "python", "install", "-q", *requirements)
    build = subprocess.check_output([PYTHON, "-c", "import sys; print(sys.base_prefix, sys.version)"])
    return cached(name, (build, requirements), fill) / "bin" / "python"


def go_program(module: Path, sources: dict[str, str], **variables: str) -> Path:
    """The program of these sources (name: text), with the versions of go.mod and go.sum in the folder `module`."""
    files = sources | {name: (module / name).read_text() for name in ("go.mod", "go.sum")}

    def fill(folder: Path) -> None:
        for name, text in files.items():
            (folder / name).write_text(text)
        run("go", "build", "-buildvcs=false", "-o", "program", ".", cwd=folder, CGO_ENABLED="0", **variables)
    return cached("go", (files, variables), fill) / "program"
