"""A user with few permissions can repeat `ensure`, and a refused deletion of a queue deletes nothing."""
import subprocess
import unittest

from _commands import REFUSED, CommandTest
from _libraries import compile_typescript, link_typescript
from _libraries.python import kontiki

ENSURE = """
const { Client } = require("kontiki");
new Client(process.argv[1], { user: "app", password: "secret" }).queue("q").ensure({ tries: 3 });
"""


class LeastPermissions(CommandTest):
    def setUp(self):
        super().setUp()
        (self.home / "users").write_text("admin:secret\n")
        self.broker, = self.use(self.one_broker("--users", str(self.home / "users"), "--acls", "true"))
        self.log_in("admin", "secret")
        self.do("cluster health --wait")
        self.do("queue create q --results 1h --tries 2")
        self.do("user add app", stdin="secret\n")

    def topics(self):
        return [one["topic"] for one in self.ask("topic list") if not one["topic"].startswith("__")]

    def test_ensure_needs_no_permission_on_the_group(self):
        self.do("acl allow app describe,alter-configs --topic q")
        url = f"http://{self.broker.http}"
        with kontiki.Client(url, user="app", password="secret") as client:
            client.queue("q").ensure(tries=7)
            self.assertEqual(self.ask("queue describe q")["tries"], 7)
            self.assertRaisesRegex(kontiki.KontikiError, "describe on the group", client.queue("q").describe)
            self.assertRaisesRegex(kontiki.KontikiError, "lacks the permission", client.queue("hidden").ensure)
        compile_typescript()
        link_typescript(self.folder)
        subprocess.run(["node", "-e", ENSURE, url], cwd=self.folder, check=True, timeout=120)
        self.assertEqual(self.ask("queue describe q")["tries"], 3)

    def test_a_refused_deletion_leaves_all_topics(self):
        topics = ["dlq.q", "q", "results.q"]
        self.do("acl allow app describe --topic * --group q")
        for missing in topics:
            self.log_in("app", "secret")
            self.fails("queue delete q --force", REFUSED, f"delete on the topic '{missing}'")
            self.log_in("admin", "secret")
            self.assertEqual(self.topics(), topics)
            self.do(f"acl allow app delete --topic {missing}")
        self.log_in("app", "secret")
        self.fails("queue delete q", REFUSED, "describe on the group 'kontiki-dlq.dlq.q'")
        self.do("queue delete q --force")
        self.assertEqual(self.topics(), [])


if __name__ == "__main__":
    unittest.main()
