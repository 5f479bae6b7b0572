"""A user or a share group is deleted while a client still uses it."""
import select
import unittest

from _cluster import HANG_SECONDS
from _commands import CommandTest
from _http import Http


class DeletedWhileUsed(CommandTest):
    def line_of(self, stream):
        self.assertTrue(select.select([stream], [], [], HANG_SECONDS)[0], "no line comes")
        return stream.readline()

    def test_the_consumers_of_a_deleted_user_name_the_refused_login(self):
        self.use_secured_broker("--group.initial.rebalance.delay.ms", "0")
        self.do("produce t", stdin="first\n")
        self.do("user add bob", stdin="pw\n")
        self.do("acl allow bob read --topic t --group g")
        self.log_in("bob", "pw")
        consumers = [self.spawn("consume t --from beginning"), self.spawn("consume t --group g")]
        for consumer in consumers:
            self.assertEqual(self.line_of(consumer.stdout), "first\n")
        self.log_in("admin", "secret")
        self.do("user delete bob")
        for consumer in consumers:
            self.assertIn("the cluster refuses the login now", self.line_of(consumer.stderr))
            consumer.kill()

    def test_a_take_makes_its_deleted_group_again(self):
        broker, = self.use(self.one_broker())
        self.do("produce t", stdin="job\n")
        for _ in range(2):
            self.assertEqual(len(Http(broker).post("/queues/t/g/take?wait=5s")["messages"]), 1)
            self.assertEqual([one["group"] for one in self.ask("group list")], ["g"])
            self.do("group delete g")


if __name__ == "__main__":
    unittest.main()
