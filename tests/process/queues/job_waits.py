"""POST /queues/{queue}/wait on three brokers: the leader answers when a job ends."""
import unittest
from concurrent.futures import FIRST_COMPLETED, ThreadPoolExecutor, wait

from _cluster import HANG_SECONDS
from _http import Http
from _results import LARGEST, ResultTest

NOTHING = {"jobs": [], "look_up": []}
# A wait lasts 30 s. An answer before this time shows that something has ended it.
EARLY_SECONDS = 25


class JobWaits(ResultTest):
    def setUp(self):
        super().setUp()
        self.pool = ThreadPoolExecutor(4)
        self.addCleanup(self.pool.shutdown, wait=False)

    def ends(self, offsets, query="", **fields):
        return self.http.ask("POST", f"/queues/q/wait{query}", {"partition": 0, "offsets": offsets, **fields})

    def begin(self, *offsets):
        """Returns a request that the leader surely holds, because it has replaced its twin."""
        twins = [self.pool.submit(self.ends, offsets, watch="w") for _ in range(2)]
        [replaced], [held] = wait(twins, EARLY_SECONDS, FIRST_COMPLETED)
        self.assertEqual(replaced.result(), (200, NOTHING))
        return held

    def told(self, held):
        status, answer = held.result(EARLY_SECONDS)
        self.assertEqual(status, 200, answer)
        return [(job["id"], job["outcome"], job["result"]) for job in answer["jobs"]], answer["look_up"]

    def test_each_end_is_reported(self):
        # The results stay on their way, so the queue's leader can show them.
        holder = self.start_without_results_leader("--backoff 0s")
        self.add("a", "b", "dead", "running")
        receipts = self.take(4)
        self.assertEqual(self.ends([0, 1], "?wait=10ms"), (200, NOTHING))
        held = self.begin(3, 1, 0, 1)
        self.assertEqual(self.verdict("release", receipts["a"]), 200)
        self.accept({"b": receipts["b"], **self.take()})
        self.assertIn(self.told(held)[0][0], [("a", "accepted", "A"), ("b", "accepted", "B")])
        self.assertEqual([job["result"] for job in self.ends([3, 1, 0, 1])[1]["jobs"]], ["A", "B"])

        held = self.begin(2, 3)
        self.assertEqual(self.verdict("reject", receipts["dead"]), 200)
        self.assertEqual(self.told(held), ([], [2]))
        self.add("delayed", delay="1h")
        for offset, name in (3, "running"), (4, "delayed"):
            held = self.begin(offset)
            self.http.post("/api/queues/q/jobs/cancel", {"ids": [name]})
            self.assertEqual(self.told(held), ([], [offset]))

        self.finish(*"uvwxyz", result=lambda name: name * LARGEST)
        page = self.ends(list(range(5, 11)))[1]
        self.assertEqual(([job["id"] for job in page["jobs"]], page["look_up"]), ([*"uvw"], []))
        holder.start()
        holder.wait_ready(HANG_SECONDS)
        self.stored(8)
        self.assertEqual(self.ends([0, 11, 2**63 - 1]), (200, {"jobs": [], "look_up": [0, 11, 2**63 - 1]}))

    def test_a_new_leader_a_purge_a_deletion_and_bad_requests(self):
        self.start("")
        self.add("a", "purged")
        for fields in ({"offsets": [-1]}, {"offsets": ["0"]}, {"offsets": [0] * 1001}, {"offsets": None},
                       {"partition": None}, {"watch": "w" * 65}, {"ids": ["a"]}, {"query": "?wait=31s"}):
            self.assertEqual(self.ends(**{"offsets": [0], **fields})[0], 400, fields)
        self.assertEqual(self.ends([0], partition=1)[1]["error_code"], 40402)
        self.assertEqual(self.ends([]), (200, NOTHING))

        leader = self.leader_of(self.brokers, "q")
        self.http = Http(self.use(*(one for one in self.brokers if one is not leader))[0])
        command = self.pool.submit(self.attempt, "queue job wait q a")
        held = self.begin(0)
        leader.kill()
        self.assertEqual(self.verdict("accept", self.take()["a"]), 200)
        self.assertEqual(self.told(held), ([("a", "accepted", None)], []))
        self.assertEqual(command.result(HANG_SECONDS)[0], 0)

        held = self.begin(1)
        self.http.post("/api/queues/q/purge")
        self.assertEqual(self.told(held), ([], [1]))
        self.add("deleted")
        held = self.begin(2)
        self.http.must("DELETE", "/api/queues/q?force=true")
        self.assertEqual(held.result(EARLY_SECONDS)[0], 404)

    def test_rights_count_at_the_answer(self):
        (self.home / "users").write_text("admin:secret\n")
        [broker] = self.use(*self.make_brokers(1, options=("--users", str(self.home / "users"), "--acls", "true")))
        broker.start()
        broker.wait_ready()
        self.log_in("admin", "secret")
        self.do("user add ada", stdin="pw")
        self.do("acl allow ada all --topic q --group q")
        self.do("queue create q --results 1h")
        self.http = Http(broker, "ada:pw")
        self.add("secret", "later")
        held = self.begin(0)
        self.accept(self.take())
        self.assertEqual(self.told(held), ([], [0]))
        held = self.begin(1)
        self.do("acl remove ada all --topic q")
        self.do("queue job cancel q later")
        self.assertEqual((held.result(EARLY_SECONDS)[0], self.ends([1])[0]), (403, 403))


if __name__ == "__main__":
    unittest.main()
