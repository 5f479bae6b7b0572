"""A mirror reaches its source with TLS and a login, and nothing shows the password."""
import json
import shutil
import unittest
from pathlib import Path

from _certificates import Certificates, client_settings, write_settings
from _commands import REFUSED, USAGE
from _http import Http
from _mirrors import MirrorTest
from _provider import SECRET, Provider

FIRST, SECOND = "first-pa55word", "second-pa55word"


class MirrorLogins(MirrorTest):
    def setUp(self):
        super().setUp()
        (self.home / "users").write_text("admin:secret\n")
        self.made = Certificates(self.folder)
        self.made.make_authority("ca")
        self.made.make("broker", "ca")

    def config(self, settings):
        return write_settings(self.home / "source.conf", settings)

    def test_tls_a_password_and_its_replacement(self):
        made = self.made
        made.make("puller", "ca")
        made.make_authority("other")
        self.start_source(options=("--users", str(self.home / "users"), "--acls", "true", "--tls-certificate",
                                   made.file("broker"), "--tls-key", made.key("broker"),
                                   "--tls-client-ca", made.file("ca")))
        identity = {"ssl.certificate.location": made.file("puller"), "ssl.key.location": made.key("puller")}
        self.source_at += ("-F", write_settings(self.home / "admin.conf",
                                                {**client_settings(made.file("ca"), "admin", "secret"), **identity}))
        target, = self.start_target(options=("--audit-log", str(self.home / "audit")))
        with self.source():
            self.do("user add copier", stdin=FIRST + "\n")
            self.do("acl allow copier read,describe-configs --topic open")
            self.do("acl allow copier describe,describe-configs --topic closed")
            for topic in ("open", "closed"):
                self.do(f"produce {topic}", stdin="one\n")

        def config(password, authority=made.file("ca")):
            return self.config({**client_settings(authority, "copier", password), **identity})
        create = f"mirror create old --from {self.source_at[1]} --from-config"
        self.fails(f"{create} {config('wrong')}", REFUSED, "SASL authentication error")
        self.fails(f"{create} {config(FIRST, made.file('other'))}", REFUSED, "certificate verify failed")
        self.fails(f"{create} {config(FIRST, made.key('ca'))}", USAGE, "cannot use the authorities")
        authority = shutil.copy(made.file("ca"), self.home / "gone.pem")
        self.do(f"{create} {config(FIRST, authority)}")
        Path(authority).unlink()
        self.await_copy("open")
        self.await_topic("closed", "denied")

        target.kill()
        with self.source():
            self.do("user add copier", stdin=SECOND + "\n")
            self.do("produce open", stdin="two\n")
        target.start()
        target.wait_ready()
        self.await_status("the login is refused", lambda found: found["state"] == "login_refused")
        self.assertIn("(login_refused)", self.logs())
        self.fails("mirror promote old", REFUSED, "refuses the connection")
        self.do(f"mirror alter old --from-config {config(SECOND)}")
        self.await_copy("open")

        http = Http(target)
        by_http = {"security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-256", "sasl.username": "copier",
                   "sasl.password": SECOND, "ssl.ca.pem": Path(made.file("ca")).read_text() * 300,
                   "ssl.certificate.pem": Path(made.file("puller")).read_text(),
                   "ssl.key.pem": Path(made.key("puller")).read_text()}
        status, answer = http.ask("PATCH", "/api/mirrors/old", {"config": {**by_http, "ssl.ca.location": "ca.pem"}})
        self.assertEqual((status, "ssl.ca.location is unknown" in answer["message"]), (400, True))
        shown = [answer, http.must("PATCH", "/api/mirrors/old", {"config": by_http}),
                 http.get("/api/mirrors"), self.status()]
        self.do(f"backup {self.home}/backup --records")
        texts = [json.dumps(shown), self.logs(), target.get("/metrics")[1], (self.home / "audit").read_text(),
                 *(file.read_text() for file in (self.home / "backup").rglob("*") if file.is_file())]
        for text in texts:
            self.assertNotRegex(text, "pa55word|PRIVATE KEY")

    def test_the_status_names_no_hidden_topic(self):
        self.start_source()
        self.use_secured_broker()
        for topic in ("open", "secret"):
            self.do(f"produce {topic}", stdin="local\n")
            with self.source():
                self.do(f"produce {topic}", stdin="one\n")
        self.do("acl allow alice describe --cluster")
        self.do("acl allow alice describe --topic open")
        self.do("user add alice", stdin="wonderland\n")
        self.create_mirror()
        self.await_topic("secret", "name_taken")
        self.log_in("alice", "wonderland")
        self.assertEqual(list(self.status()["topics"]), ["open"])

    def test_the_brokers_fetch_their_own_tokens(self):
        provider = Provider(self.folder, (self.made.file("broker"), self.made.key("broker")))
        self.addCleanup(provider.stop)
        self.start_source(options=("--users", str(self.home / "users"), "--oauth-issuer", provider.issuer,
                                   "--oauth-audience", "kontiki", "--oauth-ca", self.made.file("ca")))
        self.start_target()

        def config(url, secret=SECRET):
            return self.config({"bootstrap.servers": self.source_at[1], "security.protocol": "SASL_PLAINTEXT",
                                "sasl.mechanism": "OAUTHBEARER", "sasl.oauthbearer.token.endpoint.url": url,
                                "sasl.oauthbearer.client.id": "billing", "sasl.oauthbearer.client.secret": secret,
                                "https.ca.location": self.made.file("ca")})
        url = provider.issuer + "/token"
        self.fails(f"mirror create old --from-config {config('file:token')}", USAGE, "fetch their own tokens")
        self.fails(f"mirror create old --from-config {config(url, 'wrong')}", REFUSED, "invalid_client")
        self.source_at += ("-F", config(url))
        with self.source():
            self.eventually("the source has the provider's keys", lambda: self.attempt("topic list")[0] == 0)
            self.do("produce orders", stdin="one\n")
        self.do(f"mirror create old --from-config {config(url)}")
        self.do("mirror promote old")
        self.assertEqual(self.values("orders"), ["one"])


if __name__ == "__main__":
    unittest.main()
