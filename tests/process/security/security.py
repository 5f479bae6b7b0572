"""Clients and brokers that talk with TLS, and clients that log in: who gets in, who does not, and what they are told."""
import os
import re
import signal
import socket
import ssl
import subprocess
import unittest
from pathlib import Path

from _certificates import Certificates, client_settings, write_settings
from _cluster import ProcessTest, free_ports, wait_until

PASSWORD = "s3cret: with a colon"
USAGE, REFUSED = 2, 5


class SecurityTest(ProcessTest):
    def setUp(self):
        super().setUp()
        self.certificates = made = Certificates(self.folder)
        for name in ("ca", "peer-ca", "other-ca"):
            made.make_authority(name)
        made.make("broker", "ca")
        made.make("peer", "peer-ca")
        self.users = Path(self.folder) / "users"
        self.users.write_text(f"# who may make others\nadmin:{PASSWORD}\n")
        self.log_in_as("admin", PASSWORD)
        self.addCleanup(os.environ.pop, "KONTIKI_CLIENT_CONFIG", None)

    def settings(self, name, **settings):
        return write_settings(Path(self.folder) / name, settings)

    def log_in_as(self, user, password, **more):
        """What `kontiki` and kcat() use from now on."""
        self.config = write_settings(Path(self.folder) / f"{user}.conf",
                                     client_settings(self.certificates.file("ca"), user, password, **more))
        os.environ["KONTIKI_CLIENT_CONFIG"] = self.config

    def kcat(self, broker, *words, stdin=b""):
        return super().kcat(broker, "-F", self.config, *words, stdin=stdin)

    def options(self, peer="peer"):
        made = self.certificates
        return ["--tls-certificate", made.file("broker"), "--tls-key", made.key("broker"), "--users", str(self.users),
                "--peer-tls-certificate", made.file(peer), "--peer-tls-key", made.key(peer),
                "--peer-tls-ca", made.file("peer-ca")]

    def test_a_cluster_that_is_locked_works_as_any_other(self):
        brokers = self.cluster(1, 2, 3, options=self.options())
        self.create_topic(brokers, "t", partitions=3, replication_factor=3)
        self.kcat(brokers[0], "-P", "-t", "t", "-K:", stdin=b"".join(b"%d:%d\n" % (i, i) for i in range(1000)))
        self.kontiki("user", "add", "alice", "-b", brokers[1].kafka, stdin="wonder land\n")

        leader = self.leader_of(brokers, "t")
        leader.kill()
        left = [broker for broker in brokers if broker is not leader]
        self.kcat(left[0], "-P", "-t", "t", "-K:", stdin=b"".join(b"%d:%d\n" % (i, i) for i in range(1000, 2000)))
        leader.start()
        leader.wait_ready()
        self.wait_in_step(brokers, "t", 3)
        for mechanism in ("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"):
            self.log_in_as("alice", "wonder land", mechanism=mechanism)
            values = self.kcat(leader, "-C", "-t", "t", "-o", "beginning", "-e").split()
            self.assertEqual(sorted(map(int, values)), list(range(2000)))
        self.assertIn("alice", self.kontiki("user", "list", "-b", leader.kafka))
        for words in (("cluster",), ("topic", "list"), ("topic", "describe", "t"), ("group", "list")):
            self.kontiki(*words, "-b", self.addresses(brokers))  # some of these have connections of their own

        self.log_in_as("alice", "wonderland")
        code, _, err = self.try_kontiki("topic", "list", "-b", leader.kafka)
        self.assertEqual((code, "login was refused" in err), (REFUSED, True), err)
        self.log_in_as("admin", PASSWORD)
        self.kontiki("user", "delete", "alice", "-b", leader.kafka)
        self.assertNotIn("alice", self.kontiki("user", "list", "-b", leader.kafka))

    def test_users_may_do_what_they_are_allowed(self):
        brokers = self.cluster(1, 2, 3, options=[*self.options(), "--acls", "true"])
        everywhere = self.addresses(brokers)
        for name in ("orders", "secret"):
            self.create_topic(brokers, name, partitions=3, replication_factor=3)
        self.kontiki("produce", "secret", "-b", everywhere, stdin="of the admin\n")
        self.kontiki("user", "add", "alice", "-b", everywhere, stdin="wonderland\n")
        self.kontiki("acl", "allow", "alice", "read,write", "--topic", "ord*", "-b", everywhere)
        self.kontiki("acl", "allow", "alice", "read", "--group", "readers", "-b", everywhere)
        self.kontiki("acl", "deny", "*", "read", "--topic", "orders-secret", "-b", everywhere)
        self.assertEqual(len(self.kontiki("acl", "list", "-b", everywhere).splitlines()), 5)

        self.log_in_as("alice", "wonderland")
        self.assertEqual(self.kontiki("topic", "list", "-b", everywhere).splitlines()[-1].split()[:3], ["orders", "3", "3"])
        self.kcat(brokers[0], "-P", "-t", "orders", "-X", "enable.idempotence=true", stdin=b"mine\n")
        self.assertEqual(self.kcat(brokers[1], "-C", "-t", "orders", "-o", "beginning", "-e"), b"mine\n")
        read = ("consume", "orders", "--count", "1", "-b", everywhere, "--group")
        self.assertEqual(self.kontiki(*read, "readers"), "mine\n")
        for words in ((*read, "others"), ("consume", "secret", "-e", "-b", everywhere), ("topic", "create", "new", "-b", everywhere),
                      ("topic", "delete", "orders", "-b", everywhere), ("acl", "allow", "alice", "all", "--cluster", "-b", everywhere)):
            code, out, err = self.try_kontiki(*words)
            self.assertNotEqual(code, 0, words)
            self.assertEqual(out, "", words)
            self.assertRegex(err.lower(), "authorization|may not", words)

        self.log_in_as("admin", PASSWORD)
        self.kontiki("acl", "remove", "alice", "--topic", "ord*", "-b", everywhere)
        self.log_in_as("alice", "wonderland")
        self.assertNotIn("orders", self.kontiki("topic", "list", "-b", everywhere))

    def test_who_has_no_certificate_of_the_brokers_is_not_one(self):
        self.certificates.make("stranger", "other-ca")
        brokers = self.cluster(1, 2, 3, options=self.options())
        brokers[2].stop()
        brokers[2].options = self.options("stranger")
        brokers[2].start()
        wait_until("somebody says why", lambda: "certificate verify failed" in brokers[0].log_text() + brokers[1].log_text())
        self.assertNotEqual(brokers[2].get("/ready")[0], 200)
        self.create_topic(brokers[:2], "t", replication_factor=2)

    def test_brokers_get_tls_one_after_the_other(self):
        made = self.certificates
        files = ["--peer-tls-certificate", made.file("peer"), "--peer-tls-key", made.key("peer"), "--peer-tls-ca", made.file("peer-ca")]
        del os.environ["KONTIKI_CLIENT_CONFIG"]
        brokers = self.cluster(1, 2, 3)
        self.create_topic(brokers, "t", partitions=3, replication_factor=3)
        self.wait_in_step(brokers, "t", 3)
        verifier = self.start_producing(brokers, "t", "--per-second", "1000")
        for options in ([*files, "--peer-tls-optional", "true"], files):
            for broker in brokers:
                self.assertEqual(broker.stop(), 0)
                broker.options = options
                broker.start()
                broker.wait_ready()
                self.wait_in_step(brokers, "t", 3)
        counts = self.finish_producing(verifier)
        self.assertEqual(counts["failed"], 0, counts)
        self.check_acknowledged(brokers, "t", counts)
        brokers[2].stop()
        brokers[2].options = []
        brokers[2].start()
        wait_until("who has none is refused", lambda: "does the other side speak TLS?" in brokers[0].log_text())
        self.assertFalse(brokers[2].is_ready())

    def test_a_new_certificate_needs_no_restart(self):
        broker = self.one_broker(*self.options())
        self.kcat(broker, "-P", "-t", "t", stdin=b"x\n")
        self.assertRegex(broker.get("/metrics")[1], r"kontiki_certificate_days (29|30)\n")
        self.certificates.make("broker", "other-ca")
        wait_until("the new one is taken up", lambda: "new certificate for clients" in broker.log_text(), 30)
        code, _, err = self.try_kontiki("topic", "list", "-b", broker.kafka)
        self.assertNotEqual(code, 0, "the client trusts another authority")
        self.assertIn("certificate", err)

    def test_strict_clients_take_certificates_made_as_the_manual_says(self):
        """Python is strict from 3.13 on."""
        manual = (Path(__file__).parents[3] / "docs/run/securing.md").read_text()
        commands = re.search(r"```sh\n(.*?)```", manual, re.DOTALL)[1]
        made = subprocess.run(["sh", "-c", commands, "sh", "DNS:localhost"], cwd=self.folder, capture_output=True, text=True,
                              check=False)
        self.assertEqual(made.returncode, 0, made.stderr)
        broker = self.one_broker("--tls-certificate", f"{self.folder}/tls.pem", "--tls-key", f"{self.folder}/tls.key")
        strict = ssl.create_default_context(cafile=f"{self.folder}/ca.pem")
        strict.verify_flags |= ssl.VERIFY_X509_STRICT
        host, port = broker.kafka.split(":")
        with socket.create_connection((host, int(port))) as plain, strict.wrap_socket(plain, server_hostname="localhost") as encrypted:
            self.assertEqual(encrypted.version(), "TLSv1.3")

    def test_users_are_read_anew(self):
        broker = self.one_broker(*self.options())

        def read_anew(text, told):
            self.users.write_text(text)
            broker.process.send_signal(signal.SIGHUP)
            wait_until(told, lambda: told in broker.log_text())
        read_anew(f"admin:{PASSWORD}\nbob:new\n", "users: 2")
        self.log_in_as("bob", "new")
        self.kcat(broker, "-P", "-t", "t", stdin=b"x\n")
        read_anew("admin\n", "the users were not reloaded")
        self.kcat(broker, "-P", "-t", "t", stdin=b"x\n")
        read_anew(f"admin:{PASSWORD}\n", "users: 1")
        code, _, err = self.try_kontiki("topic", "list", "-b", broker.kafka)
        self.assertEqual((code, "login was refused" in err), (REFUSED, True), err)

    def test_those_inside_need_no_key(self):
        brokers = self.make_brokers(1, 2, 3)
        outside = [f"127.0.0.1:{port}" for port in free_ports(3)]
        for broker, address in zip(brokers, outside):
            broker.options = [*self.options(), "--external", address, "--open-inside", "true"]
            broker.start()
        for broker in brokers:
            broker.wait_ready()
        os.environ.pop("KONTIKI_CLIENT_CONFIG")
        self.wait_for_brokers(brokers, 3)
        self.create_topic(brokers, "t", partitions=6, replication_factor=3)
        super().kcat(brokers[0], "-P", "-t", "t", "-K:", stdin=b"".join(b"%d:%d\n" % (i, i) for i in range(1000)))
        found = self.kcat(outside[1], "-C", "-t", "t", "-o", "beginning", "-e").split()
        self.assertEqual(sorted(map(int, found)), list(range(1000)))
        shown = self.kcat(outside[1], "-L").decode()
        for address in outside:
            self.assertIn(address, shown)
        self.assertNotIn(brokers[0].kafka, shown)

    def test_both_sides_say_it_when_one_has_no_tls(self):
        locked = self.one_broker(*self.options())
        os.environ.pop("KONTIKI_CLIENT_CONFIG")
        code, _, err = self.try_kontiki("topic", "list", "-b", locked.kafka)
        self.assertNotEqual(code, 0)
        self.assertIn("--client-config", err)
        self.assertIn("does the other side speak TLS?", locked.log_text())

    def test_files_that_cannot_be_used_are_named(self):
        made, users = self.certificates, Path(self.folder) / "wrong-users"
        pair = ["--tls-certificate", made.file("broker"), "--tls-key"]
        cases = [
            (["--tls-certificate", made.file("broker")], "belong together"),
            ([*pair, made.key("peer")], "peer.key holds no private key"),
            ([*pair, "/nowhere"], "cannot read /nowhere"),
            (["--peer-tls-ca", made.file("ca")], "give all three"),
            (["--users", "/nowhere"], "/nowhere: cannot read the users"),
        ]
        for text, told in (("", "names no user"), ("alice\n", ":1: must be NAME:PASSWORD"),
                           ("a:x\n\na:y\n", ":3: the user a is listed twice")):
            cases.append((text, told))
        for given, told in cases:
            if isinstance(given, str):
                users.write_text(given)
                given = ["--users", str(users)]
            with self.subTest(told):
                code, _, err = self.try_kontiki("server", "--data", f"{self.folder}/none", *given)
                self.assertEqual(code, USAGE, err)
                self.assertIn(told, err)


if __name__ == "__main__":
    unittest.main()
