"""`kontiki consume --share`, share groups in `kontiki group`, `kontiki dlq` and `kontiki topic delayed`."""
import unittest

from _cluster import HANG_SECONDS, wait_until
from _commands import NOT_DELIVERED, NOT_FOUND, REFUSED, USAGE, CommandTest


class QueueTest(CommandTest):
    def start(self, *node_ids):
        return self.use(*self.cluster(*node_ids))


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
        group = self.ask("group describe g")[0]
        self.assertEqual(len(group["members"]), 3)
        self.assertEqual({(one["member"], one["state"], one["deliveries"]) for one in group["partitions"][0]["ranges"]},
                         {(one["member"], "locked", 1) for one in group["members"]})
        self.assertIn("locked: 3, backing off: 0", self.do("group describe g"))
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

    def test_a_killed_redrive_repeats_nothing(self):
        brokers = self.start(1, 2, 3)
        self.do("topic create t -r 3")
        self.do("topic create dlq -r 3")
        self.send("dlq", *(letter(str(i), "__connect.errors.", topic="t") for i in range(300)))
        for _ in range(3):
            before = len(self.values("t"))
            redrive = self.spawn("dlq redrive dlq --rate 20")
            wait_until("a letter is back", lambda: len(self.values("t")) > before)
            redrive.kill()
            redrive.wait()
        self.leader_of(brokers, "dlq").kill()
        self.do("dlq redrive dlq --rate 10000")
        self.assertEqual(self.values("t"), [str(i) for i in range(300)])
        self.do("group reset-offsets kontiki-dlq.dlq -t dlq --to-offset 299")
        self.assertEqual(self.ask("dlq list dlq")[0]["messages"], 1)


def delayed(value, due_ms):
    return letter(value, "x-opt-delivery-", time=str(due_ms), id=value)


class Delays(QueueTest):
    def test_waiting_messages_are_listed_and_cancelled(self):
        self.start(1)
        self.do("topic create t")
        self.do("topic create later -p 2 -c delivery.topic=t")
        self.send("later -p 0", *(delayed(f"m{i}", 4_102_444_800_000 + 2 * i) for i in range(1500)))
        self.send("later -p 1", delayed("other", 4_102_444_800_001), delayed("m7", 4_102_444_900_000))
        wait_until("all are scheduled", lambda: self.ask("topic delayed later")["waiting"] == 1502)
        self.assertEqual([one["id"] for one in self.ask("topic delayed later -n 1200")["messages"]],
                         ["m0", "other", *(f"m{i}" for i in range(1, 1199))])
        self.assertIn("2100-01-01T00:00:00.001Z  1", self.do("topic delayed later -n 2"))
        self.assertEqual(self.do("topic delayed later --cancel m7"), "cancelled 2 messages\n")
        self.fails("topic delayed later --cancel m7", NOT_FOUND, "no message with the id 'm7' waits")
        self.fails("topic delayed later --cancel-offset 0", USAGE, "--partition")
        self.assertEqual(self.ask("topic delayed later -p 1 --cancel-offset 0")["cancelled"], 1)
        self.assertEqual(self.ask("topic delayed later -n 0")["waiting"], 1499)


class Rights(QueueTest):
    def test_each_command_needs_its_rights(self):
        self.use_secured_broker()
        self.do("user add bob", stdin="word\n")
        self.do("topic create t")
        self.send("dlq", letter("a", "__connect.errors.", topic="t"))
        self.do("acl allow bob describe --topic dlq")

        def as_bob(line, right):
            self.log_in("bob", "word")
            code, _, err = self.attempt(line)
            self.assertEqual(code, REFUSED, err)
            self.log_in("admin", "secret")
            self.do(f"acl allow bob {right}")
            self.log_in("bob", "word")

        as_bob("topic delayed dlq", "read --topic dlq")
        self.do("topic delayed dlq")
        as_bob("topic delayed dlq --cancel x", "delete --topic dlq")
        self.fails("topic delayed dlq --cancel x", NOT_FOUND, "no message")
        as_bob("dlq redrive dlq", "read --group kontiki-dlq.dlq")
        as_bob("dlq redrive dlq", "write --topic t")
        self.assertEqual(self.ask("dlq redrive dlq")["messages"], 1)


if __name__ == "__main__":
    unittest.main()
