#!/usr/bin/env python3
"""Three brokers of a released version get this one under load, and then use tiering and flows.

    RELEASED=build/released/3eab2f77/kontiki KONTIKI=build/release/kontiki \
        /usr/bin/python3 -B tests/released/upgrade_to_tiers.py
"""
import os
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "process"))

from _cluster import KONTIKI  # noqa: E402  (its folder has to be known first)
from _http import Http  # noqa: E402
from _tiers import TIER, TIERED, WITH_BUCKET, TierTest  # noqa: E402

RELEASED = os.environ.get("RELEASED", "build/released/3eab2f77/kontiki")


class UpgradeToTiers(TierTest):
    def test_old_topics_and_queues_get_the_new_features(self):
        self.nodes = list(self.use(*self.make_brokers(1, 2, 3)))
        for broker in self.nodes:
            broker.binary = RELEASED
        self.launch(*self.nodes)
        self.wait_for_queues(self.nodes)
        self.do("topic create t -p 3 -r 3")
        self.do("queue create q")
        verifier = self.start_producing(self.nodes, "t", "--per-second", "1000")
        for broker in self.nodes:
            self.assertNotEqual(self.attempt(f"topic alter t {TIERED}")[0], 0)
            self.assertNotEqual(self.attempt("queue alter q --batches")[0], 0)
            broker.stop()
            broker.binary = KONTIKI
            broker.options += WITH_BUCKET
            self.launch(broker)
            self.wait_in_step(self.nodes, "t", 3, seconds=60)
        self.eventually("the topic is tiered", lambda: self.attempt(f"topic alter t {TIERED}")[0] == 0)
        self.eventually("uploads begin", self.objects)
        counts = self.finish_producing(verifier)
        self.assertEqual((counts["failed"], counts["fatal"]), (0, ""), counts)
        self.check_acknowledged(self.nodes, "t", counts)

        self.do("queue alter q --batches")
        self.run_flow()

        self.await_upload()
        self.lose_cluster()
        self.begin(options=())
        self.do(f"restore --bucket {TIER}")
        self.check_acknowledged(self.nodes, "t", counts)

    def run_flow(self):
        """The member is not due, so only its cancellation lets the follower start."""
        http = Http(self.nodes[0])
        http.post("/queues/q/add", {"jobs": [
            {"value": "member", "id": "member", "batch": "b", "delay": "1h"},
            {"value": "follower", "id": "follower", "after": "b", "when": "ended"}]})
        self.assertEqual(http.get("/api/queues/q/job?id=follower")["state"], "waiting")
        http.post("/api/queues/q/jobs/cancel", {"ids": ["member"]})
        self.assertIn("follower", self.do("queue work q --exec cat -n 1"))


if __name__ == "__main__":
    unittest.main()
