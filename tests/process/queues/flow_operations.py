"""An operator's work on a queue or its cluster starts no follower early."""
import unittest
from contextlib import suppress

from _commands import REFUSED
from _flow_site import MEMBER_FAILED, RULES, SMALL, FlowTest, flow, follower, members
from _http import Http


class Operations(FlowTest):
    def test_a_purge_a_reset_and_a_queue_made_anew(self):
        self.start()
        for check in self.check_purge, self.check_reset, self.check_made_anew, self.check_partitions:
            with self.subTest(check.__name__):
                self.queue = check.__name__.removeprefix("check_")
                self.do(f"queue create {self.queue} {RULES}")
                check()

    def check_purge(self):
        self.add(flow(), follower("sweep", "1", when="ended"))
        self.accept(self.take("a", "b", "c"), "a")
        self.await_counts("1", unfinished=2, accepted=1)
        self.do("queue purge purge --yes")
        self.await_counts("1", accepted=1, failed=2)
        self.take()
        self.await_letters(0)
        self.add(follower("late", "1"))
        self.await_letters(1)
        self.assertEqual(self.job("late")["last_error"], MEMBER_FAILED)

    def check_reset(self):
        """A skipped member has failed. A rewind repeats the members, and their follower waits for them again."""
        offsets = self.add(members("1", "a", "b"), follower("join", "1"), follower("undo", "1", when="failed"))
        self.do(f"group reset-offsets reset -t reset --to-offset {offsets['b']}")
        self.await_counts("1", unfinished=1, failed=1)
        self.work("b", "undo")
        self.await_letters(1)

        offsets = self.add(members("2", "c"), follower("after-c", "2"))
        self.accept(self.take_until("c"))
        self.accept(self.take_until("after-c"))
        self.await_finished(unfinished=0)
        self.do(f"group reset-offsets reset -t reset --to-offset {offsets['c']}")
        self.work("c")
        self.assertEqual(sum(self.counts("2")), 1)

    def check_made_anew(self):
        self.add(members("1", "a", "b"), follower("join", "1"))
        jobs = self.take("a", "b")
        self.accept(jobs, "a")
        self.reject(jobs, "b")
        self.await_letters(2)
        # The letters outlast their queue.
        self.do("topic delete --force made_anew")
        self.do(f"queue create made_anew {RULES}")
        self.assertEqual(self.batches(), [])
        self.add(members("1", "x", "y"), follower("new-join", "1"))
        jobs = self.take("x", "y")
        self.fails("dlq redrive dlq.made_anew", REFUSED, "has forgotten or begun anew")
        self.work("b")
        self.take()
        self.await_counts("1", unfinished=2)
        self.accept(jobs)
        self.work("new-join")
        self.assertEqual(self.results("1"), ["x", "y"])
        self.await_letters(1)

    def check_partitions(self):
        self.add(members("1", "a"), follower("join", "1"))
        self.fails("topic alter partitions --partitions 2", REFUSED, "each would count only its own members")
        self.do("queue alter partitions --no-batches")
        self.do("topic alter partitions --partitions 2")
        self.assertNotEqual(self.attempt("queue alter partitions --batches")[0], 0)
        jobs = self.take_until("a")
        self.assert_waiting("join")
        self.accept(jobs)
        self.take_until("join")

    def test_a_revoked_right(self):
        self.use_secured_broker(*SMALL)
        self.nodes = self.brokers
        admin, worker = Http(self.nodes[0], "admin:secret"), Http(self.nodes[0], "worker:secret")
        self.do(f"queue create q {RULES}")
        self.do("user add worker", stdin="secret\n")
        for rule in "read write describe --topic q --topic results.q", "read --group q":
            self.do(f"acl allow worker {rule}")
        self.http = worker
        self.add(members("1", "a", "b"), follower("join", "1"))
        jobs = self.take("a", "b")
        self.accept(jobs, "a")
        self.assertEqual(self.results("1"), ["a"])

        self.do("acl remove worker read --topic results.q")
        self.assertEqual(worker.ask("GET", "/api/queues/q/batch/results?name=1")[0], 403)
        self.assertEqual(self.counts("1"), (1, 1, 0))
        self.do("acl remove worker read write --topic q")
        for path in "batch?name=1", "batches":
            self.assertEqual(worker.ask("GET", f"/api/queues/q/{path}")[0], 403)
        self.assertEqual(worker.ask("POST", "/queues/q/add", {"jobs": members("1", "c")})[0], 403)
        self.assertEqual(worker.ask("POST", "/queues/q/q/accept", {"receipts": [jobs["b"]["receipt"]]})[0], 403)
        self.http = admin
        self.take()
        self.assertEqual(self.counts("1"), (1, 1, 0))

        self.do("acl allow worker read write --topic q --topic results.q")
        self.http = worker
        self.accept(jobs, "b")
        self.work("join")
        self.assertEqual(self.results("1"), ["a", "b"])

    def test_the_last_of_three_brokers_is_recovered(self):
        self.start()
        batches = self.fill()
        # A replica that has this job has all ends before it.
        self.add([{"value": "<the last job>", "id": "mark", "delay": "1h"}])
        self.do("produce dlq.q", stdin="<the last letter>\n")
        self.do("dlq drop dlq.q --offset 3 -p 0")
        survivor = self.nodes[0]

        def has_stored(value):
            with suppress(FileNotFoundError):
                return any(value in path.read_bytes() for path in survivor.files())
            return False
        self.eventually("the survivor has all", lambda: all(map(has_stored, (b"<the last job>", b"<the last letter>"))))
        self.do("cluster health --wait")
        for broker in self.nodes:
            broker.stop()
        self.kontiki("recover", "--data", str(survivor.data), "--abandon", "--yes")
        survivor.start()
        survivor.wait_ready()
        self.go_to([survivor])
        for name in "bc":
            self.eventually(f"{name} is released", lambda name=name: (
                self.job(name)["state"] != "locked" or self.attempt(f"queue job release q {name}")[0] == 0))
        self.finish_filled(batches)


if __name__ == "__main__":
    unittest.main()
