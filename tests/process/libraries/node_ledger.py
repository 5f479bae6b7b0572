"""Jobs crash, hang, leak and compute in one process with two TypeScript workers. Every sound job succeeds."""
import json
import unittest

from _cluster import HANG_SECONDS, wait_until
from _node_workers import NodeTest

QUEUES = {"mixed": ["crash", "sound", "leak", "compute", "hang", *["sound"] * 6], "plain": ["compute", *["sound"] * 4]}
NODE = ("prlimit", "--core=0", "node", "--max-old-space-size=64")


class NodeLedger(NodeTest):
    def test_only_bad_jobs_become_dead_letters(self):
        self.serve()
        jobs = {}
        for queue, kinds in QUEUES.items():
            self.http.post("/api/queues", {"name": queue, "tries": 2, "lock_ms": 6000, "keep_ms": None,
                                           "backoff_ms": 0, "backoff_max_ms": 0})
            for number, kind in enumerate(kinds):
                jobs[id := f"{queue}-{kind}-{number}"] = queue, kind
                self.http.post(f"/queues/{queue}/add", {"jobs": [{"id": id, "value": json.dumps({"name": kind})}]})
        programs = []

        def supervise():
            if not programs or programs[-1].poll() is not None:
                programs.append(self.start("driven", "ledger", *QUEUES, node=NODE))
            for id, (queue, kind) in list(jobs.items()):
                job = self.http.get(f"/api/queues/{queue}/job?id={id}")
                if job["state"] in ("dead", "finished"):
                    self.assertEqual(job["outcome"] == "accepted", kind in ("sound", "compute"), job)
                    del jobs[id]
            return all(kind == "hang" for _, kind in jobs.values())
        wait_until("only the hung job is left", supervise, 4 * HANG_SECONDS, every=0.5)
        runs = [run for program in programs for run in program.said()]
        self.assertEqual(len(runs), len(set(runs)), "no try runs twice")
        self.assertTrue(any("sound" in run and run.endswith(" 2") for run in runs), "no sound job had its last try")


if __name__ == "__main__":
    unittest.main()
