"""Stands between a library and a real broker. It records the requests, and disturbs them on demand."""
import contextlib
import http.server
import threading
import time
from collections import namedtuple

from _http import Http

Seen = namedtuple("Seen", "time path body fate")
SILENCE, CUT_ANSWER, OLD_BROKER = "silence", "cut answer", "old broker"
OLD_ANSWERS = {  # of version 0.3.3, by a part of the request's line
    "/add ": (404, b"Not found"),
    "PUT /api/schedules/": (405, b'{"error_code":40501,"message":"This path takes GET, DELETE."}'),
    "&worker=": (400, rb'{"error_code":40001,"message":"The parameter \"worker\" is unknown."}'),
    "&spare=": (400, rb'{"error_code":40001,"message":"The parameter \"spare\" is unknown."}'),
}


class Proxy(http.server.ThreadingHTTPServer):
    """fate(path) gives None to pass a request on, a status to refuse it, the bytes of an answer, or a constant."""

    request_queue_size = 128

    def __init__(self, broker):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.broker = Http(broker)
        self.fate = lambda path: None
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
        fate = self.server.fate(self.path)
        self.server.requests.append(Seen(time.monotonic(), self.path, body, fate))
        self.close_connection = fate in (SILENCE, CUT_ANSWER)
        if fate == SILENCE:
            self.rfile.read()
            return
        if isinstance(fate, bytes):
            self.close_connection = True
            for first in range(0, len(fate), 3):
                self.wfile.write(fate[first:first + 3])
                time.sleep(0.002)
            return
        old = [answer for part, answer in OLD_ANSWERS.items() if fate == OLD_BROKER and part in self.requestline]
        status, text = fate, b"<html>refused</html>"
        if old:
            status, text = old[0]
        elif fate in (None, CUT_ANSWER, OLD_BROKER):
            media_type = self.headers.get("Content-Type", "application/json")
            with self.server.broker.open(self.command, self.path, body, Content_Type=media_type) as answer:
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
