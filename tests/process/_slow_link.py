"""A relay on the loopback that stands for a slow or long link to one port."""
import queue
import socket
import struct
import threading
import time
from contextlib import suppress


class SlowLink:
    """All answers share `bytes_per_second`. The broker seems not to offer the requests with the keys in `hidden`."""

    def __init__(self, port, bytes_per_second=1e12, round_trip=0.0):
        self.port, self.bytes_per_second, self.round_trip = port, bytes_per_second, round_trip
        self.hidden = ()
        self.free_at = 0.0
        self.turn = threading.Lock()
        self.sockets = [socket.create_server(("127.0.0.1", 0))]
        self.own_port = self.sockets[0].getsockname()[1]
        self.address = f"127.0.0.1:{self.own_port}"
        self.begin(self.accept)

    def broker_options(self):
        return ("--external", f"127.0.0.1:{self.port}", "--external-advertised", self.address)

    def close(self):
        for one in self.sockets:
            with suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)
            one.close()

    @staticmethod
    def begin(function, *arguments):
        def run():
            with suppress(OSError):  # a socket has ended
                function(*arguments)
        threading.Thread(target=run, daemon=True).start()

    def accept(self):
        while True:
            near = self.sockets[0].accept()[0]
            far = socket.create_connection(("127.0.0.1", self.port))
            self.sockets += [near, far]
            for source, sink in ((near, far), (far, near)):
                sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                pieces = queue.Queue(4 + int(self.round_trip * 1000))
                self.begin(self.receive, source, pieces, source is far)
                self.begin(self.deliver, pieces, sink)

    def receive(self, source, pieces, is_answer):
        try:
            if is_answer and self.hidden:
                pieces.put((0, self.fewer_versions(source)))
            while data := source.recv(65536):
                sent_at = time.monotonic()
                if is_answer:
                    with self.turn:
                        sent_at = self.free_at = max(self.free_at, sent_at) + len(data) / self.bytes_per_second
                pieces.put((sent_at + self.round_trip / 2, data))
        finally:
            pieces.put(None)

    def fewer_versions(self, source):
        """Each connection of Kontiki's client begins with ApiVersions 0."""
        body = source.recv(int.from_bytes(source.recv(4, socket.MSG_WAITALL)), socket.MSG_WAITALL)
        rows = [struct.pack(">3h", *row) for row in struct.iter_unpack(">3h", body[10:]) if row[0] not in self.hidden]
        return struct.pack(">i6si", 10 + 6 * len(rows), body[:6], len(rows)) + b"".join(rows)

    @staticmethod
    def deliver(pieces, sink):
        for arrival, data in iter(pieces.get, None):
            time.sleep(max(0, arrival - time.monotonic()))
            sink.sendall(data)
        sink.shutdown(socket.SHUT_WR)
