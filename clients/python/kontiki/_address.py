"""HTTP with one broker."""
import os
import re
import ssl
from collections import deque
from urllib.parse import quote, urlsplit

from . import _checks
from ._connection import Connection

IDLE_CONNECTIONS_MAX = 32  # further ones are closed
KAFKA_PORT = 9092
UNFIT_FOR_URLS = re.compile(r"[^!-~]")


class Address:
    """A broker's URL and its idle connections. It has no lock, which a fork could copy while it is held."""

    def __init__(self, url: str, ca_file: str | os.PathLike[str] | None) -> None:
        if _checks.text("A URL", url).count("://") > 1:
            raise ValueError("Give several URLs as a list, not in one string.")
        if "@" in url:
            raise ValueError("A URL must not contain a login. Give user and password as arguments.")
        parts = urlsplit(url)
        if parts.scheme not in ("http", "https") or not parts.hostname or parts.query or parts.fragment:
            raise ValueError("Each URL must have the form http://HOST:PORT or https://HOST:PORT.")
        if parts.scheme == "http" and ca_file is not None:
            raise ValueError(f"ca_file has no effect on {url}. Use https.")
        self.url = url
        self._tls = _tls(ca_file) if parts.scheme == "https" else None
        self._host = parts.hostname.encode("idna").decode()
        self._port = parts.port or (443 if self._tls else 80)
        self._authority = parts.netloc if parts.netloc.isascii() else f"{self._host}:{self._port}"
        self._prefix = quote(parts.path.rstrip("/"), safe="/%:")
        self._idle: deque[Connection] = deque()

    def exchange(self, method: str, path: str, body: bytes, login: str | None, deadline: float) -> tuple[int, bytes]:
        """Sends JSON or nothing, and returns the status and the body of the answer. Raises OSError."""
        if UNFIT_FOR_URLS.search(path):
            raise ValueError(f"{path!r} cannot be a part of a URL.")
        head = f"{method} {self._prefix}{path} HTTP/1.1\r\nHost: {self._authority}\r\n"
        if login:
            head += f"Authorization: {login}\r\n"
        if body:
            head += "Content-Type: application/json\r\n"
        if method != "GET":
            head += f"Content-Length: {len(body)}\r\n"
        connection = self._reuse() or Connection(self._host, self._port, self._tls, deadline)
        try:
            answer = connection.exchange(f"{head}\r\n".encode() + body, deadline)
        except BaseException:
            connection.close()
            raise
        if len(self._idle) < IDLE_CONNECTIONS_MAX:
            self._idle.append(connection)
        else:
            connection.close()
        return answer

    def describe_failure(self, error: OSError) -> str:
        hint = ". That port is usually for Kafka's clients. Use the HTTP port, by default 9094."
        return f"{self.url} has not answered: {error}{hint if self._port == KAFKA_PORT else ''}"

    def close(self) -> None:
        while connection := self._pop_idle():
            connection.close()

    def _reuse(self) -> Connection | None:
        while (connection := self._pop_idle()) and not connection.is_reusable():
            connection.close()
        return connection

    def _pop_idle(self) -> Connection | None:
        try:
            return self._idle.pop()
        except IndexError:
            return None


def _tls(ca_file: str | os.PathLike[str] | None) -> ssl.SSLContext:
    try:
        return ssl.create_default_context(cafile=ca_file)
    except OSError as error:
        raise ValueError(f"ca_file {ca_file} must be a file of PEM certificates: {error}") from None
