"""`kontiki consume --share`, share groups in `kontiki group`, and `kontiki dlq`."""
import unittest

from _cluster import HANG_SECONDS, wait_until
from _commands import NOT_DELIVERED, NOT_FOUND, REFUSED, USAGE, CommandTest


class QueueTest(CommandTest):
    def start(self, *node_ids):
        brokers = self.cluster(*node_ids, options=("--share-groups", "true"))
        for broker in brokers:
            self.use(broker)
            wait_until("share groups are on", lambda: self.attempt("consume none --share g")[0] == NOT_FOUND)
        return self.use(*brokers)


class Workers(QueueTest):
    def test_a_group_gets_each_message_once_and_can_be_rewound(self):
        self.start(1)
        for codec in "none", "gzip", "snappy", "lz4", "zstd":
            self.do(f"produce t -z {codec} -K : -H a=b", stdin=f"k:{codec * 99}\nno key\n")
        self.begin_transaction("x", "t", "last").commit_transaction()
        first = self.records("t --share g -n 3")
        self.assertEqual(self.offsets("g"), [3])
        self.assertEqual([(one["group"], one["protocol_type"]) for one in self.ask("group list")], [("g", "share")])
        self.assertGreaterEqual(self.ask("group lag")[0]["messages"], 8)
        self.assertEqual(first + self.records("t --share g"), self.records("t"))
        self.do("group reset-offsets g -t t --to-offset 10")
        self.assertEqual(self.values("t --share g"), ["last"])
        self.do("group delete g")
        self.assertEqual(self.ask("group list"), [])
        self.assertEqual(self.values("t --share late --from end"), [])

    def test_the_exit_code_decides(self):
        self.start(1)
        self.do("produce t -K :", stdin="$(echo a):0\nb:65\nc:1\n")
        script = 'read code; echo "$KONTIKI_KEY/$KONTIKI_DELIVERY"; [ $KONTIKI_DELIVERY = 2 ] || exit $code'
        self.assertEqual(self.do("consume t --share g -e --exec", script), "$(echo a)/1\nb/1\nc/1\nc/2\n")
        self.fails("consume t --share h --exec ./missing", USAGE, "cannot run the command")
        self.assertEqual(sorted(self.values("t --share h")), ["0", "1", "65"])

    def test_the_lock_is_renewed_while_the_command_runs(self):
        self.start(1)
        self.do("group alter g --set share.record.lock.duration.ms=3s")
        self.do("produce t", stdin="slow\n")
        self.assertEqual(self.do("consume t --share g -e -n 2 --exec", "sleep 4; cat"), "slow\n")

    def test_workers_share_a_partition_and_survive_its_leader(self):
        brokers = self.start(1, 2, 3)
        self.do("topic create t -r 3")
        self.do("produce t", stdin="".join(f"{i}\n" for i in range(20)))
        script = "cat; while [ ! -e go ] && [ -e data-1 ]; do sleep 0.05; done"
        workers = [self.spawn("consume t --share g -e --exec", script) for _ in range(3)]
        done = [one.stdout.readline() for one in workers]
        self.assertEqual(len(self.ask("group describe g")[0]["members"]), 3)
        self.leader_of(brokers, "t").kill()
        (self.home / "go").touch()
        for worker in workers:
            out, err = worker.communicate(timeout=HANG_SECONDS)
            self.assertEqual(worker.returncode, 0, err)
            done += out.split()
        self.assertEqual(sorted(map(int, done)), list(range(20)))


def letter(value, prefix, **headers):
    named = [{"name": prefix + name.replace("_", "."), "value": text} for name, text in headers.items()]
    return {"value": value, "headers": named}


class DeadLetters(QueueTest):
    def test_letters_go_back_once(self):
        self.start(1)
        self.do("topic create t -p 2")
        self.do("produce t -p 1", stdin="original\n")
        self.send("dlq",
                  letter("copy", "__dlq.errors.", topic="t", partition="1", offset="7", message="rejected"),
                  letter(None, "__dlq.errors.", topic="t", partition="1", offset="0", message="rejected"),
                  letter("connect", "__connect.errors.", topic="t", partition="1", exception_message="bad\nat line"),
                  letter("stray", ""),
                  letter("spring", "kafka_dlt-", **{"original-topic": "t", "original-partition": "\0\0\0\1",
                                                    "exception-fqcn": "Timeout"}))
        self.assertEqual([(one["messages"], one["reason"]) for one in self.ask("dlq list dlq")],
                         [(2, "rejected"), (1, ""), (1, "Timeout"), (1, "bad")])
        self.assertEqual(self.ask("dlq show dlq --reason Time")["value"], "spring")
        self.assertEqual(self.ask("dlq redrive dlq -n 3 --dry-run")["messages"], 3)
        self.fails("dlq redrive dlq", USAGE, "offset 3 of partition 0: its headers name no topic")
        self.do("dlq drop dlq -n 1")
        self.do("topic create keyed --set cleanup.policy=compact")
        self.fails("dlq redrive dlq --to keyed", NOT_DELIVERED, "offset 4")
        self.assertEqual([self.ask("dlq redrive dlq")["messages"] for _ in range(2)], [1, 0])
        self.assertEqual([(one["value"], one["headers"]) for one in self.records("t -p 1 --from 1")],
                         [("copy", []), ("original", []), ("connect", []), ("spring", [])])
        self.assertEqual(self.ask("dlq list dlq"), [])

    def test_a_cluster_without_share_groups_is_named(self):
        self.use(self.one_broker("--share-groups", "false"))
        self.send("dlq", letter("a", "__connect.errors.", topic="t"))
        self.assertEqual(len(self.ask("dlq list dlq")), 1)
        for line in "dlq redrive dlq", "consume dlq --share g":
            self.fails(line, REFUSED, "--share-groups true")


if __name__ == "__main__":
    unittest.main()
