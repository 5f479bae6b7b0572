"""Single Kafka requests as bytes, on a connection that has logged in."""
import socket
import struct

from _cluster import HANG_SECONDS


def text(value):
    return struct.pack(">h", len(value)) + value.encode()


def compact(value):
    """A short text of a flexible version."""
    return bytes([len(value) + 1]) + value.encode()


def array(*items):
    return struct.pack(">i", len(items)) + b"".join(items)


def numbers(form, *values):
    return struct.pack(">" + form, *values)


class Wire:
    def __init__(self, broker):
        host, port = broker.kafka.rsplit(":", 1)
        self.socket = socket.create_connection((host, int(port)), HANG_SECONDS)
        self.file = self.socket.makefile("rb")

    def close(self):
        self.file.close()
        self.socket.close()

    def call(self, key, version, body, flexible=False):
        """The answer after its correlation id; None if the broker closes the connection instead."""
        frame = numbers("hhi", key, version, 1) + text("wire") + (b"\0" + body + b"\0" if flexible else body)
        self.socket.sendall(numbers("i", len(frame)) + frame)
        size = self.file.read(4)
        return self.file.read(struct.unpack(">i", size)[0])[4:] if size else None

    def log_in(self, mechanism, message):
        """The error code; None if the broker closes the connection."""
        self.call(17, 1, text(mechanism))
        answer = self.call(36, 1, numbers("i", len(message)) + message.encode())
        return answer and struct.unpack(">h", answer[:2])[0]

    def as_user(self, user, password):
        assert self.log_in("PLAIN", f"\0{user}\0{password}") == 0
        return self
