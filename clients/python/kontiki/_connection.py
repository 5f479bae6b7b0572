"""HTTP/1.1 on one socket. `http.client` takes much more CPU time for a request."""
import os
import re
import select
import socket
import ssl
import time

IDLE_SECONDS_MAX = 30  # a broker closes a connection after 60
HEAD_BYTES_MAX = 1 << 16
READ_BYTES = 1 << 16

STATUS = re.compile(rb"http/1\.[01] (\d{3})")
LENGTH = re.compile(rb"\ncontent-length:[ \t]*(\d{1,18})")
CHUNKED = re.compile(rb"\ntransfer-encoding:.*\bchunked\b")
CLOSE = re.compile(rb"\nconnection:.*\bclose\b")
CHUNK_SIZE = re.compile(rb"[0-9a-fA-F]+\b")


class Connection:
    """Carries one request at a time. Every failure is an OSError, after which the caller closes it."""

    def __init__(self, host: str, port: int, tls: ssl.SSLContext | None, deadline: float) -> None:
        self._deadline = deadline
        self._process = os.getpid()
        self._unread = bytearray()
        self._reusable_until = 0.0
        self._socket = socket.create_connection((host, port), self._seconds_left())
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls is not None:
            self._socket.settimeout(self._seconds_left())
            self._socket = tls.wrap_socket(self._socket, server_hostname=host)

    def is_reusable(self) -> bool:
        if self._process != os.getpid() or time.monotonic() >= self._reusable_until:
            return False
        # An idle connection becomes readable when the broker closes it.
        if not hasattr(select, "poll"):  # Windows
            return not select.select([self._socket], [], [], 0)[0]
        poll = select.poll()
        poll.register(self._socket, select.POLLIN)
        return not poll.poll(0)

    def exchange(self, request: bytes, deadline: float) -> tuple[int, bytes]:
        """Returns the status and the body of the answer."""
        self._deadline = deadline
        self._reusable_until = 0
        self._socket.settimeout(self._seconds_left())
        self._socket.sendall(request)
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
            return status, self._read(len(self._unread))
        if head.startswith(b"http/1.1") and not CLOSE.search(head) and not self._unread:
            self._reusable_until = time.monotonic() + IDLE_SECONDS_MAX
        return status, body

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
        self._socket.settimeout(self._seconds_left())
        piece = self._socket.recv(READ_BYTES)
        if not piece and not may_end:
            raise ConnectionError("it has closed the connection")
        self._unread += piece
        return bool(piece)

    def _seconds_left(self) -> float:
        # A thread that was held up beyond its deadline may still read an answer that has arrived.
        return max(self._deadline - time.monotonic(), 0.001)
