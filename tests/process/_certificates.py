"""Certificates for brokers and clients, made by the program openssl, and settings of clients that go with them."""
import subprocess
from pathlib import Path


class Certificates:
    """Files in a folder: NAME.pem and NAME.key."""

    def __init__(self, folder):
        self.folder = Path(folder)

    def file(self, name):
        return str(self.folder / f"{name}.pem")

    def key(self, name):
        return str(self.folder / f"{name}.key")

    def make_authority(self, name):
        self.run("req", "-x509", *self.new_key(name), "-out", self.file(name), "-days", "30", "-subj", f"/CN={name}",
                 "-addext", "keyUsage=critical,keyCertSign,cRLSign")

    def make(self, name, authority, days=30, hosts="DNS:localhost,IP:127.0.0.1", more_subject=""):
        """By default for this machine, under both its names."""
        request, names = self.folder / f"{name}.csr", self.folder / "names"
        names.write_text(f"subjectAltName={hosts}\nauthorityKeyIdentifier=keyid\n")
        self.run("req", *self.new_key(name), "-out", request, "-subj", f"/CN={name}{more_subject}")
        self.run("x509", "-req", "-in", request, "-CA", self.file(authority), "-CAkey", self.key(authority),
                 "-CAcreateserial", "-days", str(days), "-extfile", names, "-out", self.file(name))

    def new_key(self, name):
        return "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", self.key(name)

    @staticmethod
    def run(*words):
        done = subprocess.run(["openssl", *map(str, words)], capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"openssl {words}: {done.stderr}"


def client_settings(authority, user, password, mechanism="SCRAM-SHA-256"):
    """Those of librdkafka."""
    return {"security.protocol": "SASL_SSL", "ssl.ca.location": authority, "sasl.mechanism": mechanism,
            "sasl.username": user, "sasl.password": password}


def write_settings(path, settings):
    Path(path).write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    return str(path)
