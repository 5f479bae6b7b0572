"""`kontiki queue` and /api/queues: making, counting, pausing, purging, deleting, saving and restoring queues."""
import json
import unittest
import urllib.error
import urllib.request

from confluent_kafka import Producer

from _cluster import HANG_SECONDS, NOT_FOUND, ProcessTest, wait_until

USAGE, REFUSED = 2, 5
COUNTS = ("ready", "locked", "waiting", "dead")
OPTIONS = ("--offsets.topic.num.partitions", "1")


class NamedQueues(ProcessTest):
    def start(self, *node_ids):
        self.nodes = self.cluster(*node_ids, options=OPTIONS)

    def do(self, line, stdin=""):
        return self.kontiki(*line.split(), "-b", self.addresses(self.nodes), stdin=stdin)

    def refused(self, line, code, reason):
        answer = self.try_kontiki(*line.split(), "-b", self.addresses(self.nodes))
        self.assertEqual(answer[0], code, answer)
        self.assertIn(reason, answer[2])

    def ask(self, method, path, body=None):
        request = urllib.request.Request(f"http://{self.nodes[0].http}{path}", json.dumps(body or {}).encode(),
                                         {"Content-Type": "application/json"}, method=method)
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=HANG_SECONDS) as ok:
                return json.load(ok)
        except urllib.error.HTTPError as error:
            return json.load(error)

    def take(self, wait="5s"):
        return self.ask("POST", f"/queues/jobs/jobs/take?wait={wait}")["messages"]

    def settle(self, verdict):
        job, = self.take()
        self.assertEqual(self.ask("POST", f"/queues/jobs/jobs/{verdict}", {"receipts": [job["receipt"]]})["done"], 1)

    def expect_counts(self, *counts):
        def listed():
            queue, = json.loads(self.do("queue list --json"))
            return tuple(queue[name] for name in COUNTS)

        def measured():
            lines = [line.split() for node in self.nodes for line in node.get("/metrics")[1].splitlines()]
            return tuple(sum(int(line[1]) for line in lines if line[0] == f'kontiki_queue_{name}_jobs{{queue="jobs"}}')
                         for name in COUNTS)
        try:
            wait_until("the jobs are counted", lambda: listed() == measured() == counts)
        except AssertionError:
            self.fail(f"the list has {listed()} and the metrics have {measured()}, not {counts}")

    def counted_queues(self):
        queues = json.loads(self.do("queue list --json"))
        self.assertNotIn(None, [queue[name] for queue in queues for name in COUNTS])
        return queues

    def topics(self):
        return sorted(name for name in self.do("topic list --names").split() if not name.startswith("__"))

    def fill(self):
        """Leaves one finished and one dead job, one that backs off, and two ready ones."""
        self.do("produce jobs", "1\n2\n3\n4\n5\n")
        for verdict in "accept", "reject", "release":
            self.settle(verdict)

    def test_the_life_of_a_queue_on_three_brokers(self):
        self.start(1, 2, 3)
        self.do("queue create jobs --backoff 10m --lock 1h --partitions 2")
        self.assertEqual(self.topics(), ["dlq.jobs", "jobs"])
        self.expect_counts(0, 0, 0, 0)
        self.fill()
        self.assertEqual(len(self.take()), 1)
        self.do("produce jobs -H x-opt-delivery-delay=86400000", "tomorrow\n")
        self.expect_counts(1, 1, 2, 1)

        self.do("queue pause jobs")
        self.assertEqual(self.take("300ms"), [])
        self.do("queue resume jobs")
        self.settle("reject")
        self.do("produce jobs", "6\n")
        self.expect_counts(1, 1, 2, 2)

        self.refused("queue delete jobs", REFUSED, "unfinished jobs: 4, dead letters: 2")
        self.assertEqual(json.loads(self.do("queue purge jobs --json"))["purged"], 4)
        self.expect_counts(0, 0, 0, 2)
        self.assertEqual(self.take("300ms"), [])
        self.refused("queue delete jobs", REFUSED, "dead letters: 2")
        self.do("dlq drop dlq.jobs")
        self.expect_counts(0, 0, 0, 0)
        self.do("queue delete jobs")
        wait_until("nothing is left", lambda: self.topics() == [] and self.do("group list --json").strip() == "[]")

    def test_only_committed_jobs_are_ready(self):
        self.start(1)
        self.do("queue create jobs")
        producer = Producer({"bootstrap.servers": self.addresses(self.nodes), "transactional.id": "t", "log_level": 0})
        producer.init_transactions(HANG_SECONDS)
        for end in producer.commit_transaction, producer.abort_transaction, producer.commit_transaction, None:
            producer.begin_transaction()
            producer.produce("jobs", b"job")
            producer.flush(HANG_SECONDS)
            if end:
                end(HANG_SECONDS)
        self.expect_counts(2, 0, 1, 0)
        producer.abort_transaction(HANG_SECONDS)
        self.expect_counts(2, 0, 0, 0)

    def test_rules_are_obeyed_or_refused(self):
        self.start(1)
        self.do("produce jobs", "old\n")
        self.refused("queue create jobs", REFUSED, "--adopt")
        self.refused("queue describe jobs", NOT_FOUND, "is not a queue")
        self.do("queue create jobs --adopt --tries unlimited --ordered")
        self.expect_counts(1, 0, 0, 0)
        self.refused("queue create jobs", REFUSED, "exists already")
        self.refused("queue alter jobs --partitions 2", REFUSED, "queue.ordered")
        self.refused("queue alter jobs --backoff 5m..1s", USAGE, "must grow")
        self.refused("queue alter jobs --tries 0", USAGE, "1 to 1000")
        self.refused("queue alter jobs", USAGE, "nothing to change")
        self.refused("consume jobs --group jobs -e", REFUSED, "kontiki queue work")
        self.refused("group delete jobs", REFUSED, "kontiki queue delete")
        self.do("queue alter jobs --keep 30d --backoff 2s..1h --unordered --no-dead-letters")
        shown = json.loads(self.do("queue describe jobs --json"))
        self.assertEqual([shown[name] for name in ("tries", "backoff_ms", "backoff_max_ms", "keep_ms", "dead_letters")],
                         [None, 2000, 3_600_000, 30 * 86_400_000, None])
        self.assertNotIn("unfinished", self.do("queue describe jobs"))
        self.do("queue alter jobs --set retention.unfinished=false --set retention.ms=4d")
        self.assertIn("deleted beyond 4d", self.do("queue describe jobs"))
        self.assertEqual(json.loads(self.do("queue describe jobs --json"))["unfinished_ms"], 4 * 86_400_000)
        self.assertIn("1 to 1000", self.ask("PATCH", "/api/queues/jobs", {"tries": 0})["message"])

        self.do("group reset-offsets mail --topic jobs --to-earliest")
        self.refused("queue create mail", REFUSED, "consumer group has the name")
        self.assertNotIn("mail", self.topics())

    def test_a_restored_queue_has_its_rules_jobs_and_letters(self):
        self.start(1)
        self.do("queue create jobs --tries 7 --backoff 10m")
        self.do("produce jobs -H x-opt-delivery-delay=86400000", "tomorrow\n")
        self.fill()
        self.expect_counts(2, 0, 2, 1)
        self.do(f"backup {self.folder}/saved --records")
        self.do("queue delete jobs --force")
        self.do(f"restore {self.folder}/saved")
        self.expect_counts(2, 0, 2, 1)
        self.assertEqual(json.loads(self.do("queue describe jobs --json"))["tries"], 7)
        self.assertEqual([self.take()[0]["value"] for _ in range(2)], ["4", "5"])

    def test_queues_that_take_the_letters_of_others_are_restored_and_spared(self):
        self.start(1)
        for line in "c --no-dead-letters", "b --dead-letters c", "a --dead-letters b":
            self.do(f"queue create {line}")
        before = self.counted_queues()
        self.do(f"backup {self.folder}/saved --records")
        self.refused("queue delete b", REFUSED, "'a' sends its dead letters")
        self.do("queue delete a")
        self.assertEqual(self.topics(), ["b", "c"])
        self.assertEqual(self.do("queue list --names"), "b\nc\n")
        self.do("queue delete b")
        self.do("queue delete c")
        self.do(f"restore {self.folder}/saved")
        self.assertEqual(self.counted_queues(), before)
        self.assertEqual(sorted(one["group"] for one in json.loads(self.do("group list --json"))), ["a", "b", "c"])

    def test_a_letter_waits_until_its_queue_is_made_anew(self):
        self.start(1)
        self.do("queue create failed --no-dead-letters")
        self.do("queue create jobs --dead-letters failed")
        self.do("queue delete failed --force")
        self.do("produce jobs", "poison\n")
        self.settle("reject")
        self.refused("queue delete jobs", REFUSED, "dead letters: 1")
        self.do("queue create failed --no-dead-letters")
        wait_until("the letter arrives", lambda: json.loads(self.do("queue describe failed --json"))["ready"] == 1)
        wait_until("the queue can go",
                   lambda: self.try_kontiki("queue", "delete", "jobs", "-b", self.nodes[0].kafka)[0] == 0)


if __name__ == "__main__":
    unittest.main()
