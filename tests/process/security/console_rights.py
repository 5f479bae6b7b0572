"""The console spells users as the commands do, and knows which changes a user may make."""
import unittest

from _commands import CommandTest
from _http import Http


class ConsoleRights(CommandTest):
    def setUp(self):
        super().setUp()
        self.use_secured_broker()
        self.admin = Http(self.brokers[0], "admin:secret")
        self.bob = Http(self.brokers[0], "bob:builder")
        self.admin.must("PUT", "/api/user?name=User:bob", {"password": "builder"})
        self.do("produce pay", stdin="salary\n")
        self.do("acl allow bob read --topic * --group *")

    def test_kafkas_spelling_names_the_same_user(self):
        rule = {"user": "User:bob", "operation": "read", "resource": "topic", "name": "pay", "allow": False}
        self.assertEqual(self.admin.post("/api/rules", rule)["user"], "bob")
        self.assertEqual(self.bob.ask("GET", "/topics/pay/messages")[0], 403)
        self.admin.post("/api/rules/delete", rule)
        self.assertEqual(self.bob.values("pay"), ["salary"])
        self.admin.must("DELETE", "/api/user?name=User:bob")
        self.assertEqual(self.admin.get("/api/users")["users"], [])

    def test_rights_follow_the_rules(self):
        self.assertEqual(len(self.admin.get("/api/rights?topic=pay&group=g")["may"]), 12)
        self.assertEqual(self.bob.get("/api/rights?topic=pay&group=g")["may"], ["finish-letters", "rewind"])
        self.do("acl allow bob write --topic pay")
        self.assertIn("send", self.bob.get("/api/rights?topic=pay")["may"])
        self.assertNotIn("send", self.bob.get("/api/rights?topic=other")["may"])


if __name__ == "__main__":
    unittest.main()
