"""The commands for routine work: lag, health, drain, times, trim, transactions, profiles, bench, completion."""
import os
import pty
import subprocess
import sys
import unittest
from pathlib import Path

from _cluster import HANG_SECONDS, KONTIKI, wait_until
from _commands import DEGRADED, INPUT_OUTPUT, NOT_FOUND, REFUSED, UNAVAILABLE, USAGE, CommandTest, hours_ago


class OneBroker(CommandTest):
    def setUp(self):
        super().setUp()
        self.use(self.one_broker())

    def send_hours(self, topic, *hours):
        self.send(topic, *({"value": str(one), "key": "k" * 200, "timestamp_ms": hours_ago(one)} for one in hours))

    def test_lag_is_the_age_of_the_first_unread_message(self):
        self.do("topic create t -p 2")
        self.send_hours("t -p 0 -z zstd", 5, 3, 1)
        self.send_hours("t -p 1", 2)
        self.do("group reset-offsets done -t t --to-latest")
        self.do("group reset-offsets slow -t t --to-time -4h")
        self.do("group reset-offsets half -t t:0 --to-latest")
        self.assertEqual([(one["group"], one["messages"], one["seconds"] // 3600) for one in self.ask("group lag")],
                         [("slow", 3, 3), ("half", 1, 2), ("done", 0, 0)])
        self.fails("group lag nobody", NOT_FOUND, "no such group")

    def test_json_copies_a_topic(self):
        self.do("topic create t -p 2")
        self.do("topic create copy -p 2")
        sent = [{"partition": 0, "timestamp_ms": hours_ago(1), "key": "", "value": None, "headers": []},
                {"partition": 1, "timestamp_ms": hours_ago(2), "key": None, "value_base64": "/wAK",
                 "headers": [{"name": "h", "value": None}, {"name": "h", "value": ""}]}]
        self.send("t", *sent)
        self.do("produce copy --json", stdin=self.do("consume t -e --json"))
        self.assertEqual(self.records("copy"), sent)
        self.fails("produce t --input json", USAGE, "line 3 ", stdin='{"value":"a"}\r\n\n{"value"\n')
        self.fails("produce t", INPUT_OUTPUT, "UTF-16", stdin="a\r\nb\r\n".encode("utf-16"))
        self.assertIn("carriage returns", self.attempt("produce t", stdin="a\rb\r")[2])

    def test_json_documents_stay_values(self):
        self.do("produce t --json", stdin='{"key":"k","value":"v"}\n')
        self.assertEqual(self.values("t"), ['{"key":"k","value":"v"}'])

    def test_saved_records_that_were_edited_are_not_sent_as_values_in_silence(self):
        self.do("produce t", stdin="a\nb\n")
        saved = self.do("consume t -e --json")
        for text, warnings in ((saved, 0), (f"// monday\n{saved}", 1), (saved.replace("{", '{"note":1,'), 1),
                               (saved.replace('"partition":0', '"partition":0.0'), 1), ('{"order":1}\n', 0)):
            code, _, error = self.attempt("produce copy --json", stdin=text)
            self.assertEqual((code, error.count("add --input json")), (0, warnings), text)

    def test_a_span_of_time_is_read_although_timestamps_are_out_of_order(self):
        self.send_hours("t", 9, 5, 1, 8, 4)
        self.assertEqual(self.do("consume t --from -6h --until -2h").split(), ["5", "4"])
        self.assertEqual(len(self.do("consume t --from 2020-01-01 --until now").split()), 5)
        self.assertEqual(len(self.do(f"consume t --until @{hours_ago(0) + 1000}").split()), 5)
        self.fails("consume t --from -1h --until -2h", USAGE, "later than --from")

    def test_trim_deletes_only_what_is_named(self):
        self.send_hours("t", 9, 5, 3, 1)
        self.assertEqual(self.ask("topic trim t --all --dry-run")["messages"], 4)
        self.fails("topic trim t", USAGE, "--before")
        self.fails("topic trim t --before-offset 5", NOT_FOUND, "ends at offset 4")
        self.do("topic trim t --before -4h")
        self.assertEqual(self.values("t"), ["3", "1"])
        listed, = self.ask("topic list --sizes")
        self.assertEqual((listed["messages"], listed["bytes"] > 400), (2, True))
        self.do("topic trim t --before now")
        self.assertEqual(self.values("t"), [])

    def test_settings_take_units(self):
        self.assertIn("deleted after 7 days", self.do("topic create usual"))
        self.assertNotIn("deleted", self.do("topic create kept -c cleanup.policy=compact"))
        self.assertIn("deleted after 12h", self.do("topic create t --set retention.ms=12h"))
        self.do("topic alter t --config retention.bytes=1GiB")
        self.assertEqual(self.settings("t"), {"retention.ms": "43200000", "retention.bytes": "1073741824"})
        self.assertIn("retention.ms=43200000 (12h)  [set", self.do("topic settings t"))
        self.assertIn("retention.ms=604800000 (7d)\n", self.do("topic settings"))
        self.fails("topic alter t --set retention.ms=6M", USAGE, "must be a duration")

    def test_mistakes_get_suggestions(self):
        self.do("topic create orders")
        self.fails("topic lsit", USAGE, "did you mean 'list'")
        self.fails("consume orders --form end", USAGE, "did you mean '--from'")
        self.fails("consume ordrs", NOT_FOUND, "did you mean 'orders'")
        self.fails("topic alter orders --set retension.ms=1d", REFUSED, "did you mean 'retention.ms'")

    def test_an_aborted_transaction_frees_its_readers(self):
        self.do("produce t", stdin="before\n")
        self.do("group reset-offsets g -t t --to-latest")
        producer = self.begin_transaction("stuck", "t", "lost")
        from confluent_kafka import Consumer, KafkaException, TopicPartition
        group = Consumer({"group.id": "g", "log_level": 0}).consumer_group_metadata()
        producer.send_offsets_to_transaction([TopicPartition("t", 0, 2)], group)
        self.assertEqual(self.offsets("g"), [1])
        self.do("produce t", stdin="after\n")
        self.assertEqual(self.values("t"), ["before"])
        found, = self.ask("transaction list")
        self.assertEqual((found["transactional_id"], found["partitions"]["t"]), ("stuck", [0]))
        self.do("transaction abort stuck")
        self.assertEqual(self.values("t"), ["before", "after"])
        self.assertRaises(KafkaException, producer.commit_transaction)
        self.assertEqual(self.ask("transaction list"), [])
        self.fails("transaction abort stuck", REFUSED, "not Ongoing")
        self.fails("transaction abort other", NOT_FOUND, "no such transactional id")
        self.do("group reset-offsets g -t t --to-offset 3")
        self.assertEqual(self.ask("group lag")[0]["messages"], 0, "only the marker is unread")

    def test_bench_reads_what_it_wrote_and_leaves_nothing(self):
        result = self.ask("bench --duration 200ms --max-bytes 1MiB -p 2")
        warm_up = 4
        self.assertEqual(result["consume"]["messages"],
                         result["produce"]["messages"] + result["latency"]["messages"] + warm_up)
        self.assertLessEqual(result["consume"]["messages"], 1024)
        self.assertEqual(self.ask("topic list"), [])

    def test_completion_offers_names_as_text(self):
        self.do("topic create orders")
        self.do("group reset-offsets -t orders --to-latest", "a $(echo b)")
        pages = Path(__file__).resolve().parents[3] / "packaging/help_pages.py"
        script = subprocess.check_output([sys.executable, pages, KONTIKI, "bash"], text=True)
        script += 'timeout() { "${@:2}"; }; COMP_WORDS=("$0" "$@") COMP_CWORD=$#; _kontiki; echo "${COMPREPLY[*]}"'
        for words, offered in ((["or"], "orders"), (["orders", "-g", ""], r"a\ \$\(echo\ b\)"), (["--unt"], "--until")):
            line = [KONTIKI, "consume", "-b", *self.at[1].partition(":"), *words]
            self.assertEqual(subprocess.check_output(["bash", "-c", script, *line], text=True), offered + "\n")


class Logins(CommandTest):
    def on_terminal(self, line, typed):
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        os.write(ours, typed)
        subprocess.run([KONTIKI, *line.split()], stdin=theirs, stdout=theirs, stderr=theirs, timeout=HANG_SECONDS,
                       env={**os.environ, "TERM": "xterm", "NO_COLOR": ""}, check=False)
        os.write(theirs, b"END")
        shown = b""
        while not shown.endswith(b"END"):
            shown += os.read(ours, 4096)
        return shown.decode()

    def test_a_profile_is_named_before_a_deletion(self):
        self.use_secured_broker()
        address = self.at[1]
        self.do("profile add live")
        self.assertEqual((self.home / "kontiki/profiles/live.conf").stat().st_mode & 0o777, 0o600)
        self.fails("profile add ../live", USAGE, "only letters")
        self.at = ()
        self.do("topic create a --profile live")
        self.fails("topic list --profile life", NOT_FOUND, "did you mean 'live'")
        self.do("profile use live")
        (self.home / "kontiki/profiles/default").write_bytes(b"live \r\n")
        self.do("topic create b")
        self.assertEqual(self.attempt("topic delete b -F", "")[0], USAGE)
        self.assertIn(f"\x1b[33mlive\x1b[0m ({address}): delete topic a?", self.on_terminal("topic delete a", b"\n"))
        self.assertEqual(self.do("topic list --names"), "a\nb\n")
        self.assertIn("deleted topic a", self.on_terminal("topic delete a", b"y\n"))
        self.assertEqual(self.attempt("topic delete b")[2], f"kontiki: profile live ({address}): delete topic b\n")
        other, = self.make_brokers(2)
        other.start()
        other.wait_ready()
        # --brokers counts before the subcommand, too, and the login of the default profile is not sent there.
        self.fails(f"cluster -b {other.kafka} drain 2", REFUSED, "fewer than three")
        self.do("profile delete live")
        self.assertEqual(self.ask("profile list"), [])

    def test_a_missing_permission_is_named(self):
        self.use_secured_broker()
        self.do("user add bob", stdin="builder\n")
        self.log_in("bob", "builder")
        for line in "user list", "group describe g", "cluster health", f"backup {self.home}/backup":
            self.fails(line, REFUSED, "AUTHORIZATION_FAILED")
        self.log_in("admin", "secret")
        self.do("user delete User:bob")
        self.assertEqual(self.ask("user list"), [])


class ThreeBrokers(CommandTest):
    def test_health_and_drain_follow_a_broker_that_stops_and_returns(self):
        brokers = self.use(*self.cluster(1, 2, 3))
        self.do("topic create t -p 3 -r 3")
        self.do("topic create single -p 3 -r 1")
        health = self.ask("cluster health --wait")
        self.assertEqual((health["status"], health["problems"]), ("healthy", []))
        self.fails("cluster drain 1", REFUSED, "fewer than three replicas: single")
        self.fails("cluster drain 4", NOT_FOUND, "no such broker")
        brokers[2].kill()
        self.use(*brokers[:2])
        wait_until("a partition is unavailable", lambda: self.attempt("cluster health")[0] == UNAVAILABLE)
        self.do("topic delete single")
        wait_until("the cluster serves", lambda: self.attempt("cluster health")[0] == DEGRADED)
        waiting = self.spawn("cluster drain 1")
        self.fails("cluster drain 1 --timeout 500ms", DEGRADED, "broker 3 is down")
        self.assertIsNone(waiting.poll())
        brokers[2].start()
        self.assertEqual(waiting.wait(HANG_SECONDS), 0)
        brokers[0].kill()
        self.use(*brokers[1:])
        self.do("produce t", stdin="still served\n")


if __name__ == "__main__":
    unittest.main()
