"""The TypeScript library's calls with dead connections, client certificates and few permissions."""
import os
import socket
import unittest
from pathlib import Path

from _certificates import Certificates, write_settings
from _http import Http
from _node_workers import NodeTest


class NodeCalls(NodeTest):
    def test_calls(self):
        self.serve()
        self.run_each("calls")
        dead = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=0))
        self.enterContext(socket.create_connection(dead.getsockname()))  # with a full backlog, it answers no SYN
        self.start("driven", "deadAddress", f"http://127.0.0.1:{dead.getsockname()[1]}").ends()

    def test_client_certificates(self):
        made = Certificates(self.folder)
        made.make_authority("ca")
        made.make_authority("other")
        made.make("stranger", "other")
        made.make("app", "ca")
        self.serve("--tls-certificate", made.file("app"), "--tls-key", made.key("app"),
                   "--tls-client-ca", made.file("ca"))
        self.start("driven", "certificates").ends()
        self.start("driven", "renewedCertificate", node=("node", "--use-system-ca"),
                   env={**os.environ, "SSL_CERT_FILE": made.file("ca")}).ends()

    def test_an_unchanged_ensure_needs_no_permission_to_alter(self):
        users = Path(self.folder, "users")
        users.write_text("admin:secret\n")
        self.serve("--users", users, "--acls", "true")
        admin = Http(self.brokers[0], "admin:secret")
        login = Path(self.folder, "admin.conf")
        write_settings(login, {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN",
                               "sasl.username": "admin", "sasl.password": "secret"})
        self.kontiki("user", "add", "app", "-F", str(login), "-b", self.addresses(self.brokers), stdin="secret\n")
        for resource, operation in (("topic", "create"), ("topic", "read"), ("topic", "write"), ("group", "read")):
            admin.post("/api/rules", {"user": "app", "host": "*", "resource": resource, "name": "*",
                                      "is_prefix": False, "allow": True, "operation": operation})
        self.assertIn("describe-configs", self.start("driven", "leastRights").ends().log())


if __name__ == "__main__":
    unittest.main()
