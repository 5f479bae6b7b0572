"""A mirror copies rules and quotas, says what its user may not see, and tries new settings before it stores them."""
import unittest
from pathlib import Path

from _certificates import Certificates, client_settings, write_settings
from _cluster import free_ports
from _commands import DEGRADED, REFUSED
from _mirrors import MirrorTest


class MirrorAccess(MirrorTest):
    def config(self, user, password, **more):
        return write_settings(self.home / f"{user}.conf", {**client_settings(self.bundle, user, password), **more})

    def setUp(self):
        super().setUp()
        made = Certificates(self.folder)
        made.make_authority("ca")
        made.make("broker", "ca")
        authority = Path(made.file("ca")).read_text()
        self.bundle = str(self.home / "bundle.pem")
        Path(self.bundle).write_text(authority)
        self.use_secured_broker()
        self.start_source(options=("--users", str(self.home / "users"), "--acls", "true",
                                   "--tls-certificate", made.file("broker"), "--tls-key", made.key("broker")))
        self.source_at += ("-F", self.config("admin", "secret"))
        with self.source():
            for user in ("copier", "blind"):
                self.do(f"user add {user}", stdin="password\n")
            self.do("acl allow copier read,describe-configs --topic orders")
            self.do("produce orders", stdin="one\n")
            for group in ("ours", "foreign"):
                self.do(f"group reset-offsets {group} -t orders --to-latest")
        self.create_mirror("--from-config", self.config("copier", "password"))

    def test_rules_quotas_and_hidden_groups(self):
        said = self.do("mirror check old")
        for words in ("No consumer group", "not describe every group", "not describe every topic"):
            self.assertIn(words, said)
        self.fails("mirror copy-access old", DEGRADED, "Give the mirror's user this right")
        with self.source():
            self.do("acl allow copier describe,describe-configs --cluster")
            self.do("acl allow copier describe --group ours")
            self.do("acl deny carol read --topic orders")
            self.do("quota set --user batch --produce 1000 --consume 2000")
            rules = self.ask("acl list")
        self.do("quota set --user batch --produce 5000")
        self.do("user add copier", stdin="password\n")
        self.assertIn("User:carol gets 1 rule", self.do("mirror copy-access old --dry-run"))
        self.assertEqual(self.ask("acl list"), [])
        found = self.ask("mirror copy-access old")["lines"]
        self.assertEqual([one["name"] for one in found if one["kind"] == "user"], ["batch", "blind", "carol"])
        self.assertEqual(self.ask("acl list"), rules)
        quota, = self.ask("quota list")
        self.assertEqual((quota["producer_byte_rate"], quota["consumer_byte_rate"]), (5000, 2000))
        self.assertNotIn("gets", self.do("mirror copy-access old"))

        self.await_status("no lag is left", lambda status: status["lag"] == 0)
        self.do("acl deny copier all --topic orders")
        self.log_in("copier", "password")
        self.assertIsNone(self.status()["lag"])
        for verb in ("check", "copy-access"):
            self.fails(f"mirror {verb} old", REFUSED, "CLUSTER_AUTHORIZATION_FAILED")
        self.log_in("admin", "secret")
        self.assertIn("may not describe the group 'foreign'", self.do("mirror promote old"))
        self.assertEqual((self.committed("ours"), self.committed("foreign")), ([1], False))

    def test_a_file_is_tried_and_obeyed(self):
        alter, nowhere = "mirror alter old --from-config", {"bootstrap.servers": f"127.0.0.1:{free_ports(1)[0]}"}
        self.fails(f"{alter} {self.config('copier', 'wrong')}", REFUSED, "SASL authentication error")
        self.fails(f"{alter} {self.config('blind', 'password')}", REFUSED, "does not show the topic 'orders'")
        self.fails(f"{alter} {self.config('copier', 'password', **nowhere)}", REFUSED, "stays as it was")
        self.assertTrue(self.ask("mirror check old")["ok"])
        self.do(f"{alter} {self.config('copier', 'password', **nowhere)} --force")
        self.assertEqual(self.status()["from"], nowhere["bootstrap.servers"])
        with self.source():
            self.do("produce orders", stdin="two\n")
        authority = Path(self.bundle).read_text()
        Path(self.bundle).write_text(authority * (250_000 // len(authority)))
        self.do(f"{alter} {self.config('copier', 'password')} --from {self.source_at[1]}")
        self.do("mirror promote old")
        self.assertEqual(self.values("orders"), ["one", "two"])


if __name__ == "__main__":
    unittest.main()
