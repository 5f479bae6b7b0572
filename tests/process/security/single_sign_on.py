"""Logins with the tokens of an identity provider and with certificates, and the audit log."""
import json
import signal
import time
import unittest

from _certificates import Certificates, write_settings
from _cluster import HANG_SECONDS, UNREACHABLE, wait_until
from _commands import REFUSED, USAGE, CommandTest
from _http import Http
from _provider import SECRET, Key, Provider

FORBIDDEN = 40301


class SingleSignOn(CommandTest):
    def setUp(self):
        super().setUp()
        (self.home / "users").write_text("admin:secret\n")
        self.audit = self.home / "audit"
        self.secured = ("--users", str(self.home / "users"), "--acls", "true", "--audit-log", str(self.audit))

    def start_provider(self, certificate=None):
        self.provider = Provider(self.folder, certificate)
        self.addCleanup(self.provider.stop)
        self.trusting = ("--oauth-issuer", self.provider.issuer, "--oauth-audience", "kontiki",
                         "--oauth-clock-skew", "1s")

    def start(self, *options, node_ids=(1,)):
        """The group ops may use the topic t."""
        brokers = self.use(*self.make_brokers(*node_ids, options=(*self.secured, *self.trusting, *options)))
        for broker in brokers:
            broker.start()
        for broker in brokers:
            broker.wait_ready()
        self.log_in("admin", "secret")
        allow = "acl allow Group:ops all --topic t --group g --host 127.0.0.0/8"
        wait_until("rules may name groups", lambda: self.attempt(allow)[0] == 0)
        self.do(f"topic create t -p {len(brokers)}")
        return brokers

    def use_settings(self, settings):
        self.at = (*self.at[:2], "-F", write_settings(self.home / "client.conf", settings))

    def use_oauth(self, url, secret=SECRET):
        self.use_settings({"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER",
                           "sasl.oauthbearer.token.endpoint.url": url, "sasl.oauthbearer.client.id": "billing",
                           "sasl.oauthbearer.client.secret": secret})

    def use_token(self, token):
        (self.home / "token").write_text(token + "\n")
        self.use_oauth(f"file://{self.home}/token")

    @staticmethod
    def bearer(broker, token):
        return Http(broker, headers={"Authorization": "Bearer " + token})

    def verdict(self, broker, token):
        status, answer = self.bearer(broker, token).ask("GET", "/api/session")
        return answer["user"] if status == 200 else answer["message"]

    def logged(self, **fields):
        """The first line of the audit log that has these fields."""
        def find():
            lines = self.audit.read_text().split("\n")[:-1] if self.audit.exists() else []
            return next((event for event in map(json.loads, lines) if fields.items() <= event.items()), None)
        return wait_until(f"the audit log has {fields}", find)

    def test_commands_and_http_on_three_brokers(self):
        self.start_provider()
        brokers = self.start(node_ids=(1, 2, 3))
        rules = self.ask("acl list")
        self.assertEqual({(rule["user"], rule["host"]) for rule in rules}, {("Group:ops", "127.0.0.0/8")})
        self.use_oauth(self.provider.issuer + "/token")
        self.do("produce t", stdin="by a command\n")
        self.fails("topic create other", REFUSED, "AUTHORIZATION_FAILED")
        token = self.provider.token()
        for partition in range(3):  # two of them are led by other brokers
            place, = self.bearer(brokers[0], token).produce("t", ["http"], partition=partition)
            self.assertIsNone(place["error_code"])
        self.assertEqual(sorted(self.values("t")), ["a", "by", "command", "http", "http", "http"])
        guest = self.bearer(brokers[0], self.provider.token(groups=["guests"]))
        self.assertEqual(guest.code("GET", "/topics/t/messages"), FORBIDDEN)
        self.use_oauth(self.provider.issuer + "/token", "another secret")
        self.fails("topic list", REFUSED, "invalid_client")

        self.assertEqual(self.logged(event="login", mechanism="OAUTHBEARER")["groups"], ["ops"])
        self.assertEqual(self.logged(event="login", mechanism="Bearer")["user"], "billing")
        refused = self.logged(event="request_refused", request="CreateTopics", user="billing")
        self.assertIn({"operation": "create", "resource": "topic", "name": "other"}, refused["missing"])
        rule = self.logged(event="change", request="CreateAcls", errors=[])["details"]["request"]["creations"][0]
        self.assertEqual((rule["principal"], rule["operation"], rule["permission_type"]), ("Group:ops", "all", "allow"))

        self.log_in("admin", "secret")
        self.assertIn("removed 2 rules", self.do("acl remove Group:ops"))
        self.do("user add bob", stdin="bobs password\n")
        key = self.ask("user key add bob")
        self.logged(event="change", request="AccessKeys")
        written = self.audit.read_text() + "".join(broker.log_text() for broker in brokers)
        for secret in (*token.split(".")[1:], SECRET, "bobs password", key["secret"]):
            self.assertNotIn(secret, written)
        self.audit.rename(self.home / "audit.1")
        for broker in brokers:
            broker.process.send_signal(signal.SIGHUP)
        wait_until("the audit log is made anew", self.audit.exists)
        self.assertEqual(Http(brokers[0], "bob:wrong").ask("GET", "/api/topics")[0], 401)
        self.logged(event="login_refused", user="bob")

    def test_refusals_have_their_reason(self):
        self.start_provider()
        self.provider.keys += [Key(self.folder, name, name) for name in ("EdDSA", "PS256", "RS256")]
        (self.home / "keys").write_text(json.dumps(self.provider.key_set()))
        broker, = self.start("--oauth-keys", str(self.home / "keys"))
        for key in self.provider.keys:
            self.assertEqual(self.verdict(broker, key.sign(self.provider.claims())), "billing", key.algorithm)
        key, token = self.provider.keys[-1], self.provider.token
        for reason, wrong in (('audience ["mail"]', token(aud="mail")), ('issuer "other"', token(iss="other")),
                              ("expired", token(exp=time.time() - 60)), ("--users", token(sub="admin")),
                              ('algorithm "HS256"', key.sign(self.provider.claims(), alg="HS256")),
                              ('algorithm "PS256"', key.sign(self.provider.claims(), alg="PS256"))):
            self.assertIn(reason, self.verdict(broker, wrong))
        self.use_token(token(aud="mail"))
        self.fails("topic list", REFUSED, 'audience ["mail"]')
        self.use_token(token(groups=["ops", *(f"group of the directory number {i}" for i in range(500))]))
        self.do("produce t", stdin="x\n")
        self.provider.keys.append(Key(self.folder, "next", "ES256"))
        (self.home / "keys").write_text(json.dumps(self.provider.key_set()))
        self.assertEqual(self.verdict(broker, token()), "billing")
        self.assertEqual(self.provider.paths, [])

    def test_passwords_work_without_the_provider_and_without_room_for_the_audit_log(self):
        self.start_provider()
        self.provider.stop()
        self.audit.symlink_to("/dev/full")
        broker, = self.start()
        self.assertIn("has not got the provider's keys", self.verdict(broker, self.provider.token()))
        wait_until("the broker warns", lambda: "Events are lost" in broker.log_text())
        self.audit.unlink()
        broker.process.send_signal(signal.SIGHUP)
        self.assertGreater(self.logged(event="lost")["count"], 2)

    def test_a_worker_and_a_consumer_outlive_their_tokens(self):
        self.start_provider()
        broker, = self.start()
        self.do("acl allow Group:ops all --topic * --group *")
        self.do("queue create jobs --lock 2s")
        self.do("produce jobs", stdin="job\n")
        self.provider.lifetime = 4
        self.use_oauth(self.provider.issuer + "/token")
        stream = self.bearer(broker, self.provider.token()).open("GET", "/topics/t/messages?follow=true")
        self.addCleanup(stream.close)
        consumer = self.spawn("consume t --group g --from beginning -n 1")
        self.do("queue work jobs -e --exec", f"echo run >> {self.home}/runs; sleep 5.2")
        self.assertEqual((self.home / "runs").read_text(), "run\n")
        self.do("produce t", stdin="late\n")
        self.assertEqual(consumer.communicate(timeout=HANG_SECONDS)[0], "late\n")
        self.assertIn("token has expired", stream.read().decode())

    def test_keys_are_renewed_and_kept(self):
        certificates = Certificates(self.folder)
        certificates.make_authority("ca")
        certificates.make("provider", "ca")
        self.start_provider((certificates.file("provider"), certificates.key("provider")))
        broker, = self.start("--oauth-ca", certificates.file("ca"))
        old = self.provider.token()
        self.assertEqual(self.verdict(broker, old), "billing")
        self.provider.keys = [Key(self.folder, "second", "ES256")]
        self.use_token(self.provider.token())
        self.do("topic describe t")
        for _ in range(3):
            self.assertIn('key "first"', self.verdict(broker, old))
        self.assertLess(self.provider.paths.count("/keys"), 5)

        self.use_oauth(self.provider.issuer + "/token")
        self.fails("topic list", UNREACHABLE, "certificate")
        self.provider.stop()
        broker.kill()
        broker.start()
        broker.wait_ready()
        wait_until("the broker warns", lambda: "The last keys stay in use" in broker.log_text())
        self.assertEqual(self.verdict(broker, self.provider.token()), "billing")

    def test_certificates_name_users(self):
        certificates = Certificates(self.folder)
        certificates.make_authority("ca")
        for name in ("broker", "admin"):
            certificates.make(name, "ca")
        certificates.make("billing", "ca", more_subject="/street=No#1/OU=a+O=b/emailAddress=a@b.c")
        as_in_java = r"1.2.840.113549.1.9.1=#16056140622e63,O=b+OU=a,STREET=No\#1,CN=billing"
        tls = ("--tls-certificate", certificates.file("broker"), "--tls-key", certificates.key("broker"),
               "--tls-client-ca", certificates.file("ca"))

        def show(name, **more):
            self.use_settings({"security.protocol": "SSL", "ssl.ca.location": certificates.file("ca"),
                               "ssl.certificate.location": certificates.file(name),
                               "ssl.key.location": certificates.key(name),
                               **{key.replace("_", "."): value for key, value in more.items()}})

        for part, user in (("subject", as_in_java), ("common-name", "billing")):
            broker, = self.use(self.one_broker(*self.secured, *tls, "--tls-client-user", part))
            show("billing", security_protocol="SASL_SSL", sasl_mechanism="PLAIN",
                 sasl_username="admin", sasl_password="secret")
            self.do(f"topic create {part}")
            self.do(f"acl allow {user} write --topic {part}")
            show("billing")
            self.do(f"produce {part}", stdin="x\n")
            self.fails(f"topic delete {part}", REFUSED, "AUTHORIZATION_FAILED")
            self.logged(event="login", mechanism="certificate", user=user)
            if part == "common-name":
                show("admin")
                self.spawn("topic list")
                self.assertIn("--users", self.logged(event="login_refused", user="admin")["reason"])
            broker.kill()

    def test_half_a_setup_is_refused(self):
        issuer = ("--oauth-issuer", "https://127.0.0.1:1")
        both = (*self.secured, *issuer, "--oauth-audience", "kontiki")
        for words, advice in (((*self.secured, *issuer), "--oauth-audience"),
                              ((*issuer, "--oauth-audience", "a"), "--users"),
                              ((*both, "--oauth-keys", "http://keys.invalid/"), "https://"),
                              ((*both, "--oauth-keys", str(self.home / "users")), "no JSON Web Key Set"),
                              ((*self.secured, "--tls-client-user", "subject"), "--tls-client-ca"),
                              (("--audit-log", str(self.home / "missing" / "audit")), "--audit-log")):
            broker, = self.make_brokers(1, options=words)
            broker.log.unlink(missing_ok=True)
            broker.start()
            self.assertEqual(broker.process.wait(HANG_SECONDS), USAGE)
            self.assertIn(advice, broker.log_text())


if __name__ == "__main__":
    unittest.main()
