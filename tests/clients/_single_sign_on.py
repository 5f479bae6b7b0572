"""Java, librdkafka, kafkajs and Kontiki's commands log in with the tokens of npm's oidc-provider."""
import base64
import http.client
import json
import os
import subprocess
import sys
import time
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "process"))

import _java  # noqa: E402
import _npm  # noqa: E402
from _certificates import write_settings  # noqa: E402
from _cluster import HANG_SECONDS, KONTIKI, die_with_parent, free_ports, wait_until  # noqa: E402
from _commands import CommandTest  # noqa: E402
from _http import Http  # noqa: E402

PROVIDER = _npm.FOLDER.parent / "provider"
TOKEN_SECONDS, SKEW_SECONDS = 10, 3
CLOSED = "did not log in again"


def secret_of(client):
    return f"secret-of-{client}"


def token_of(port, client):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=HANG_SECONDS)
    login = base64.b64encode(f"{client}:{secret_of(client)}".encode()).decode()
    connection.request("POST", "/token", "grant_type=client_credentials",
                       {"Authorization": f"Basic {login}", "Content-Type": "application/x-www-form-urlencoded"})
    answer = json.load(connection.getresponse())
    connection.close()
    return answer["access_token"]


class SingleSignOn(CommandTest):
    @classmethod
    def setUpClass(cls):
        _npm.install()
        _npm.install(HERE / "provider", PROVIDER)

    def setUp(self):
        super().setUp()
        self.port = self.start_provider()
        self.url = f"http://127.0.0.1:{self.port}/token"
        self.use_secured_broker("--oauth-issuer", f"http://127.0.0.1:{self.port}", "--oauth-audience", "kontiki",
                                "--oauth-clock-skew", f"{SKEW_SECONDS}s", "--group.initial.rebalance.delay.ms", "0")
        self.broker, = self.brokers
        allow = "acl allow Group:readers read --topic t --group g"
        wait_until("rules may name groups", lambda: self.attempt(allow)[0] == 0)
        self.do("produce t", stdin="first message\n")

    def start(self, words, text, **environment):
        """Waits for the text in its output. Returns the process and the file of the output."""
        output = self.home / f"output-{time.monotonic_ns()}"
        with open(output, "wb") as file:
            process = subprocess.Popen(words, stdout=file, stderr=file, env={**os.environ, **environment},
                                       preexec_fn=die_with_parent)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        self.wait_for(output, text)
        return process, output

    def wait_for(self, output, text):
        try:
            wait_until(f"the output has '{text}'", lambda: text in output.read_text(), HANG_SECONDS)
        except AssertionError as error:
            self.fail(f"{error}:\n{output.read_text()[-3000:]}")

    def start_provider(self):
        port, = free_ports(1)
        self.start([_npm.NODE, HERE / "provider" / "provider.cjs", str(port), str(TOKEN_SECONDS)], "listening",
                   NODE_PATH=PROVIDER / "node_modules")
        return port

    def check(self, reader, logs_in_again=True, **environment):
        """reader(client): the words of a program that prints the messages of t."""
        process, output = self.start(reader("billing"), "first message", **environment)
        time.sleep(TOKEN_SECONDS + SKEW_SECONDS + 1)
        self.do("produce t", stdin="second message\n")
        self.wait_for(output, "second message")
        process.kill()
        self.assertEqual(CLOSED not in self.broker.log_text(), logs_in_again, self.broker.log_text())
        self.start(reader("mailer"), 'the token is for the audience ["mail"]', **environment)

    def settings_of(self, client):
        return write_settings(self.home / "client.conf", {
            "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER", "sasl.oauthbearer.method": "oidc",
            "sasl.oauthbearer.token.endpoint.url": self.url, "sasl.oauthbearer.client.id": client,
            "sasl.oauthbearer.client.secret": secret_of(client)})

    def java_settings_of(self, client):
        package = "org.apache.kafka.common.security.oauthbearer"
        return write_settings(self.home / "client.properties", {
            "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER",
            "sasl.oauthbearer.token.endpoint.url": self.url,
            "sasl.login.callback.handler.class": f"{package}.OAuthBearerLoginCallbackHandler",
            "sasl.jaas.config": f'{package}.OAuthBearerLoginModule required clientId="{client}" '
                                f'clientSecret="{secret_of(client)}";'})

    def test_java(self):
        if _java.why_missing():
            self.skipTest(_java.why_missing())
        tool = ["java", *_java.OPTIONS, f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={self.url}",
                "-cp", _java.kafka.class_path(), HERE / "provider" / "JavaReader.java"]
        self.check(lambda client: [*tool, self.broker.kafka, self.java_settings_of(client)])

    def test_newest_librdkafka(self):
        if _npm.why_missing(_npm.NEWEST_LIBRDKAFKA):
            self.skipTest(_npm.why_missing(_npm.NEWEST_LIBRDKAFKA))
        self.check(lambda client: ["kcat", "-b", self.broker.kafka, "-F", self.settings_of(client), "-uCt", "t"],
                   LD_LIBRARY_PATH=_npm.MODULES / _npm.NEWEST_LIBRDKAFKA / "build" / "deps")

    def test_kafkajs(self):
        self.check(lambda client: [_npm.NODE, HERE / "provider" / "kafkajs_reader.cjs", self.broker.kafka,
                                   self.url, client, secret_of(client)], NODE_PATH=_npm.MODULES)

    def test_commands_with_the_settings_of_java(self):
        """They consume with the system's librdkafka, which can log in again from 2.2 on."""
        version = subprocess.check_output(["pkg-config", "--modversion", "rdkafka"], text=True)
        self.check(lambda client: [KONTIKI, "consume", "t", "--group", "g", "--from", "beginning",
                                   "-b", self.broker.kafka, "-F", self.java_settings_of(client)],
                   logs_in_again=[int(part) for part in version.split(".")[:2]] >= [2, 2])

    def test_algorithms_and_refusals(self):
        def verdict(token):
            status, answer = Http(self.broker, headers={"Authorization": f"Bearer {token}"}).ask("GET", "/api/session")
            return answer["user"] if status == 200 else answer["message"]

        early = token_of(self.port, "billing")
        for client in ("billing", "pss", "ecdsa", "edwards"):
            self.assertEqual(verdict(token_of(self.port, client)), client)
        self.assertIn('algorithm "HS256"', verdict(token_of(self.port, "hmac")))
        self.assertIn("has the issuer", verdict(token_of(self.start_provider(), "billing")))
        wait_until("the token is refused", lambda: "expired" in verdict(early), every=0.5)


if __name__ == "__main__":
    unittest.main()
