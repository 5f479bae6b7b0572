"""An identity provider on the loopback, which publishes keys and issues tokens. The program openssl signs them."""
import base64
import http.server
import json
import ssl
import subprocess
import threading
import time
from pathlib import Path
from urllib.parse import quote

from _cluster import free_ports

SECRET = "s3cret: of the client"
KINDS = {"RS256": ("RSA",), "PS256": ("RSA",),
         "ES256": ("EC", "-pkeyopt", "ec_paramgen_curve:P-256"), "EdDSA": ("ed25519",)}


def base64url(data):
    return base64.urlsafe_b64encode(data if isinstance(data, bytes) else json.dumps(data).encode()).decode().rstrip("=")


def openssl(*words):
    return subprocess.run(["openssl", *map(str, words)], capture_output=True, check=True).stdout


class Key:
    def __init__(self, folder, name, algorithm):
        self.name, self.algorithm, self.file = name, algorithm, Path(folder) / f"{name}.signing"
        openssl("genpkey", "-algorithm", *KINDS[algorithm], "-out", self.file)
        der = openssl("pkey", "-in", self.file, "-pubout", "-outform", "DER")  # the numbers are at its end
        if algorithm == "ES256":
            self.public = {"kty": "EC", "crv": "P-256", "x": base64url(der[-64:-32]), "y": base64url(der[-32:])}
        elif algorithm == "EdDSA":
            self.public = {"kty": "OKP", "crv": "Ed25519", "x": base64url(der[-32:])}
        else:
            self.public = {"kty": "RSA", "n": base64url(der[-261:-5]), "e": base64url(der[-3:])}
        self.public.update(kid=name, alg=algorithm)

    def sign(self, claims, **header):
        text = base64url({"alg": self.algorithm, "kid": self.name, **header}) + "." + base64url(claims)
        signed = self.file.with_suffix(f".{threading.get_ident()}")
        signed.write_text(text)
        pss = ("-pkeyopt", "rsa_padding_mode:pss", "-pkeyopt", "rsa_pss_saltlen:32")
        options = {"EdDSA": (), "PS256": ("-digest", "sha256", *pss)}
        signature = openssl("pkeyutl", "-sign", "-rawin", "-inkey", self.file, "-in", signed,
                            *options.get(self.algorithm, ("-digest", "sha256")))
        if self.algorithm == "ES256":  # two numbers in DER
            r, s = signature[4:4 + signature[3]], signature[6 + signature[3]:]
            signature = b"".join(int.from_bytes(number, "big").to_bytes(32, "big") for number in (r, s))
        return f"{text}.{base64url(signature)}"


class Provider:
    """Its one client is "billing", in the group "ops"."""

    def __init__(self, folder, certificate=None):
        """certificate: the files of a certificate and its key, for HTTPS."""
        self.port, = free_ports(1)
        self.issuer = f"http{'s' if certificate else ''}://127.0.0.1:{self.port}"
        self.keys = [Key(folder, "first", "ES256")]
        self.lifetime = 3600
        self.paths = []
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", self.port), self.handler())
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*certificate)
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def stop(self):
        self.server.shutdown()
        self.server.server_close()

    def key_set(self):
        return {"keys": [key.public for key in self.keys]}

    def claims(self, **changes):
        now = time.time()
        return {"iss": self.issuer, "aud": "kontiki", "sub": "billing", "groups": ["ops"], "iat": int(now),
                "exp": now + self.lifetime, **changes}

    def token(self, **changes):
        return self.keys[-1].sign(self.claims(**changes))

    def answer(self, path, authorization):
        self.paths.append(path)
        if path == "/.well-known/openid-configuration":
            return 200, {"issuer": self.issuer, "jwks_uri": self.issuer + "/keys"}
        if path == "/keys":
            return 200, self.key_set()
        if authorization == "Basic " + base64.b64encode(f"billing:{quote(SECRET)}".encode()).decode():
            return 200, {"access_token": self.token()}
        return 401, {"error": "invalid_client"}

    def handler(self):
        provider = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                status, body = provider.answer(self.path, self.headers.get("Authorization"))
                self.send_response(status)
                self.send_header("Content-Length", str(len(json.dumps(body))))
                self.end_headers()
                self.wfile.write(json.dumps(body).encode())

            do_POST = do_GET

            def log_message(self, *_):
                pass

        return Handler
