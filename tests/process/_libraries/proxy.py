"""Stands between a library and a real broker. It records the requests, and disturbs them on demand."""
import contextlib
import http.server
import re
import threading
import time
from collections import namedtuple

from _http import Http

Seen = namedtuple("Seen", "time path body fate")
SILENCE, CUT_ANSWER = "silence", "cut answer"
OLD_BROKER = "old broker"  # it answers as 0.7.0 does
LATER_LIBRARY = "later library"  # the broker gets the version 99.0.0 in place of the library's
UNKNOWN_PARAMETER = b'{"error_code":40001,"message":"The parameter \\"%s\\" is unknown. This request takes: none."}'


class Proxy(http.server.ThreadingHTTPServer):
    """fate(path) gives None to pass a request on, a status to refuse it, the bytes of an answer, or a constant."""

    request_queue_size = 128

    def __init__(self, broker):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.broker = Http(broker)
        self.fate = lambda path: None
        self.fate_by_body = lambda body: None
        self.requests = []
        threading.Thread(target=self.serve_forever, args=(0.1,), daemon=True).start()

    def seen(self, part):
        return [request for request in self.requests if part in request.path]


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        with contextlib.suppress(ConnectionError):  # a library gives requests up, and tests kill workers
            super().handle()

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        fate = self.server.fate_by_body(body) or self.server.fate(self.path)
        self.server.requests.append(Seen(time.monotonic(), self.path, body, fate))
        self.close_connection = fate in (SILENCE, CUT_ANSWER)
        if fate == SILENCE:
            self.rfile.read()
            return
        if isinstance(fate, bytes):
            self.close_connection = True
            # On a slow machine the rest comes in one piece, because a first attempt has only a second.
            rest, ends = fate, time.monotonic() + 0.2
            while len(rest) > 3 and time.monotonic() < ends:
                self.wfile.write(rest[:3])
                rest = rest[3:]
                time.sleep(0.002)
            self.wfile.write(rest)
            return
        status, text = fate, b"<html>refused</html>"
        path = re.sub("library=[^&]*", "library=99.0.0", self.path) if fate == LATER_LIBRARY else self.path
        if fate == OLD_BROKER:
            status, text = 400, UNKNOWN_PARAMETER % re.search(r"\?(\w+)", path)[1].encode()
        elif fate in (None, CUT_ANSWER, LATER_LIBRARY):
            media_type = self.headers.get("Content-Type", "application/json")
            with self.server.broker.open(self.command, path, body, Content_Type=media_type) as answer:
                status, text = answer.status, answer.read()
        self.send_response(status)
        if any(route in self.path for route in ("/extend", "/accept")):  # a lock cannot wait
            self.send_header("Retry-After", "3600")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text[:5] if fate == CUT_ANSWER else text)

    do_POST = do_PUT = do_PATCH = do_DELETE = do_GET

    def log_message(self, *_):
        pass
