"""The commands warn where a result would surprise, and take the names that people try first."""
import json
import time
import unittest

from _cluster import wait_until
from _commands import REFUSED, USAGE, CommandTest
from _http import Http

KEYS = [f"key-{number}" for number in range(20)]


def lines(*records):
    return "".join(json.dumps(one) + "\n" for one in records)


class WarnedCommands(CommandTest):
    def serve(self):
        self.broker, = self.use(self.one_broker())
        self.http = Http(self.broker)

    def warning(self, line, *words, stdin=""):
        code, _, err = self.attempt(line, *words, stdin=stdin)
        self.assertEqual(code, 0, err)
        return err

    def kill_jobs(self, queue):
        self.do(f"queue work {queue} -e --exec", "exit 65")

    def test_deletions_of_keys_that_another_partitioner_has_placed(self):
        self.serve()
        deletions = lines(*({"key": key, "value": None} for key in KEYS))
        for topic in "own", "foreign":
            self.do(f"topic create {topic} --partitions 4 --set cleanup.policy=compact")
        self.send("own", *({"key": key, "value": "v"} for key in KEYS))
        self.kcat(self.broker, "-P", "-t", "foreign", "-K:", stdin="".join(f"{key}:v\n" for key in KEYS).encode())
        self.assertEqual(self.warning("produce own --input json", stdin=deletions), "")
        self.fails("produce foreign --input json", REFUSED, "key.partitioner=crc32", stdin=deletions)
        self.assertEqual(len(self.records("foreign")), len(KEYS))
        self.do("topic alter foreign --set key.partitioner=crc32")
        self.do("produce foreign --input json", stdin=deletions)
        self.assertEqual(len({(one["key"], one["partition"]) for one in self.records("foreign")}), len(KEYS))

    def test_a_copy_into_more_partitions(self):
        self.serve()
        for topic, partitions in ("two", 2), ("same", 2), ("five", 5):
            self.do(f"topic create {topic} --partitions {partitions}")
        self.send("two", *({"key": key, "value": "v"} for key in KEYS))
        copy = self.do("consume two -e --json")
        self.assertEqual(self.warning("produce same --json", stdin=copy), "")
        self.assertEqual(self.warning("produce five --json", stdin=copy).count("--repartition"), 1)
        self.assertEqual(self.warning("produce five --json --repartition", stdin=copy), "")

    def test_a_long_delay_in_an_ordered_queue(self):
        self.serve()
        self.do("queue create q --ordered")
        self.assertEqual(self.warning("produce q -K: --delay 15m", stdin="k:v\n"), "")
        self.assertIn("--no-keep-place", self.attempt("produce q -K: --delay 16m", stdin="a:1\nb:2\n")[2])
        self.assertEqual(self.warning("produce q -K: --delay 16m --no-keep-place", stdin="a:1\n"), "")
        self.assertEqual(self.ask("queue describe q")["delayed"], 2)

    def test_own_limits_of_jobs_in_a_shell_worker(self):
        self.serve()
        self.do("queue create q --backoff 1h")
        for id, header in ("once", "tries=1"), ("seven", "tries=7"), ("slow", "timeout-ms=100"):
            self.do(f"produce q -H x-opt-delivery-id={id} -H kontiki-backoff-ms=0 -H kontiki-{header}", stdin=id)
        self.do("produce q -H kontiki-tries=1 -H kontiki-timeout-ms=100", stdin="slow")
        log = self.attempt("queue work q -e --job-timeout 1h --exec", "grep -q slow && exec sleep 60; exit 1")[2]
        tries = [self.ask(f"queue job show q {id}")["delivery_count"] for id in ("once", "seven", "slow")]
        self.assertEqual((tries, log.count("that was its last try"), log.count("own timeout")), ([1, 7, 5], 4, 6))

    def test_a_delivery_topic_counts_the_history(self):
        self.serve()
        for topic in "source", "target", "other":
            self.do(f"topic create {topic}")
        self.do("produce source", stdin="a\nb\nc\n")
        answer = self.http.must("PATCH", "/api/topics/source/settings",
                                {"settings": {"delivery.topic": "target"}, "dry_run": True})
        self.assertIn("up to 3", answer["warning"])
        self.assertIn("up to 3", self.warning("topic alter source --set delivery.topic=target"))
        self.assertNotIn("already has", self.warning("topic alter source --set delivery.topic=other"))

    def test_a_cancelled_id_with_an_older_result(self):
        self.serve()
        self.do("queue create q --results 1h")
        self.http.post("/queues/q/add", {"jobs": [{"value": "old", "id": "a"}]})
        self.do("queue work q -e --exec true")
        wait_until("the result is stored", lambda: self.http.messages("results.q"))
        self.http.post("/queues/q/add", {"jobs": [{"value": "new", "id": id} for id in "ab"]})
        self.assertIn("An older job with the id 'a' has a result", self.warning("queue job cancel q a"))
        self.assertEqual(self.warning("queue job cancel q b"), "")

    def test_twins_in_a_redrive(self):
        self.serve()
        self.do("queue create q --unique-until finished")
        for _ in range(3):
            self.do("produce q --unique-id one --timeout 20s", stdin="job\n")
            self.kill_jobs("q")
        self.fails("dlq redrive q --dry-run", REFUSED, "2 letters stay")
        answer = self.http.post("/api/topics/dlq.q/dead-letters/redrive", {})
        self.assertEqual((answer["count"], answer["kept"]), (1, 2))
        self.assertIn("unique id", answer["warning"])

    def test_a_queue_names_its_own_letters(self):
        self.serve()
        self.do("topic create dlq.all --set errors.deadletterqueue.group.enable=true")
        for queue in "mail", "bills":
            self.do(f"queue create {queue} --dead-letters dlq.all")
            self.do(f"produce {queue}", stdin="a\nb\n")
            self.kill_jobs(queue)
        self.assertEqual([(one["topic"], one["messages"]) for one in self.ask("dlq list mail")], [("mail", 2)])
        began = time.monotonic()
        self.assertEqual(self.ask("dlq redrive mail --rate 120/m")["messages"], 2)
        self.assertGreaterEqual(time.monotonic() - began, 0.5)
        self.assertEqual([one["topic"] for one in self.ask("dlq list dlq.all")], ["bills"])
        self.fails("dlq redrive mail --rate unlimited", USAGE, "10/s")
        self.fails("produce mail --timeout 5s --timeout-ms 5", USAGE, "--timeout")

    def test_ordinary_messages_are_no_letters(self):
        self.serve()
        self.do("produce orders", stdin="a\nb\n")
        self.assertEqual(self.ask("dlq list orders"), [])
        self.assertIn("left out 2 messages", self.warning("dlq list orders"))

    def test_a_changed_password_of_an_administrator(self):
        self.use_secured_broker()
        self.do("topic list")
        (self.home / "users").write_text("admin:changed\n")
        self.log_in("admin", "changed")
        wait_until("the new password counts", lambda: self.attempt("topic list")[0] == 0)
        self.log_in("admin", "secret")
        self.assertNotEqual(self.attempt("topic list")[0], 0)


if __name__ == "__main__":
    unittest.main()
