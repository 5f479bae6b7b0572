"""Flows of Django's tasks: at the commit, by the outbox, and with Django's own backends."""
import json
import unittest

from _frameworks import DjangoTest, recipe, until
from _http import Http

BACKENDS = """
TASKS["default"]["QUEUES"] = ["default", "bulk"]
TASKS["inline"] = {"BACKEND": "django.tasks.backends.immediate.ImmediateBackend"}
TASKS["dummy"] = {"BACKEND": "django.tasks.backends.dummy.DummyBackend"}
"""


class DjangoFlows(DjangoTest):
    def setUp(self):
        super().setUp()
        self.queue = self.library.queue("default")
        self.configure(BACKENDS, imports=["shop.flows"], tasks={"*": {"tries": 1}})

    def check(self, code):
        self.shell(f"from shop.flows import *; {code}").ends()

    def rows(self):
        return self.sql("select job::json->>'id' from kontiki_outbox order by id")

    def test_both_ways_of_adding(self):
        for mode, slots in (("on_commit", "--threads"), ("outbox", "--processes")):
            self.configure(enqueue=mode)
            worker = self.manage("kontiki_worker", slots, "2")
            worker.logs("has started")
            self.check(f"beside_a_worker({recipe('django.md', 'add_flow')!r})")
            worker.terminate()
            worker.ends()

    def test_mistakes_and_other_backends(self):
        for mode in ("on_commit", "outbox"):
            self.configure(enqueue=mode)
            self.check("mistakes(); with_other_backends()")
        self.assertEqual(self.rows(), [])
        self.assertRaisesRegex(Exception, "default", self.queue.describe)

    def test_a_follower_in_another_queue_is_refused(self):
        for mode in ("on_commit", "outbox"):
            self.configure(enqueue=mode)
            self.check("stray()")

    def values(self):
        return [json.loads(value)["data"]["args"][0] for value in Http(self.broker).values("default")]

    def test_a_repeated_flow_is_dropped_as_a_whole_and_for_good(self):
        self.check("click(1); click(2)")
        self.assertEqual(self.rows(), [])
        self.leave_rows("from shop.flows import *; click(3); click(4)").ends()
        self.queue.pause()
        self.manage("kontiki_worker", "--threads", "1").logs("repeats an unfinished one")
        until("no row is left for a later add", lambda: not self.sql("select id from kontiki_outbox"))
        self.assertEqual(self.values(), [*(f"{step}-{flow} 1" for flow in "abcd" for step in ("charge", "ship")),
                                         "only-e 1"])

    def test_a_flow_with_a_refused_later_step_stays_as_a_whole(self):
        self.configure(max_bytes=3_000_000)
        self.check("add_flow([job(echo, 1), job(echo, 'x' * 2_000_000)]); echo.enqueue(2)")
        self.assertEqual((len(self.rows()), self.values()), (2, [2]))

    def test_no_follower_passes_a_member_in_the_outbox(self):
        self.configure(enqueue="outbox", max_bytes=3_000_000)
        self.leave_rows("from shop.flows import *\n"
                        "stage('claimed', 1); stage('refused', 'x' * 2_000_000); stage('free', 1)").ends()
        self.sql("update kontiki_outbox set claims = 1, claimed_by = 1, claimed_until = 9e9 "
                 "where job like '%claimed-0%'")
        self.manage("kontiki_worker", "--threads", "2")
        stay = [f"{name}-{number}" for name in ("claimed", "refused") for number in range(4)]
        until("the other rows are relayed", lambda: self.rows() == stay)
        self.queue.wait("free-3")
        until("a relay has passed over a follower twice", lambda: self.sql(
            "select claims > 2 from kontiki_outbox where job like '%claimed-3%'") == ["t"])
        self.assertEqual(self.rows(), stay)

        self.sql("update kontiki_outbox set claimed_until = 0, job = replace(job, 'xxxxxxxxxx', ''), size = 999")
        until("all rows are relayed", lambda: not self.rows())
        for name in ("claimed", "refused"):
            self.queue.wait(f"{name}-3")
            offsets = [self.queue.get(f"{name}-{number}")["offset"] for number in (0, 2, 3)]
            self.assertEqual(offsets, sorted(offsets))

    def test_a_queue_that_cannot_have_batches_relays_its_other_jobs(self):
        self.configure(enqueue="outbox", rules={"default": {"partitions": 2}})
        self.check("stage('flow', 1); using(echo, id='plain').enqueue(1)")
        self.manage("kontiki_worker", "--threads", "1").logs("batches need a queue of one partition")
        until("the plain job is relayed", lambda: self.rows() == [f"flow-{number}" for number in range(4)])
        self.queue.wait("plain")


if __name__ == "__main__":
    unittest.main()
