"""The lists of topics and groups name the queue that an entry belongs to, if the user may describe that queue."""
import unittest

from _cluster import wait_until
from _commands import CommandTest
from _http import Http


def marks(http, kind):
    return {one["name"]: one["queue"] for one in http.get(f"/api/{kind}")[kind]}


class QueueMarks(CommandTest):
    def test_parts_of_queues_are_marked(self):
        self.use_secured_broker()
        self.do("queue create mail")
        self.do("queue create second-chance")
        self.do("queue create bills --dead-letters second-chance")
        self.do("topic create dlq.plain")
        self.do("produce mail", stdin="poison\n")
        self.do("queue work mail -e --exec", "exit 65")
        self.do("consume dlq.mail -n 1 -g audit --from beginning")
        self.do("dlq drop dlq.mail")
        admin = Http(self.brokers[0], "admin:secret")
        self.assertEqual(marks(admin, "topics"), {
            "mail": "mail", "dlq.mail": "mail", "bills": "bills", "second-chance": "second-chance",
            "dlq.second-chance": "second-chance", "dlq.plain": None})
        expected = {"mail": "mail", "kontiki-dlq.dlq.mail": "mail", "audit": None}
        wait_until("the groups are marked", lambda: expected.items() <= marks(admin, "groups").items())
        self.assertEqual(admin.get("/api/group?name=mail")["queue"], "mail")

        self.do("user add bob", stdin="builder\n")
        self.do("acl allow bob describe --topic dlq.mail --group kontiki-dlq.dlq.mail")
        bob = Http(self.brokers[0], "bob:builder")
        self.assertEqual(marks(bob, "topics"), {"dlq.mail": None})
        self.assertEqual(marks(bob, "groups"), {"kontiki-dlq.dlq.mail": None})


if __name__ == "__main__":
    unittest.main()
