"""A share group that is deleted at the source frees its jobs in the copy."""
import unittest

from _http import Http
from _mirrors import MirrorTest


class DeletedGroup(MirrorTest):
    def test_only_the_deleted_group_loses_its_jobs(self):
        (theirs,), (ours,) = self.start_source(), self.start_target()

        def take(broker, group):
            return Http(broker).post(f"/queues/orders/{group}/take?wait=1s")["messages"]

        def reads(group):
            return '"orders"' in self.attempt(f"group describe {group} --json")[1]
        with self.source():
            self.do("produce orders", stdin="done\n")
            for group in ("gone", "stays"):
                self.do(f"group alter {group} --set share.auto.offset.reset=earliest")
                job, = self.eventually("a job is taken", lambda: take(theirs, group))
                Http(theirs).post(f"/queues/orders/{group}/accept", {"receipts": [job["receipt"]]})
            self.do("produce orders", stdin="open\n")
        self.create_mirror()
        self.eventually("both groups are copied", lambda: reads("gone") and reads("stays"))
        with self.source():
            self.do("group delete gone")
        self.eventually("the copy forgets the group", lambda: not reads("gone"))
        self.assertTrue(reads("stays"))
        self.do("mirror promote old")
        self.assertFalse(reads("gone"))
        job, = self.eventually("the open job is taken", lambda: take(ours, "stays"))
        self.assertEqual(job["value"], "open")


if __name__ == "__main__":
    unittest.main()
