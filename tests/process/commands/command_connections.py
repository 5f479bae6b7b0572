"""How commands reach a cluster: lists of brokers, brokers that hang, and the checks of TLS."""
import os
import pty
import socket
import subprocess
import unittest
from pathlib import Path

from _certificates import Certificates, write_settings
from _cluster import KONTIKI, ProcessTest, die_with_parent, free_ports

USAGE, UNREACHABLE = 2, 3


class Connections(ProcessTest):
    def test_one_broker_of_the_list_is_enough(self):
        broker = self.one_broker()
        nowhere, = free_ports(1)
        with socket.create_server(("127.0.0.1", 0)) as silent:
            hanging = f"127.0.0.1:{silent.getsockname()[1]}"
            for brokers in (f"{hanging},{broker.kafka}", f"127.0.0.1:{nowhere}, {broker.kafka}",
                            f"PLAINTEXT://{broker.kafka}"):
                with self.subTest(brokers):
                    self.assertEqual(self.kontiki("topic", "list", "-b", brokers), "no topics\n")
        code, _, err = self.try_kontiki("topic", "list", "-b", "127.0.0.1:port")
        self.assertEqual((code, "must be HOST:PORT" in err), (USAGE, True), err)

    def test_a_connection_that_ends_during_a_question_is_made_again(self):
        broker = self.one_broker()
        self.kontiki("topic", "create", "t", "-b", broker.kafka)
        environment = {**os.environ, "XDG_CONFIG_HOME": self.folder}
        subprocess.run([KONTIKI, "profile", "add", "here", "-b", broker.kafka], env=environment, check=True,
                       capture_output=True)
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        with subprocess.Popen([KONTIKI, "topic", "delete", "t", "--profile", "here"], env=environment, stdin=terminal,
                              stderr=terminal, stdout=subprocess.PIPE, text=True,
                              preexec_fn=die_with_parent) as deleting:
            os.close(terminal)
            asked = b""
            while b"[y/N]" not in asked:
                asked += os.read(keyboard, 1000)
            broker.kill()
            broker.start()
            broker.wait_ready()
            os.write(keyboard, b"y\n")
            self.assertEqual((deleting.stdout.read(), deleting.wait()), ("deleted topic t\n", 0))

    def test_a_certificate_must_be_trusted_and_name_the_host(self):
        made, folder = Certificates(self.folder), Path(self.folder)
        made.make_authority("ca")
        made.make_authority("other-ca")
        made.make("elsewhere", "ca", hosts="DNS:elsewhere.invalid")
        broker = self.one_broker("--tls-certificate", made.file("elsewhere"), "--tls-key", made.key("elsewhere"))

        def attempt(settings):
            file = write_settings(folder / "client.conf", {"security.protocol": "SSL", **settings})
            return self.try_kontiki("topic", "list", "-b", broker.kafka, "-F", file)
        trusted = {"ssl.ca.location": made.file("ca")}
        untrusted = {"ssl.ca.location": made.file("other-ca")}
        for settings, expected, words in ((untrusted, UNREACHABLE, "certificate verify failed"),
                                          (trusted, UNREACHABLE, "mismatch"),
                                          ({"ssl.ca.location": made.file("missing")}, USAGE, "missing.pem"),
                                          ({**trusted, "ssl.endpoint.identification.algorithm": "none"}, 0, ""),
                                          ({"enable.ssl.certificate.verification": "false"}, 0, "")):
            with self.subTest(settings):
                code, _, err = attempt(settings)
                self.assertEqual((code, words in err), (expected, True), err)


if __name__ == "__main__":
    unittest.main()
