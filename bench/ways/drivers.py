"""The clients of the table's columns."""
import json
import os
import resource
import select
import shutil
import subprocess
import time
import uuid
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from functools import partial
from pathlib import Path
from typing import Any, Protocol

import machine
from rig import ROOT, Kontiki, die_with_parent
from scenarios.job_rates import node_command
from ways import DELAY_SECONDS, NEEDLE, Place, Step, repeat

ANSWER_SECONDS_MAX = 200
FILE_BYTES = 10_000_000  # of the lines that one `produce` sends in bulk

# It repeats a row's call for so many seconds, and returns the number of items.
Runner = Callable[[float], int]


class Driver(Protocol):
    def opened(self, place: Place) -> AbstractContextManager[Runner]:
        ...

    def cpu_seconds(self) -> float:
        ...


class Program:
    """A client that serves all cells of its column, so that it stays warm.

    It reads a line of JSON for each order: a Place opens a cell, {"seconds": 1} runs it, and {} closes it.
    It answers each with a number of items."""

    def __init__(self, command: list[str], **variables: str) -> None:
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                                        env={**os.environ, **variables}, preexec_fn=die_with_parent)

    def close(self) -> None:
        self.process.kill()
        self.process.communicate()

    def ask(self, order: dict[str, Any]) -> int:
        assert self.process.stdin and self.process.stdout
        print(json.dumps(order), file=self.process.stdin, flush=True)
        if select.select([self.process.stdout], [], [], ANSWER_SECONDS_MAX)[0]:
            if answer := self.process.stdout.readline():
                return int(answer)
        raise RuntimeError(f"a client has not answered the order {order}")

    @contextmanager
    def opened(self, place: Place) -> Iterator[Runner]:
        self.ask(vars(place))
        yield lambda seconds: self.ask({"seconds": seconds})
        self.ask({})

    def cpu_seconds(self) -> float:
        return machine.exact_cpu_seconds(self.process.pid)


def python_program(server: str) -> Program:
    return Program(["python3", "-B", "-P", "-m", "ways.library", server],
                   PYTHONPATH=f"{ROOT / 'bench'}:{ROOT / 'clients/python'}")


def node_program(kind: str, server: str) -> Program:
    return Program(node_command("way_driver.js", kind=kind, server=server))


class Commands:
    """Each call starts a process, as in a shell script."""

    def __init__(self, servers: Kontiki, folder: Path) -> None:
        self.servers = servers
        self.folder = folder

    def run(self, *words: str | Path, stdin: bytes = b"") -> str:
        done = subprocess.run([os.environ["KONTIKI"], *words, "-b", self.servers.addresses], input=stdin,
                              capture_output=True, timeout=ANSWER_SECONDS_MAX, check=False)
        if done.returncode != 0:
            raise RuntimeError(f"kontiki {' '.join(map(str, words))} has failed: {done.stderr.decode()}")
        return done.stdout.decode()

    def save(self, queue: str) -> None:
        shutil.rmtree(self.folder / "backup", ignore_errors=True)
        self.run("backup", self.folder / "backup", "--topic", queue)

    @contextmanager
    def opened(self, place: Place) -> Iterator[Runner]:
        queue, line = place.queue, b"x" * place.size + b"\n"
        lines = line * (FILE_BYTES // place.size if place.row == "bulk" else 1)

        def produce(*flags: str) -> int:
            self.run("produce", queue, *flags, stdin=lines)
            return len(lines) // len(line)

        def result() -> int:
            name = uuid.uuid4().hex
            produce("-H", f"x-opt-delivery-id={name}")
            self.run("queue", "work", queue, "--result", "--exec", "cat", "--count", "1")
            return len([self.run("queue", "job", "wait", queue, name)])

        def counted(*words: str) -> int:
            return int(next(word for word in self.run(*words).replace(",", "").split() if word.isdigit()))

        def search(*flags: str) -> int:
            return len(self.run("queue", "job", "list", queue, "--state", "unfinished", *flags).splitlines()) - 1

        def backup() -> int:
            self.save(queue)
            return place.count

        def restore() -> int:
            self.run("restore", self.folder / "backup", "--topic", queue, "--as", f"{queue}-copy")
            return int(self.servers.host.look_up(self.servers.brokers, "queue", "describe", f"{queue}-copy")["ready"])
        if place.row == "restore":
            self.save(queue)
        steps: dict[str, Step] = {
            "add": produce, "bulk": produce, "event": produce, "result": result, "backup": backup, "restore": restore,
            "delayed": lambda: produce("--delay", str(DELAY_SECONDS)),
            "unique": lambda: produce("--unique-id", uuid.uuid4().hex),
            "redrive": lambda: counted("dlq", "redrive", f"dlq.{queue}", "--rate", "1000000"),
            "key": lambda: search("--key", NEEDLE),
            "text": lambda: search("--value-contains", NEEDLE),
            "cancel": lambda: counted("queue", "job", "cancel-all", queue, "--state", "ready", "--yes")}
        yield partial(repeat, steps[place.row])

    def cpu_seconds(self) -> float:
        return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


class KafkaClient:
    """librdkafka in this process, with idempotence, which the other columns have by their tokens."""

    def __init__(self, servers: str) -> None:
        self.servers = servers

    @contextmanager
    def opened(self, place: Place) -> Iterator[Runner]:
        import confluent_kafka
        answers: list[object] = []
        producer = confluent_kafka.Producer({"bootstrap.servers": self.servers, "enable.idempotence": True,
                                             "linger.ms": 1 if place.row == "bulk" else 0,
                                             "on_delivery": lambda error, _: answers.append(error)})
        value = b"x" * place.size
        headers = {"delayed": lambda: {"x-opt-delivery-delay": str(DELAY_SECONDS * 1000)},
                   "unique": lambda: {"x-opt-unique-id": uuid.uuid4().hex}}.get(place.row, dict)

        def step() -> int:
            answers.clear()
            for _ in range(place.count):
                producer.produce(place.queue, value, headers=headers())
            while len(answers) < place.count:
                producer.poll(1)
            if any(answers):
                raise RuntimeError(f"the broker has refused a message: {next(filter(None, answers))}")
            return place.count
        producer.list_topics(place.queue)  # otherwise the first message waits a second for the topic
        yield partial(repeat, step)

    def cpu_seconds(self) -> float:
        return time.process_time()
