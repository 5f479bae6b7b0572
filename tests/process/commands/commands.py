"""Commands as people type them, with files as people save them: the right cluster and bytes, and words that help."""
import json
import os
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from _cluster import HANG_SECONDS, KONTIKI, ProcessTest, die_with_parent, free_ports, wait_until

USAGE, UNREACHABLE, REFUSED, NOT_DELIVERED, INPUT_OUTPUT = 2, 3, 5, 6, 7


class WhatIsTyped(ProcessTest):
    def consumed(self, broker, topic="t", how="%k|%K|%s\\n"):
        return self.kontiki("consume", topic, "-e", "-f", how, "-b", broker.kafka).splitlines()

    def test_a_topic_is_deleted_where_the_command_says(self):
        production = self.one_broker()
        test, = self.make_brokers(2)
        test.start()
        test.wait_ready()
        for broker in (production, test):
            self.create_topic([broker], "orders")
        config = Path(self.folder) / "production.conf"
        config.write_text(f"bootstrap.servers={production.kafka}\n")
        self.kontiki("topic", "delete", "orders", "-F", str(config), "-b", test.kafka)
        self.assertEqual(self.kontiki("topic", "list", "-b", test.kafka), "no topics\n")
        self.assertIn("orders", self.kontiki("topic", "list", "-F", str(config)))
        code, _, err = self.try_kontiki("topic", "delete", "orders", "-F", str(config), "-b", "")
        self.assertEqual(code, USAGE, err)
        self.assertIn("orders", self.kontiki("topic", "list", "-b", production.kafka))

    def test_input_from_windows_and_from_shells(self):
        broker = self.one_broker()
        at = ("-b", broker.kafka)
        self.kontiki("produce", "t", "-K", "\\t", *at, stdin=b"\xef\xbb\xbfk1\tv1\r\nk2\tv2\r\n")
        self.assertEqual(self.consumed(broker), ["k1|2|v1", "k2|2|v2"])
        self.kontiki("produce", "all", "--keep-cr", *at, stdin="a\r\n")
        self.assertEqual(json.loads(self.kontiki("consume", "all", "-e", "--json", *at))["value"], "a\r")
        self.kontiki("topic", "create", "ten", "-p", "010", *at)
        self.assertEqual(len(self.describe([broker], "ten")), 10)
        code, _, err = self.try_kontiki("produce", "t", "-K", ";", *at, stdin="k,v\n")
        self.assertEqual((code, "no message has a key" in err), (0, True), err)

    def test_users_are_who_is_meant(self):
        users = Path(self.folder) / "users"
        users.write_bytes(b"\xef\xbb\xbfadmin:change me\r\n  \r\nbob:builder\r\n")
        broker = self.one_broker("--users", str(users), "--acls", "true")

        def as_user(name, password):
            config = Path(self.folder) / f"{name}.conf"
            config.write_text(f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username={name}\n"
                              f"sasl.password={password}\n", newline="\r\n")
            return ("-F", str(config), "-b", broker.kafka)
        admin = as_user("admin", "change me")
        self.kontiki("user", "add", "User:carol", *admin, stdin="wonderland\r\n")
        self.kontiki("topic", "create", "t", *admin)
        carol = as_user("carol", "wonderland")
        self.kontiki("acl", "allow", "User:carol", "all", "--topic", "*", *admin)
        self.assertIn("t ", self.kontiki("topic", "list", *carol))
        self.kontiki("acl", "deny", "User:carol", "all", "--topic", "t", *admin)
        wait_until("carol is kept out", lambda: self.kontiki("topic", "list", *carol) == "no topics\n")
        self.kontiki("acl", "remove", "User:carol", "all", "--topic", "t", *admin)
        code, _, err = self.try_kontiki("acl", "deny", "User:bob", "read", "--topic", "t", *admin)
        self.assertEqual((code, "User:bob is in the --users file" in err), (REFUSED, True), err)
        wait_until("carol is let in", lambda: "t " in self.kontiki("topic", "list", *carol))

    def test_a_home_folder_is_where_the_shell_has_it(self):
        home, work = Path(self.folder) / "home", Path(self.folder) / "work"
        home.mkdir()
        work.mkdir()
        kafka, web = free_ports(2)
        lines = ("data: ~/kontiki", f"kafka: 127.0.0.1:{kafka}", f"http: 127.0.0.1:{web}")
        (work / "kontiki.yaml").write_bytes("".join(line + "\r" for line in lines).encode())
        with subprocess.Popen([KONTIKI, "server", "--config", "kontiki.yaml"], cwd=work,
                              env={**os.environ, "HOME": str(home)}, stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL, preexec_fn=die_with_parent) as server:
            try:
                wait_until("the data is in the home folder",
                           lambda: (home / "kontiki").exists() or server.poll() is not None)
            finally:
                server.kill()
        self.assertEqual([path.name for path in work.iterdir()], ["kontiki.yaml"])

    def test_wrong_words_are_named(self):
        for words, named in ((("tpoic", "list"), "tpoic"), (("topic", "lst"), "lst"), (("acl",), "allow, deny"),
                             (("user", "remove", "bob"), "remove"),
                             (("topic", "create", "t", "-p", "0"), "from 1 to 2147483647, not '0'"),
                             (("consume", "t", "-n", "0"), "not '0'"), (("cluster", "sprad"), "sprad")):
            with self.subTest(words):
                code, _, err = self.try_kontiki(*words)
                self.assertEqual((code, named in err, len(err) < 300), (USAGE, True, True), err)


