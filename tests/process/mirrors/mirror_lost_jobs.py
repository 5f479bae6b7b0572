"""After `kontiki recover` at its source, a mirror keeps the unfinished jobs that only it has."""
import unittest

from _cluster import HANG_SECONDS
from _http import Http
from _mirrors import MirrorTest, lines

SMALL = ("--shards", "1", "--offsets.topic.num.partitions", "1")
QUEUES = ("unfinished", "finished", "idle")


class LostJobs(MirrorTest):
    def test_only_a_copy_with_unfinished_lost_jobs_stops(self) -> None:
        *_, survivor = self.start_source(3, SMALL)
        spare, = self.start_target(1, SMALL)
        with self.source():
            self.do("cluster spread --without 3")
            for name in QUEUES:  # a single replica has no election, which would stop its copy for a lost leader epoch
                self.do(f"queue create {name} --partitions 1 --replication-factor 1")
            self.do("cluster health --wait")
        self.create_mirror()
        with self.source():
            for name in ("unfinished", "finished"):
                self.do(f"produce {name}", stdin=lines("lost", 3))
            self.do("consume finished --at-most-once --share finished -n 3")
        for name in QUEUES:
            self.await_copy(name)
        self.eventually("the copy has the verdicts",
                        lambda: Http(spare).get("/api/queues/finished/jobs/count")["count"] == 0)
        for broker in self.sources:
            broker.kill()
        self.kontiki("recover", "--data", str(survivor.data), "--abandon", "--yes")
        survivor.start()
        survivor.wait_ready(HANG_SECONDS)
        with self.source():
            for name in QUEUES:
                self.do(f"produce {name}", stdin="later\n")
        self.assertIn("from offset 0", self.await_topic("unfinished", "cut_back")["reason"])
        for name in ("finished", "idle"):
            self.await_copy(name)
        self.do("mirror promote old --topics unfinished --force")
        self.assertEqual(self.do("consume unfinished --at-most-once --share unfinished -n 3"), lines("lost", 3))


if __name__ == "__main__":
    unittest.main()
