"""The right to create a topic does not include the right to describe it."""
import unittest

from _commands import REFUSED, CommandTest
from _http import Http


class OnlyCreate(CommandTest):
    def setUp(self):
        super().setUp()
        (self.home / "users").write_text("admin:secret\n")
        self.broker, = self.use(self.one_broker("--users", str(self.home / "users"), "--acls", "true"))
        self.log_in("admin", "secret")
        self.do("user add bob", stdin="builder\n")
        self.do("acl allow bob create --topic t-*")
        self.log_in("bob", "builder")

    def test_the_command_succeeds_and_says_what_it_does_not_know(self):
        code, out, err = self.attempt("topic create t-a")
        self.assertEqual((code, out), (0, "created topic t-a\n"), err)
        self.assertIn("its partitions and retention are not known", err)
        self.assertEqual(self.ask("topic create t-b -p 3"),
                         {"topic": "t-b", "partitions": 3, "replication_factor": None})
        self.fails("topic create u", REFUSED, "cannot create topic 'u'")
        self.log_in("admin", "secret")
        self.assertEqual(self.do("topic list --names").split(), ["t-a", "t-b"])

    def test_http_answers_with_the_numbers_of_the_request(self):
        http = Http(self.broker, "bob:builder")
        topics = f"/v3/clusters/{http.get('/v3/clusters')['data'][0]['cluster_id']}/topics"
        body = {"topic_name": "t-a", "partitions_count": 3, "replication_factor": 1}
        status, made = http.ask("POST", topics, body, Content_Type="application/json")
        self.assertEqual((status, made["partitions_count"], made["replication_factor"]), (201, 3, 1))


if __name__ == "__main__":
    unittest.main()
