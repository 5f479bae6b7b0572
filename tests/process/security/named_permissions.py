"""Each refusal names the missing permission. Its command, pasted into a shell, grants that permission."""
import re
import shlex
import subprocess
import unittest

from confluent_kafka.admin import AdminClient, NewTopic

from _cluster import HANG_SECONDS, KONTIKI
from _commands import CommandTest
from _http import Http, v2_type
from _schemas import Registry

USER = "-o'Hara $(echo x) größe"
ADVICE = re.compile(r"lacks the permission [a-z-]+ on the .*?`kontiki (acl allow [^`]+)`")


class NamedPermissions(CommandTest):
    def setUp(self):
        super().setUp()
        self.use_secured_broker()
        self.registry = Registry(self.brokers[0], "admin:secret")
        self.registry.add("t-value", '"int"')
        self.do("user add", f"User:{USER}", stdin="secret\n")
        for kind, name in ("queue", "q"), ("topic", "t"):
            self.do(f"{kind} create {name} --partitions 1")
            self.do(f"produce {name}", stdin="a\nb\n")

    def follow_advice(self, refusal):
        """refusal() gives the message, or None after a success. The user begins without any ACL."""
        granted = []
        try:
            while message := refusal():
                self.assertRegex(message, ADVICE)
                command = ADVICE.search(message)[1]
                self.assertNotIn(command, granted, message)
                granted.append(command)
                subprocess.run(f"{shlex.quote(str(KONTIKI))} {command} {shlex.join(self.at)}", shell=True, check=True,
                               capture_output=True)
        finally:
            if granted:
                self.do("acl remove --yes", f"User:{USER}")
        self.assertTrue(granted)

    def test_commands(self):
        def refusal():
            self.log_in(USER, "secret")
            code, out, err = self.attempt("", *shlex.split(line), stdin="x\n")
            self.log_in("admin", "secret")
            return out + err if code else None
        for line in ("produce t", "produce fresh", "consume t -e", "consume t -e --group=\"-it's; $g\"",
                     "group describe q", "group delete --yes plain", "topic create new", "topic settings t",
                     "topic alter t --partitions 2 --yes", "topic delete new --yes", "queue create other",
                     "queue describe q", "queue pause q", "queue resume q", "queue work q --exec true --exit-at-end",
                     "queue purge q --yes", "dlq redrive dlq.q", "schema show t-value", "schema delete t-value",
                     "acl list", "user list", "user add bob", "quota list", "mirror list", "cluster spread"):
            if line.startswith("group delete"):
                self.do("consume t -e --group plain")
            with self.subTest(line):
                self.follow_advice(refusal)

    def test_http(self):
        http = Http(self.brokers[0], f"{USER}:secret", headers={"Content-Type": v2_type("binary")})

        def refusal():
            status, answer = http.ask(*line.split(), body)
            self.assertIn(status, (200, 201, 204, 403), answer)
            return answer["message"] if status == 403 else None
        for line, body in (("POST /queues/q/add", {"jobs": [{"value": "v", "id": "a"}]}),
                           ("POST /queues/q/q/take", None), ("GET /api/queues/q", None),
                           ("GET /api/queues/q/jobs?state=waiting", None), ("POST /api/queues/q/pause", None),
                           ("POST /api/queues/q/jobs/cancel", {"ids": ["a"]}), ("GET /api/topics/t/messages", None),
                           ("POST /topics/t", {"records": [{"value": "eA=="}]}), ("GET /api/clients", None),
                           ("GET /api/schedules?queue=q", None), ("PUT /config/t-value", {"compatibility": "NONE"}),
                           ("POST /subjects/t-key/versions", {"schema": '"long"'}), ("DELETE /api/topics/t", None)):
            with self.subTest(line):
                self.follow_advice(refusal)
        self.assertIn("--topic NAME`", http.ask("GET", "/schemas/ids/1")[1]["message"], "a hidden name stays hidden")

    def test_kafka_clients(self):
        admin = AdminClient({"bootstrap.servers": self.at[1], "security.protocol": "SASL_PLAINTEXT",
                             "sasl.mechanism": "PLAIN", "sasl.username": USER, "sasl.password": "secret"})
        answers = admin.create_topics([NewTopic(name, 1) for name in ("one", "two", "all*")])
        for name, shown in ("one", "one"), ("two", "two"), ("all*", "NAME"):
            self.assertIn(f"create --topic {shown}`", answers[name].exception(HANG_SECONDS).args[0].str())


if __name__ == "__main__":
    unittest.main()
