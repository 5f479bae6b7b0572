"""HTTP with one broker."""
import re
import socket
import ssl
from collections import deque
from urllib.parse import quote, urlsplit

from . import _checks
from ._connection import Connection, Response
from ._errors import KontikiError, Unavailable
from ._time import clock
from ._tls import Tls
from ._version import __version__

IDLE_CONNECTIONS_MAX = 32  # further ones are closed
CONNECT_SECONDS_FIRST = 1.0
CONNECT_SECONDS_MAX = 8.0
KAFKA_PORT = 9092
CERTIFICATE_ALERT = re.compile(r"ALERT_\w*(CERTIFICATE|UNKNOWN_CA)")
AGENT = f"kontiki-python/{__version__}"  # the broker words its advice with this library's calls
UNFIT_FOR_URLS = re.compile(r"[^!-~]")


class Address:
    """A broker's URL and its idle connections. It has no lock, which a fork could copy while it is held."""

    def __init__(self, url: str, tls: Tls) -> None:
        if _checks.text("A URL", url).count("://") > 1:
            raise ValueError("Give several URLs as a list, not in one string.")
        if "@" in url:
            raise ValueError("A URL must not contain a login. Give user and password as arguments.")
        parts = urlsplit(url)
        if parts.scheme not in ("http", "https") or not parts.hostname or parts.query or parts.fragment:
            raise ValueError("Each URL must have the form http://HOST:PORT or https://HOST:PORT.")
        if parts.scheme == "http" and tls.files:
            raise ValueError(f"{min(tls.files)} has no effect on {url}. Use https.")
        self.url = url
        self._tls = tls if parts.scheme == "https" else None
        try:
            if self._tls:
                self._tls.context()
        except OSError as error:
            raise ValueError(str(error)) from None
        self._host = parts.hostname.encode("idna").decode()
        self._port = parts.port or (443 if self._tls else 80)
        self._authority = parts.netloc if parts.netloc.isascii() else f"{self._host}:{self._port}"
        self._prefix = quote(parts.path.rstrip("/"), safe="/%:")
        self._idle: deque[Connection] = deque()
        self._connect_seconds = CONNECT_SECONDS_FIRST

    def encode(self, method: str, path: str, body: bytes, login: str | None) -> bytes:
        """The body is JSON, or empty."""
        if UNFIT_FOR_URLS.search(path):
            raise ValueError(f"{path!r} cannot be a part of a URL.")
        head = f"{method} {self._prefix}{path} HTTP/1.1\r\nHost: {self._authority}\r\nUser-Agent: {AGENT}\r\n"
        if login:
            head += f"Authorization: {login}\r\n"
        if body:
            head += "Content-Type: application/json\r\n"
        if method != "GET":
            head += f"Content-Length: {len(body)}\r\n"
        return f"{head}\r\n".encode() + body

    def exchange(self, request: bytes, head_deadline: float, deadline: float) -> Response | KontikiError:
        connection = None
        try:
            connection = self._reuse() or self._connect(head_deadline)
            answer = connection.exchange(request, head_deadline, deadline)
        except BaseException as error:
            if connection is not None:
                connection.close()
            if not isinstance(error, OSError):
                raise
            self.close()  # what has ended one connection has often ended all
            return self._explain(error, was_connected=connection is not None)
        if len(self._idle) < IDLE_CONNECTIONS_MAX:
            self._idle.append(connection)
        else:
            connection.close()
        return answer

    def close(self) -> None:
        while connection := self._pop_idle():
            connection.close()

    def _connect(self, deadline: float) -> Connection:
        tls = self._tls.context() if self._tls else None
        began = clock()
        timeout = max(min(self._connect_seconds, deadline - began), 0.001)
        try:
            connected = socket.create_connection((self._host, self._port), timeout)
        except TimeoutError:  # the link may be slow
            self._connect_seconds = min(2 * self._connect_seconds, CONNECT_SECONDS_MAX)
            raise
        if clock() - began < CONNECT_SECONDS_FIRST:
            self._connect_seconds = CONNECT_SECONDS_FIRST
        return Connection(connected, self._host, tls, deadline)

    def _explain(self, error: OSError, *, was_connected: bool) -> KontikiError:
        if isinstance(error, ssl.SSLCertVerificationError):
            return KontikiError(f"The certificate of {self.url} is not trusted: {error.verify_message}. Check ca_file.")
        if isinstance(error, ssl.SSLError) and CERTIFICATE_ALERT.search(str(error)):
            return KontikiError(f"{self.url} needs a client certificate that it trusts: {error.reason}. "
                                "Check cert_file and key_file.")
        hint = ". That port is usually for Kafka's clients. Use the HTTP port, by default 9094."
        failure = Unavailable(f"{self.url} has not answered: {error}{hint if self._port == KAFKA_PORT else ''}")
        failure.may_have_effect = was_connected
        return failure

    def _reuse(self) -> Connection | None:
        while (connection := self._pop_idle()) and not connection.is_reusable():
            connection.close()
        return connection

    def _pop_idle(self) -> Connection | None:
        try:
            return self._idle.pop()
        except IndexError:
            return None
