"""A bucket and the servers that give out its keys, on the loopback. The bucket checks signatures and checksums."""
import base64
import hashlib
import hmac
import os
import re
import socket
import ssl
import threading
from collections.abc import Callable
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from unittest import mock
from urllib.parse import parse_qsl, quote, urlsplit

from _cluster import free_ports
from _commands import CommandTest

KEY, SECRET = "KEY1", "se/cr+et"
PLACE = "s3://safe/site/one"
PAGE = 2  # names in one answer of a listing
Answer = tuple[int, bytes] | None  # None closes the connection


def error(status: int, code: str) -> Answer:
    return status, f"<Error><Code>{code}</Code><Message>As the test wants.</Message></Error>".encode()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Any

    def serve(self) -> None:
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        answer = self.server.answer(self)
        if answer is None:
            self.close_connection = True
            self.connection.shutdown(socket.SHUT_RDWR)
            return
        self.send_response(answer[0])
        self.send_header("Content-Length", str(len(answer[1])))
        self.end_headers()
        self.wfile.write(answer[1])

    do_GET = do_PUT = do_POST = do_DELETE = serve

    def handle(self) -> None:
        with suppress(ConnectionError, ssl.SSLError):  # tests kill the clients
            super().handle()

    def log_message(self, *_: Any) -> None:
        pass


class Mock(ThreadingHTTPServer):
    def __init__(self, answer: Callable[[Any], Answer], tls: ssl.SSLContext | None = None) -> None:
        port, = free_ports(1)
        super().__init__(("127.0.0.1", port), Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.answer, self.url = answer, f"{'https' if tls else 'http'}://127.0.0.1:{port}"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()


class Bucket(Mock):
    """The bucket "safe". `trouble` gets each request and a function that serves it, and returns the answer."""

    def __init__(self, tls: ssl.SSLContext | None = None) -> None:
        super().__init__(lambda request: self.trouble(request, lambda: self.serve(request)), tls)
        self.trouble: Callable[[Any, Callable[[], Answer]], Answer] = lambda _, serve: serve()
        self.objects: dict[str, bytes] = {}
        self.keys: dict[str, tuple[str, str | None]] = {KEY: (SECRET, None)}  # the secret and the token
        self.used: list[str] = []  # the key of each accepted request

    def mend(self) -> None:
        self.trouble = lambda _, serve: serve()

    def refusal(self, request: Any) -> Answer:
        fields = dict(re.findall(r"(\w+)=([^, ]+)", request.headers["Authorization"]))
        key, *scope = fields["Credential"].split("/")
        if key not in self.keys:
            return error(403, "InvalidAccessKeyId")
        secret, token = self.keys[key]
        if request.headers["x-amz-security-token"] != token:
            return error(400, "ExpiredToken")
        url, names = urlsplit(request.path), fields["SignedHeaders"].split(";")
        query = "&".join(f"{name}={quote(value, safe='')}" for name, value in sorted(parse_qsl(url.query, True)))
        canonical = "\n".join([request.command, url.path, query, *(f"{one}:{request.headers[one]}" for one in names),
                               "", ";".join(names), hashlib.sha256(request.body).hexdigest()])
        signature = f"AWS4{secret}".encode()
        for part in *scope, "\n".join(["AWS4-HMAC-SHA256", request.headers["x-amz-date"], "/".join(scope),
                                       hashlib.sha256(canonical.encode()).hexdigest()]):
            signature = hmac.digest(signature, part.encode(), "sha256")
        unsigned = {name.lower() for name in request.headers if name.lower().startswith("x-amz-")} - set(names)
        if signature.hex() != fields["Signature"] or unsigned:
            return error(403, "SignatureDoesNotMatch")
        self.used.append(key)
        return None

    def serve(self, request: Any) -> Answer:
        url = urlsplit(request.path)
        if refusal := self.refusal(request):
            return refusal
        if not url.path.startswith("/safe/"):
            return error(404, "NoSuchBucket")
        name = url.path.removeprefix("/safe/")
        if request.command == "PUT":
            if request.headers["Content-MD5"] != base64.b64encode(hashlib.md5(request.body).digest()).decode():
                return error(400, "InvalidDigest")
            self.objects[name] = request.body
            return 200, b""
        if request.command == "DELETE":
            self.objects.pop(name, None)
            return 204, b""
        if not name:
            return 200, self.listing(dict(parse_qsl(url.query, True))).encode()
        body = self.objects.get(name)
        if body is None:
            return error(404, "NoSuchKey")
        if part := re.fullmatch(r"bytes=(\d+)-(\d+)", request.headers.get("Range", "")):
            first, last = map(int, part.groups())
            return (206, body[first:last + 1]) if first < len(body) else error(416, "InvalidRange")
        return 200, body

    def listing(self, query: dict[str, str]) -> str:
        prefix, after = query["prefix"], query.get("continuation-token", "").removeprefix("a+b= ")
        objects = dict(self.objects)
        names = {name for name in objects if name.startswith(prefix)}
        if "delimiter" in query:
            names = {prefix + "".join(name.removeprefix(prefix).partition("/")[:2]) for name in names}
        left = sorted(name for name in names if name > after)
        rows = "".join(f"<CommonPrefixes><Prefix>{name}</Prefix></CommonPrefixes>" if name.endswith("/") else
                       f"<Contents><Key>{name}</Key><Size>{len(objects[name])}</Size></Contents>"
                       for name in left[:PAGE])
        more = f"<NextContinuationToken>a+b= {left[PAGE - 1]}</NextContinuationToken>" if left[PAGE:] else ""
        return f"<ListBucketResult><IsTruncated>{str(bool(more)).lower()}</IsTruncated>{more}{rows}</ListBucketResult>"


class BucketTest(CommandTest):
    """Commands and brokers find the bucket and its keys in their variables."""

    def setUp(self) -> None:
        super().setUp()
        self.bucket = Bucket()
        self.addCleanup(self.bucket.close)
        self.set_variables(AWS_ACCESS_KEY_ID=KEY, AWS_SECRET_ACCESS_KEY=SECRET)

    def set_variables(self, **variables: str) -> None:
        others = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        own = {"AWS_ENDPOINT_URL": self.bucket.url, **variables}
        self.enterContext(mock.patch.dict(os.environ, others | own, clear=True))

    def start(self, *options: str) -> Any:
        """Goes on with a new cluster of one broker."""
        brokers = self.use(*self.cluster(len(self.brokers) + 1, options=options))
        return brokers[0]
