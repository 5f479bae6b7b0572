"""A lone survivor is an ordinary cluster: its counts leave the gap out, and it takes topics and transactions."""
import json
import unittest
from contextlib import suppress

from confluent_kafka import Producer

from _cluster import HANG_SECONDS, ProcessTest, wait_until


class RecoverCounts(ProcessTest):
    def do(self, line, stdin=""):
        return self.kontiki(*line.split(), "-b", self.addresses([self.survivor]), stdin=stdin)

    def ask(self, line):
        return json.loads(self.do(line + " --json"))

    def page(self, path):
        return json.loads(self.survivor.get(path)[1])

    def counts_on(self, broker):
        return {one["topic"]: one["messages"] for one in self.look_up([broker], "topic", "list", "--sizes")}

    def has_stored(self, value):
        with suppress(FileNotFoundError):
            return any(value in path.read_bytes() for path in self.survivor.files())
        return False

    def test_the_last_of_three(self):
        brokers = self.cluster(1, 2, 3, options=("--shards", "2", "--offsets.topic.num.partitions", "2"))
        self.survivor = brokers[0]
        for line in ("topic create t -p 1", "topic create empty -p 2", "queue create jobs -p 1",
                     "topic create later -p 1 -c delivery.topic=t"):
            self.do(line)
        self.do("produce t", stdin="a\n")
        self.do("consume t -g readers -e --from beginning")
        self.do("produce t", stdin="<unread>\n")
        self.do("produce jobs", stdin="<old job>\n")
        # A copy that is a moment behind still counts as healthy.
        wait_until("the survivor has the last messages", lambda: all(map(self.has_stored, (b"<unread>", b"<old job>"))))
        self.do("cluster health --wait")
        for broker in brokers:
            broker.stop()
        self.check_plans()
        self.survivor.start()
        self.survivor.wait_ready()
        self.do("produce t", stdin="c\n")
        self.do("produce jobs", stdin="new\n")
        for check in (self.check_topics, self.check_lags, self.check_queue, self.check_new_work, self.check_mirror):
            with self.subTest(check.__name__):
                check()

    def check_plans(self):
        words = ("recover", "--data", str(self.survivor.data))
        undecided = self.kontiki(*words)
        self.assertIn("cannot serve the metadata and 8 partitions", undecided)
        self.assertNotIn("Nothing needs", undecided)
        plan = self.kontiki(*words, "--abandon", "--yes")
        losses = plan.split("\n\n")[0]
        self.assertIn("topic empty: perhaps the newest messages of 2 partitions", losses)
        self.assertIn("offsets that groups have committed", losses)
        self.assertIn("Internal partitions of groups and transactions that go on: 2.", plan)
        self.assertNotIn("__consumer_offsets", plan)

    def check_topics(self):
        wanted = {"t": 3, "empty": 0, "jobs": 2, "dlq.jobs": 0}
        wait_until("the command counts", lambda: wanted.items() <= self.counts_on(self.survivor).items())
        shown = {one["name"]: (one["messages"], one["written"]) for one in self.page("/api/topics")["topics"]}
        self.assertEqual((shown["t"], shown["empty"]), ((3, 3), (0, 0)))
        self.assertEqual(self.ask("topic trim t --all --dry-run")["messages"], 3)
        self.assertEqual(self.ask("topic delayed later")["unread"], 0)

    def check_lags(self):
        self.assertIn("total lag: 2\n", self.do("group describe readers"))
        self.assertEqual(self.page("/api/group?name=readers")["lag_messages"], 2)
        metric = 'kontiki_consumer_lag_messages{group="readers",topic="t"} 2\n'
        wait_until("the metric agrees", lambda: metric in self.survivor.get("/metrics")[1])

    def check_queue(self):
        def counts():
            return [(one["ready"], one["written"]) for one in self.ask("queue list")]
        self.assertEqual(counts(), [(2, 2)])
        # The group has the gap before it again.
        self.do("group reset-offsets jobs -t jobs --to-earliest -y")
        self.assertEqual(counts(), [(2, 2)])
        self.assertEqual([one["messages"] for one in self.ask("group lag jobs")], [2])

    def check_new_work(self):
        self.assertIn("replication factor 3", self.do("topic create fresh -p 1"))
        payer = Producer({"bootstrap.servers": self.addresses([self.survivor]), "transactional.id": "payer",
                          "log_level": 0})
        payer.init_transactions(HANG_SECONDS)
        payer.begin_transaction()
        payer.produce("fresh", "paid")
        payer.commit_transaction(HANG_SECONDS)
        self.assertEqual(self.do("consume fresh --from beginning -n 1"), "paid\n")

    def check_mirror(self):
        spare, = self.cluster(7, options=("--shards", "1"))
        self.kontiki("mirror", "create", "main", "--from", self.addresses([self.survivor]), "--topics", "t",
                     "-b", self.addresses([spare]))
        wait_until("the copy counts like its source", lambda: self.counts_on(spare).get("t") == 3)


if __name__ == "__main__":
    unittest.main()
