"""The offsets that `kontiki recover` skips are no messages, no jobs and no dead letters."""
import unittest

from _cluster import ProcessTest, wait_until

SKIPPED = 1 << 30


class RecoverGap(ProcessTest):
    def do(self, line, stdin=""):
        return self.kontiki(*line.split(), "-b", self.addresses(self.brokers_in_use), stdin=stdin)

    def start_three(self):
        self.brokers_in_use = self.cluster(1, 2, 3, options=("--shards", "1", "--offsets.topic.num.partitions", "1"))

    def go_on_with_one(self):
        self.do("cluster health --wait")
        for broker in self.brokers_in_use:
            broker.stop()
        survivor = self.brokers_in_use[0]
        self.kontiki("recover", "--data", str(survivor.data), "--abandon", "--yes")
        self.brokers_in_use = [survivor]
        survivor.start()
        survivor.wait_ready()
        return survivor

    def await_counts(self, **wanted):
        """Ready and dead jobs, by queue."""
        def counts():
            queues = self.look_up(self.brokers_in_use, "queue", "list")
            return {one["name"]: (one["ready"], one["dead"]) for one in queues}
        wait_until(f"the counts are {wanted}", lambda: counts() == wanted)

    def test_readers_reach_the_end(self):
        self.start_three()
        self.create_topic(self.brokers_in_use, "t", replication_factor=3)
        self.do("produce t", stdin="a\nb\n")
        self.assertEqual(self.do("consume t -g readers -e --from beginning"), "a\nb\n")
        self.do("produce t", stdin="c\n")
        self.assertEqual(self.do("consume t -g readers -e"), "c\n")
        self.do("topic create later -p 1")
        survivor = self.go_on_with_one()

        self.assertGreaterEqual(self.ends([survivor], "t")[0], SKIPPED + 3)
        self.assertEqual(self.do("consume t -e"), "a\nb\nc\n")
        self.assertEqual(self.do("consume later -e"), "")
        self.assertEqual(self.kcat(survivor, "-C", "-t", "t", "-e", "-q").split(), [b"a", b"b", b"c"])
        self.assertEqual(self.kcat(survivor, "-C", "-t", "later", "-e", "-q", "-o", "1000"), b"")
        self.assertIn("3 messages", self.do(f"backup {self.folder}/saved --records"))
        self.assertIn("total lag: 0\n", self.do("group describe readers"))

    def test_queues_and_letters_leave_the_gap_out(self):
        self.start_three()
        self.do("queue create empty -p 1")
        self.do("queue create jobs -p 1 --tries 1")
        self.do("produce jobs", stdin="fails\n")
        self.do("queue work jobs -e --exec false")
        self.do("produce jobs", stdin="waits\n")
        self.await_counts(empty=(0, 0), jobs=(1, 1))
        survivor = self.go_on_with_one()

        self.await_counts(empty=(0, 0), jobs=(1, 1))
        metric = 'kontiki_queue_dead_jobs{queue="jobs"} 1\n'
        wait_until("the metric agrees", lambda: metric in survivor.get("/metrics")[1])
        self.do("dlq list dlq.empty")
        self.do("queue delete empty -y")
        self.do("queue work jobs -e --exec false")
        self.await_counts(jobs=(0, 2))
        self.assertEqual([one["messages"] for one in self.look_up([survivor], "dlq", "list", "dlq.jobs")], [2])
        self.assertIn("sent back 2 dead letters", self.said("dlq redrive dlq.jobs"))
        self.await_counts(jobs=(2, 0))

        # A position that goes back has the gap before it again.
        self.do("group reset-offsets kontiki-dlq.dlq.jobs -t dlq.jobs --to-earliest -y")
        self.assertIn("dropped 2 dead letters", self.said("dlq drop dlq.jobs -y"))
        self.await_counts(jobs=(2, 0))

    def said(self, line):
        code, out, err = self.try_kontiki(*line.split(), "-b", self.addresses(self.brokers_in_use))
        self.assertEqual(code, 0, err)
        return out + err


if __name__ == "__main__":
    unittest.main()
