"""Django's outbox keeps the order of a key in an ordered queue, also behind a row that is put off."""
import json
import unittest

from _frameworks import DjangoTest, until
from _http import Http

ENQUEUE = """
from kontiki.django import using
from shop.work import echo
for key, step in ("a", "pay"), ("a", "ship"), ("b", "other"):
    using(echo, key=key).enqueue(step)
"""


class DjangoOutboxOrder(DjangoTest):
    def steps_if_the_first_row_is_late(self, is_ordered):
        self.configure(enqueue="outbox", imports=["shop.work"], rules={"default": {"ordered": is_ordered}})
        self.leave_rows(ENQUEUE).ends()
        self.sql("update kontiki_outbox set claimed_until = 4000000000 where id = (select min(id) from kontiki_outbox)")
        self.manage("kontiki_worker", "--threads", "1")
        until("the key b is relayed", lambda: not self.sql("select id from kontiki_outbox where job like '%other%'"))
        self.sql("update kontiki_outbox set claimed_until = 0")
        until("all rows are relayed", lambda: not self.sql("select id from kontiki_outbox"))
        return [json.loads(value)["data"]["args"][0] for value in Http(self.broker).values("default")]

    def test_a_row_of_an_ordered_queue_waits_for_its_key(self):
        self.assertEqual(self.steps_if_the_first_row_is_late(True), ["other", "pay", "ship"])

    def test_a_row_of_another_queue_does_not(self):
        self.assertEqual(self.steps_if_the_first_row_is_late(False), ["ship", "other", "pay"])


if __name__ == "__main__":
    unittest.main()
