"""A relay that lets a test act between two requests of a command."""
import itertools
import queue
import socket
import subprocess
import threading
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from _cluster import KONTIKI, die_with_parent, free_ports
from _commands import CommandTest
from _slow_link import SlowLink

PRODUCE, FETCH = 0, 1
Hook = Callable[[int, bytes], object]  # gets the API key and the whole request


class Gate(SlowLink):
    """Each request waits in `arrived` until the test passes it on."""

    def __init__(self) -> None:
        self.arrived: queue.Queue[tuple[bytes, threading.Event]] = queue.Queue()
        super().__init__(*free_ports(1))

    def receive(self, source: socket.socket, pieces: Any, is_answer: bool) -> None:
        if is_answer:
            super().receive(source, pieces, is_answer)
            return
        try:
            while size := source.recv(4, socket.MSG_WAITALL):
                request, passed = source.recv(int.from_bytes(size), socket.MSG_WAITALL), threading.Event()
                self.arrived.put((request, passed))
                passed.wait()
                pieces.put((0, size + request))
        finally:
            pieces.put(None)


class GateTest(CommandTest):
    def start_gated(self) -> Any:
        """Goes on with a new cluster of one broker. Only gated() uses its gate."""
        self.gate = Gate()
        self.addCleanup(self.gate.close)
        brokers = self.use(*self.cluster(len(self.brokers) + 1, options=self.gate.broker_options()))
        return brokers[0]

    def gated(self, line: str, hook: Hook) -> tuple[int, str, str]:
        """Runs the command as self.process, and calls the hook before the broker gets each request."""
        self.process = subprocess.Popen([KONTIKI, *line.split(), "-b", self.gate.address], text=True,
                                        stdout=subprocess.PIPE, stderr=subprocess.PIPE, preexec_fn=die_with_parent)
        self.addCleanup(self.end_process, self.process)
        while self.process.poll() is None:
            with suppress(queue.Empty):
                request, passed = self.gate.arrived.get(timeout=0.02)
                hook(int.from_bytes(request[:2]), request)
                if self.process.returncode is None:  # else the hook has killed it
                    passed.set()
        out, err = self.process.communicate()
        return self.process.returncode, out, err


def at_first_fetch(action: Callable[[], object]) -> Hook:
    fetches = itertools.count()
    return lambda key, _: key == FETCH and next(fetches) == 0 and action()
