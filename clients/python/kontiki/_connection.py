"""HTTP/1.1 on one socket. `http.client` takes much more CPU time for a request."""
import os
import re
import select
import socket
import ssl
from typing import NamedTuple

from ._time import clock

IDLE_SECONDS_MAX = 30  # a broker closes a connection after 60
HEAD_BYTES_MAX = 1 << 16
READ_BYTES = 1 << 16
TIMEOUT_SLACK_SECONDS = 0.02

STATUS = re.compile(rb"http/1\.[01] (\d{3})")
LENGTH = re.compile(rb"\ncontent-length:[ \t]*(\d{1,18})")
CHUNKED = re.compile(rb"\ntransfer-encoding:.*\bchunked\b")
CLOSE = re.compile(rb"\nconnection:.*\bclose\b")
RETRY_AFTER = re.compile(rb"\nretry-after:[ \t]*(\d{1,9})")
CHUNK_SIZE = re.compile(rb"[0-9a-fA-F]+\b")


class Response(NamedTuple):
    status: int
    head: bytes  # in lower case
    body: bytes

    @property
    def retry_after(self) -> float | None:
        seconds = RETRY_AFTER.search(self.head)
        return int(seconds[1]) if seconds else None


class Connection:
    """Carries one request at a time. Every failure is an OSError, after which the caller closes it."""

    def __init__(self, connected: socket.socket, host: str, tls: ssl.SSLContext | None, deadline: float) -> None:
        self._deadline = deadline
        self._process = os.getpid()
        self._unread = bytearray()
        self._reusable_until = 0.0
        self._socket = connected
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls is not None:
            self._set_timeout()
            self._socket = tls.wrap_socket(self._socket, server_hostname=host)

    def is_reusable(self) -> bool:
        if self._process != os.getpid() or clock() >= self._reusable_until:
            return False
        # An idle connection becomes readable when the broker closes it.
        if not hasattr(select, "poll"):  # Windows
            return not select.select([self._socket], [], [], 0)[0]
        poll = select.poll()
        poll.register(self._socket, select.POLLIN)
        return not poll.poll(0)

    def exchange(self, request: bytes, head_deadline: float, deadline: float) -> Response:
        """The answer must begin by the first deadline, and end by the second."""
        self._deadline = head_deadline
        self._reusable_until = 0
        self._set_timeout()
        try:
            self._socket.sendall(request)
        except (ConnectionError, ssl.SSLEOFError):
            self._receive(may_end=True)  # raises the TLS alert with which the broker has closed the connection
            raise
        self._receive()
        self._deadline = deadline
        status, head = self._read_head()
        if CHUNKED.search(head):
            body = self._read_chunks()
        elif status in (204, 304):
            body = b""
        elif length := LENGTH.search(head):
            body = self._read(int(length[1]))
        else:
            while self._receive(may_end=True):
                pass
            return Response(status, head, self._read(len(self._unread)))
        if head.startswith(b"http/1.1") and not CLOSE.search(head) and not self._unread:
            self._reusable_until = clock() + IDLE_SECONDS_MAX
        return Response(status, head, body)

    def close(self) -> None:
        self._socket.close()

    def _read_head(self) -> tuple[int, bytes]:
        while status := STATUS.match(head := self._read_until(b"\r\n\r\n").lower()):
            if int(status[1]) >= 200:
                return int(status[1]), head
        raise ConnectionError("its answer is not HTTP")

    def _read_chunks(self) -> bytes:
        chunks: list[bytes] = []
        while digits := CHUNK_SIZE.match(self._read_until(b"\r\n")):
            size = int(digits[0], 16)
            if size == 0:
                while self._read_until(b"\r\n"):  # trailers
                    pass
                return b"".join(chunks)
            chunks.append(self._read(size))
            self._read_until(b"\r\n")
        raise ConnectionError("a chunk of its answer has no size")

    def _read_until(self, mark: bytes) -> bytes:
        while (end := self._unread.find(mark)) < 0:
            if len(self._unread) > HEAD_BYTES_MAX:
                raise ConnectionError("the head of its answer is too long")
            self._receive()
        return self._read(end + len(mark))[:end]

    def _read(self, count: int) -> bytes:
        while len(self._unread) < count:
            self._receive()
        taken = bytes(self._unread[:count])
        del self._unread[:count]
        return taken

    def _receive(self, *, may_end: bool = False) -> bool:
        self._set_timeout()
        piece = self._socket.recv(READ_BYTES)
        if not piece and not may_end:
            raise ConnectionError("it has closed the connection")
        self._unread += piece
        return bool(piece)

    def _set_timeout(self) -> None:
        # A thread that was held up beyond its deadline may still read an answer that has arrived.
        left = max(self._deadline - clock(), 0.001)
        # settimeout gives up the interpreter's lock, and busy handlers are slow to return it.
        if abs((self._socket.gettimeout() or -1) - left) > TIMEOUT_SLACK_SECONDS:
            self._socket.settimeout(left)
