"""`server --check` finds a certificate that other brokers would refuse."""
import subprocess
import unittest

from _cluster import wait_until
from _commands import USAGE, CommandTest

KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"


class PeerCertificateCheck(CommandTest):
    def openssl(self, line):
        subprocess.run(["openssl", *line.split()], cwd=self.home, check=True, capture_output=True)

    def issue(self, name, by, extension, days=90):
        (self.home / "extensions").write_text(extension)
        self.openssl(f"req {KEY} -keyout {name}.key -out csr -subj /CN={name}")
        self.openssl(f"x509 -req -in csr -CA {by}.pem -CAkey {by}.key -days {days} -extfile extensions -out {name}.pem")

    def flags(self, ca="root"):
        return (f"--peer-tls-certificate={self.home}/peer.pem --peer-tls-key={self.home}/peer.key "
                f"--peer-tls-ca={self.home}/{ca}.pem")

    def test_uses_dates_and_chains(self):
        both = "extendedKeyUsage=serverAuth,clientAuth"
        self.openssl(f"req -x509 {KEY} -keyout root.key -out root.pem -days 365 -subj /CN=root")
        self.issue("middle", "root", "basicConstraints=CA:TRUE")
        for by, extension, days, advice in (("root", "extendedKeyUsage=serverAuth", 90, both),
                                            ("root", "extendedKeyUsage=clientAuth", 90, both),
                                            ("root", "keyUsage=keyEncipherment", 90, "digitalSignature"),
                                            ("root", both, 0, "has expired"), ("middle", both, 90, "intermediate")):
            self.issue("peer", by, extension, days)
            self.fails("server --check " + self.flags(), USAGE, advice)
        broker = self.one_broker(*self.flags().split())
        wait_until("a running broker warns", lambda: "other brokers would refuse" in broker.log_text())
        self.do("server --check " + self.flags("middle"))
        with open(self.home / "peer.pem", "a") as chain:
            chain.write((self.home / "middle.pem").read_text())
        self.do("server --check " + self.flags())


if __name__ == "__main__":
    unittest.main()
