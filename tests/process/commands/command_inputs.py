"""Files and names that people bring to the commands, and refusals that name their cause."""
import json
import subprocess
import unittest
from pathlib import Path

from _cluster import HANG_SECONDS, KONTIKI, wait_until
from _commands import DAMAGED, NOT_DELIVERED, REFUSED, USAGE, CommandTest


class Files(CommandTest):
    def test_the_client_file_of_kafkas_tools_logs_in(self):
        self.use_secured_broker()
        self.do("user add bob", stdin='a "b;\\\n')
        file = self.home / "client.properties"
        self.at = (*self.at[:2], "-F", str(file))
        head = ("! Java\nsecurity.protocol=SASL_PLAINTEXT\nclient.dns.lookup=use_all_dns_ips\n"
                "sasl.mechanism=SCRAM-SHA-256\n")
        file.write_text(head + "ssl.endpoint.identification.algorithm=\n"
                        "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \\\n"
                        "    username='bob' \\\n" r'    password="a \\"b;\\\\";' "\n")
        self.assertEqual(self.ask("group list"), [])
        self.do("profile add java")
        self.assertEqual(self.kontiki("group", "list", "--json", "--profile", "java"), "[]\n")
        (self.home / "store.jks").write_bytes(b"\xfe\xed\xfe\xed\0\0\0\2")
        for line, remedy in (("sasl.jaas.config=com.sun.Krb5LoginModule required;", "sasl.username"),
                             (f"ssl.truststore.location={self.home}/store.jks", "keytool -list -rfc"),
                             ("ssl.enabled.protocols=TLSv1.3", "ssl.enabled.protocols is not a setting")):
            file.write_text(head + line)
            self.fails("topic list", USAGE, remedy)
            self.fails("profile add refused", USAGE, remedy)

    def test_spaces_in_the_file_of_users_are_named(self):
        (self.home / "users").write_text("admin: secret\nbob :word\n")
        _, out, err = self.try_kontiki("server", "--users", str(self.home / "users"), "--check")
        self.assertIn("users:1: the password of admin begins with a space", out + err)
        self.assertIn('users:2: the name "bob " ends with a space', out + err)

    def test_log_dump_calls_only_damaged_files_damaged(self):
        broker = self.one_broker()
        data = Path(broker.data)
        wait_until("the files are written", lambda: (data / "cluster").exists() and (data / "age").exists())
        broker.stop()
        self.fails(f"log dump {data}", USAGE, "is a folder")
        for name in "identity", "cluster", "age", "shard-0/store":
            self.assertIn("checksum correct", self.do(f"log dump {data / name}"))
            whole = (data / name).read_bytes()
            (data / name).write_bytes(whole[:-1] + bytes([whole[-1] ^ 1]))
            self.fails(f"log dump {data / name}", DAMAGED, "wrong checksum")


class Commands(CommandTest):
    def strict_json(self, *words):
        out = subprocess.check_output([KONTIKI, *words, "--json", *self.at], timeout=HANG_SECONDS)
        return json.loads(out.decode())

    def test_names_that_are_not_text_give_valid_json(self):
        self.use(self.one_broker())
        self.do("produce t -H", b"Gr\xf6\xdfe=1", stdin="x\n")
        record = self.strict_json("consume", "t", "-e")
        self.assertEqual(record["headers"], [{"name": "Gr\ufffd\ufffde", "name_base64": "R3L232U=", "value": "1"}])
        self.send("copy", record)
        self.assertEqual(self.records("copy"), self.records("t"))
        (self.home / "login").write_bytes(b"sasl.username=gr\xfcn\n")
        self.do(f"profile add latin -F {self.home}/login")
        self.at = ()
        self.assertEqual(self.strict_json("profile", "list")[0]["user"], "gr\ufffdn")

    def test_a_missing_permission_is_named(self):
        self.use_secured_broker()
        self.do("user add bob", stdin="word\n")
        self.do("produce t", stdin="a\n")
        self.do("acl allow bob describe --topic t")
        self.log_in("bob", "word")
        for flags in "", "--no-idempotent":
            self.fails(f"produce t {flags}", NOT_DELIVERED, "lacks the permission", stdin="x\n" * 3)
        for line in ("consume t -e", "consume t -e -g g", "consume t -e --at-most-once --share g", "dlq list t",
                     "topic trim t --before now"):
            code, _, err = self.attempt(line)
            self.assertNotEqual(code, 0, line)
            self.assertIn("lacks the permission", err, line)

    def test_a_shift_leaves_out_partitions_without_an_offset(self):
        self.use(self.one_broker())
        self.do("topic create t -p 3")
        self.do("produce t -p 1", stdin="a\nb\nc\n")
        self.do("group reset-offsets g -t t:1 --to-latest")
        self.do("group reset-offsets g -t t --shift-by -2")
        self.assertEqual(self.offsets("g"), [1])
        self.fails("group reset-offsets g -t t:0,1 --shift-by -1", USAGE, "nothing to shift")

    def test_deleting_the_position_of_a_redrive_waits_for_its_topic(self):
        self.use(self.one_broker())
        self.do("produce letters", stdin="a\n")
        self.do("dlq drop letters")
        self.fails("group delete kontiki-dlq.letters", REFUSED, "reset-offsets kontiki-dlq.letters -t letters")
        self.assertEqual(self.ask("dlq drop letters")["messages"], 0)
        self.do("topic delete letters")
        self.do("group delete kontiki-dlq.letters")


if __name__ == "__main__":
    unittest.main()