class WhatIsWaitedFor(ProcessTest):
    def test_an_address_that_clients_cannot_reach_is_named(self):
        nowhere, = free_ports(1)
        broker = self.one_broker("--advertised", f"127.0.0.1:{nowhere}")
        named = f"127.0.0.1:{nowhere} (Connection refused)"
        code, _, err = self.try_kontiki("produce", "t", "-t", "2000", "-b", broker.kafka, stdin="a\n")
        self.assertEqual((code, named in err), (NOT_DELIVERED, True), err)
        code, _, err = self.try_kontiki("group", "list", "-b", broker.kafka)
        self.assertEqual((code, named in err), (UNREACHABLE, True), err)
        with tempfile.TemporaryFile("w+") as err, subprocess.Popen(
                [KONTIKI, "consume", "t", "-e", "-b", broker.kafka], stderr=err, preexec_fn=die_with_parent) as waiting:
            try:
                def said():
                    err.seek(0)
                    return err.read()
                wait_until("consume names the address", lambda: named in said(), HANG_SECONDS)
            finally:
                waiting.kill()

    def test_a_pipe_that_is_closed_is_no_trouble(self):
        broker = self.one_broker()
        self.kontiki("produce", "t", "-b", broker.kafka, stdin="".join(f"{i}\n" for i in range(100_000)))
        for more in ([], ["-g", "g"]):
            with self.subTest(more), subprocess.Popen([KONTIKI, "consume", "t", "-b", broker.kafka, *more],
                                                      stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                                      preexec_fn=die_with_parent) as consume:
                self.assertEqual(consume.stdout.readline(), b"0\n")
                consume.stdout.close()
                self.assertEqual(consume.stderr.read(), b"")
                self.assertEqual(consume.wait(HANG_SECONDS), INPUT_OUTPUT)

    def test_a_member_ends_when_its_topic_is_deleted(self):
        broker = self.one_broker()
        self.kontiki("produce", "t", "-b", broker.kafka, stdin="a\n")
        with subprocess.Popen([KONTIKI, "consume", "t", "-g", "g", "-b", broker.kafka], stdout=subprocess.PIPE,
                              preexec_fn=die_with_parent) as member:
            self.assertEqual(member.stdout.readline(), b"a\n")
            self.kontiki("topic", "delete", "t", "-b", broker.kafka)
            time.sleep(7)  # until the client library has noticed: only then does it not end
            member.send_signal(signal.SIGTERM)
            self.assertEqual(member.wait(HANG_SECONDS), 0)

    def test_the_largest_message_is_read(self):
        broker = self.one_broker()
        size = 100_000_000
        self.create_topic([broker], "t", max_message_bytes=104857600)
        self.kontiki("produce", "t", "-b", broker.kafka, stdin=b"x" * size + b"\n")
        self.assertEqual(self.kontiki("consume", "t", "-e", "-f", "%S", "-b", broker.kafka), str(size))


class WhereBrokersAre(ProcessTest):
    def test_commands_reach_brokers_at_ipv6_addresses(self):
        ports = free_ports(3)
        kafka, peer, web = (f"[::1]:{port}" for port in ports)
        with subprocess.Popen([KONTIKI, "server", "--data", f"{self.folder}/six", "--kafka", kafka, "--peer", peer,
                               "--http", web], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                              preexec_fn=die_with_parent) as server:
            try:
                wait_until("it serves", lambda: self.try_kontiki("topic", "create", "t", "-b", kafka)[0] == 0)
                self.kontiki("produce", "t", "-b", kafka, stdin="a\n")
                self.kontiki("consume", "t", "-g", "readers", "-n", "1", "-b", kafka)
                for words in (("topic", "alter", "t", "--set", "retention.ms=86400000"), ("group", "list"),
                              ("topic", "reassign", "t", "--partition", "0", "--replicas", "1"), ("acl", "list"),
                              ("group", "describe", "readers"), ("cluster", "spread", "--dry-run")):
                    with self.subTest(words):
                        self.kontiki(*words, "-b", kafka)
                self.assertIn(kafka, self.kontiki("cluster", "-b", kafka))
            finally:
                server.kill()

    def test_fewer_replicas_are_told(self):
        brokers = self.cluster(1, 2, 3)
        self.create_topic(brokers, "t", replication_factor=3)
        words = ("topic", "reassign", "t", "-p", "0", "-b", self.addresses(brokers), "--replicas")
        self.assertIn("fewer replicas than now: 2 instead of 3", self.kontiki(*words, "3,1"))


if __name__ == "__main__":
    unittest.main()
