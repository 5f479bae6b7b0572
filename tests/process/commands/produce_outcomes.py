"""`kontiki produce` names the broker's reason, goes on behind a failure, and obeys its client file."""
import json
import subprocess
import unittest

from _cluster import HANG_SECONDS, KONTIKI, die_with_parent, wait_until
from _commands import NOT_DELIVERED, CommandTest


def numbers(first, end):
    return "".join(f"{number}\n" for number in range(first, end))


class ProduceOutcomes(CommandTest):
    def client_file(self, text):
        (self.home / "client.conf").write_text(text)
        return f"-F {self.home}/client.conf"

    def start_producer(self, line):
        process = subprocess.Popen([KONTIKI, *line.split(), *self.at], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE, text=True, bufsize=1, preexec_fn=die_with_parent)
        self.addCleanup(self.end_process, process)
        return process

    def test_a_refusal_has_the_reason_of_the_broker(self):
        self.use(self.one_broker())
        self.do("topic create prices -c cleanup.policy=compact")
        self.do("queue create jobs --unique-for 5m")
        self.fails("produce prices -H trace=1", NOT_DELIVERED, "key", stdin="a\n")
        self.fails("produce jobs -H x-opt-unique-id=", NOT_DELIVERED, "x-opt-unique-id", stdin="a\n")
        usual = self.client_file("client.id=me\ngroup.id=g\npartitioner=murmur2_random\n")
        self.fails(f"produce prices {usual}", NOT_DELIVERED, "key", stdin="a\n")
        tuned = self.client_file("batch.num.messages=1\n")
        self.fails(f"produce prices -K : {tuned}", NOT_DELIVERED, "remove batch.num.messages", stdin="k:good\nbad\n")
        self.assertEqual(self.values("prices"), ["good"])

    def test_only_the_message_that_is_too_large_fails(self):
        self.use(self.one_broker())
        self.do("topic create t -p 1 -c max.message.bytes=1000")
        _, out, _ = self.attempt("produce t --json", stdin=numbers(0, 500) + "x" * 2000 + "\n" + numbers(500, 1000))
        self.assertEqual(json.loads(out),
                         {"topic": "t", "delivered": 1000, "failed": 1, "reasons": {"MSG_SIZE_TOO_LARGE": 1}})
        self.assertEqual(self.values("t"), numbers(0, 1000).split())

    def test_messages_arrive_without_idempotence(self):
        self.use(self.one_broker())
        for topic, flags in ("none", "-a 0"), ("one", "-a 1"), ("all", "--no-idempotent"):
            self.do(f"produce {topic} -p 0 {flags}", stdin=numbers(0, 12_000))
            wait_until("all are there", lambda topic=topic: self.values(topic) == numbers(0, 12_000).split())

    def test_the_client_file_names_the_client_and_the_partitioner(self):
        broker, = self.use(self.one_broker())
        lines = "".join(f"key{number}:v\n" for number in range(30))
        for rule in "murmur2_random", "consistent_random", "fnv1a_random", "fnv1a":
            self.do(f"topic create {rule} -p 7")
            self.do(f"produce {rule} -K : {self.client_file(f'partitioner={rule}')}", stdin=lines)
            self.kcat(broker, "-P", "-t", rule, "-K:", "-X", f"partitioner={rule}", stdin=lines.encode())
            self.assertEqual(len({(one["key"], one["partition"]) for one in self.records(rule)}), 30, rule)
        self.start_producer(f"produce t {self.client_file('client.id=nightly')}")
        wait_until("the client is listed", lambda: "nightly" in self.do("client list"))

    def test_a_silent_broker_is_named_after_the_timeout(self):
        broker, = self.use(self.one_broker())
        self.do("topic create t -p 1")
        producer = self.start_producer("produce t -t 2000 --json")
        producer.stdin.write("first\n")
        wait_until("the line is there", lambda: self.values("t"))
        broker.pause()
        out, err = producer.communicate("second\n", HANG_SECONDS)
        broker.resume()
        self.assertEqual((producer.returncode, list(json.loads(out)["reasons"])), (NOT_DELIVERED, ["_MSG_TIMED_OUT"]))
        self.assertIn(f"broker {broker.node_id} has not answered", err)

    def test_a_killed_leader_costs_and_repeats_no_message(self):
        brokers = self.use(*self.cluster(1, 2, 3))
        self.create_topic(brokers, "t", replication_factor=3)
        leader = self.leader_of(brokers, "t")
        producer = self.start_producer("produce t")
        producer.stdin.write(numbers(0, 130_000))  # more than may wait, so batches are in flight when it returns
        leader.kill()
        _, err = producer.communicate(numbers(130_000, 150_000), HANG_SECONDS)
        self.assertEqual(producer.returncode, 0, err)
        self.assertTrue(self.values("t") == numbers(0, 150_000).split())


if __name__ == "__main__":
    unittest.main()
