"""Commands for dead letters act only on dead letters. A letter keeps its content, its origin and its error."""
import json
import unittest

from _cluster import wait_until
from _commands import NOT_FOUND, REFUSED, CommandTest
from _http import Http

TAKES_LETTERS = "-c errors.deadletterqueue.group.enable=true"


class WholeLetters(CommandTest):
    def start(self):
        self.broker, = self.use(self.one_broker("--offsets.topic.num.partitions", "1"))
        self.http = Http(self.broker)

    def settle(self, verdict, topic, group=None, **fields):
        """Gives the verdict on the next job, and returns that job."""
        path = f"/queues/{topic}/{group or topic}"
        job, = self.http.post(path + "/take?wait=20s")["messages"]
        self.http.post(f"{path}/{verdict}", {"receipts": [job["receipt"]], **fields})
        return job

    def letters(self, topic, count):
        found = [json.loads(line) for line in self.do(f"dlq show {topic} --json").splitlines()]
        self.assertEqual(len(found), count)
        return found

    @staticmethod
    def headers(record):
        return {one["name"].removeprefix("__dlq.errors."): one["value"] for one in record["headers"]}

    def ready(self, queue):
        return self.ask(f"queue describe {queue}")["ready"]

    def test_no_command_for_letters_takes_a_job(self):
        self.start()
        for line in "queue create jobs", "queue create bare --no-dead-letters", "topic create other":
            self.do(line)
        for queue, advice in ("jobs", "its dead letters are in 'dlq.jobs'"), ("bare", "keeps no dead letters"):
            self.do(f"produce {queue}", stdin="a\nb\n")
            for command in "list", "show", "drop", "drop --offset 0", "drop --dry-run", "redrive", "redrive --to other":
                with self.subTest(queue=queue, command=command):
                    # The name of a queue with letters stands for those.
                    if queue == "jobs":
                        self.assertRegex(self.do(f"dlq {command} {queue}"), "^$|no dead letters|0 dead letters")
                    else:
                        self.fails(f"dlq {command} {queue}", REFUSED, advice)
            for method, route, body in (("GET", "", None), ("POST", "/drop", {}), ("POST", "/redrive", {}),
                                        ("POST", "/redrive", {"to": "other"})):
                with self.subTest(queue=queue, route=route, body=body):
                    status, answer = self.http.ask(method, f"/api/topics/{queue}/dead-letters{route}", body)
                    self.assertEqual(status, 400)
                    self.assertIn(advice, answer["message"])
            self.assertEqual(self.ready(queue), 2)

        self.do("produce shared", stdin="a\nb\n")
        self.settle("release", "shared", "workers")
        self.do("topic create later -c delivery.topic=other")
        self.do("produce later --delay 1h", stdin="a\n")
        for topic in "shared", "later":
            for command in "drop", "redrive --to other":
                with self.subTest(topic=topic, command=command):
                    self.fails(f"dlq {command} {topic}", REFUSED, "offset 0 of partition 0 is a job")
        self.assertEqual(self.values("other"), [])

    def test_a_queue_that_takes_letters_keeps_its_own_jobs(self):
        self.start()
        for line in "queue create failed", "queue create source --dead-letters failed", "topic create other":
            self.do(line)
        for own, command in enumerate(("drop", "redrive --to other", "redrive"), 1):
            self.do("produce failed", stdin="own\n")
            self.do("produce source", stdin="letter\n")
            self.settle("reject", "source")
            self.letters("failed", 1)
            self.assertEqual((self.ask(f"dlq {command} failed")["messages"], self.ready("failed")), (1, own), command)
        self.assertEqual((self.values("other"), self.ready("source")), (["letter"], 1))

    def test_other_commands_know_the_parts_of_a_queue(self):
        self.start()
        for name in "jobs", "mail":
            self.do(f"queue create {name}")
            self.do(f"produce {name}", stdin="a\nb\n")
            self.settle("reject", name)
            self.letters(f"dlq.{name}", 1)
        self.do("produce plain", stdin="a\n")
        for topic in "plain", "dlq.jobs":
            for command, method, route in (("purge", "POST", "/purge"), ("pause", "POST", "/pause"),
                                           ("delete --force", "DELETE", "?force=true")):
                with self.subTest(topic=topic, command=command):
                    self.fails(f"queue {command} {topic}", NOT_FOUND, "is not a queue")
                    self.assertEqual(self.http.ask(method, f"/api/queues/{topic}{route}")[0], 404)
        for topic in "jobs", "dlq.jobs", "plain":
            self.fails(f"topic delayed {topic} --cancel-offset 0", NOT_FOUND, "no message at offset 0 waits")
        self.fails("group delete jobs", REFUSED, "it is the group of a queue")
        self.assertEqual(self.http.ask("DELETE", "/api/group?name=jobs")[0], 409)
        self.assertEqual((self.ready("jobs"), len(self.letters("dlq.jobs", 1))), (1, 1))

        self.fails("group reset-offsets jobs -t jobs --to-latest", 0, "finishes jobs that no worker has done")
        self.do("dlq drop dlq.jobs")  # makes the group
        self.fails("group reset-offsets kontiki-dlq.dlq.jobs -t dlq.jobs --to-latest", 0, "drops letters")
        rewound = self.http.must("POST", "/api/group/rewind?name=mail", {"topic": "mail", "to": "end"})
        self.assertIn("finishes jobs", rewound["warning"])
        self.assertEqual([self.attempt(f"topic {line} plain")[2] for line in ("trim --all", "delete")], ["", ""])

    def test_a_new_queue_tells_of_the_letters_of_an_earlier_topic(self):
        self.start()
        self.assertEqual(self.attempt("queue create jobs")[2], "")
        self.do("produce jobs", stdin="old\n")
        self.settle("reject", "jobs")
        self.letters("dlq.jobs", 1)
        for create, warning in (
                (lambda: self.attempt("queue create jobs")[2], "dlq.jobs already has dead letters (1)"),
                (lambda: self.http.post("/api/queues", {"name": "jobs"})["warning"], "already has dead letters (1)"),
                (lambda: self.do("topic create jobs -c queue.enable=true") and self.broker.log_text(),
                 "The new queue jobs takes over the topic dlq.jobs")):
            self.do("topic delete --force jobs")
            self.assertIn(warning, create())
        self.assertIn("origin: an earlier topic of that name", self.do("dlq show dlq.jobs"))
        self.do("dlq drop dlq.jobs")
        self.do("topic delete --force jobs")
        self.assertEqual(self.attempt("queue create jobs")[2], "")

    def test_a_letter_is_a_copy_if_its_topic_has_a_rule_that_removes_records(self):
        self.start()
        self.do(f"topic create dlq.all {TAKES_LETTERS}")
        self.assertIn({"name": "retention.unfinished", "value": "true", "is_default": True},
                      [{key: one[key] for key in ("name", "value", "is_default")}
                       for one in self.http.get("/api/topics/dlq.all/settings")["settings"]])
        for group, copies in ("usual", None), ("points", "false"):
            settings = {"errors.deadletterqueue.topic.name": "dlq.all", "share.auto.offset.reset": "earliest",
                        "errors.deadletterqueue.copy.record.enable": copies}
            self.do(f"group alter {group}", *(f"--set={name}={value}" if value else f"--unset={name}"
                                              for name, value in settings.items()))
        table = [("usual", "", "job"), ("points", "", None), ("points", "-c retention.ms=-1", None),
                 *(("points", flag, "job") for flag in (
                     "-c retention.ms=1h", "-c retention.bytes=1000000", "-c retention.finished.ms=0",
                     "-c cleanup.policy=compact", TAKES_LETTERS))]
        for number, (group, flags, value) in enumerate(table):
            self.do(f"topic create t{number} {flags}")
            self.do(f"produce t{number} -K :", stdin="key:job\n")
            self.settle("reject", f"t{number}", group)
            self.assertEqual(self.letters("dlq.all", number + 1)[-1]["value"], value, (group, flags))

    def test_a_letter_that_fails_again_returns_as_the_letter_that_it_was(self):
        self.start()
        for topic in "dlq.first", "dlq.second":
            self.do(f"topic create {topic} {TAKES_LETTERS}")

        def give_letters(group, topic, copies):
            self.do(f"group alter {group} --set share.auto.offset.reset=earliest --set errors.deadletterqueue.topic."
                    f"name={topic} --set errors.deadletterqueue.copy.record.enable={copies}")
        give_letters("retry", "dlq.second", "false")
        for kind in "true", "false", "connect":
            with self.subTest(kind=kind):
                topic = f"jobs-{kind}"
                self.do(f"topic create {topic}")
                if kind == "connect":
                    self.do(f"produce dlq.first -H __connect.errors.topic={topic} -H own=1", stdin="job\n")
                else:
                    give_letters(topic, "dlq.first", kind)
                    self.do(f"produce {topic} -H own=1", stdin="job\n")
                    self.settle("reject", topic, reason="first")
                first, = self.letters("dlq.first", 1)
                self.settle("reject", "dlq.first", "retry", reason="second")
                second, = self.letters("dlq.second", 1)
                self.assertEqual(self.headers(second)["topic"], "dlq.first")
                if kind != "connect":
                    self.assertIn(f"failed first in: {topic}", self.do("dlq show dlq.second"))
                self.do("topic trim --force dlq.first --all")
                self.do("dlq redrive dlq.second")
                self.assertEqual(self.headers(self.settle("accept", "dlq.first", "retry")),
                                 {**self.headers(first), "__dlq.redrives": "1", "__dlq.redrive.group": "retry"})
                self.assertEqual(self.ask("dlq redrive dlq.first")["messages"], 1)
                back = self.records(topic)[-1]
                self.assertEqual((back["value"], [name for name in self.headers(back) if "redrive" not in name]),
                                 ("job", ["own"]))

    def test_a_letter_has_the_end_of_the_output(self):
        self.start()
        self.do("queue create jobs --tries 1")
        table = {"echo Error: declined >&2; echo Node.js >&2; exit 1": ("Node.js", "Error: declined\nNode.js"),
                 "yes ä | head -n 9000 >&2; echo last >&2; exit 65": ("last", "\n" + "ä\n" * 5459 + "last"),
                 "printf 'a\\377\\nb' >&2; exit 65": ("b", "a\ufffd\nb"),
                 "exit 3": ("the command exited with 3", None)}
        self.do("produce jobs", stdin="".join(f"{one}\n" for one in table))
        self.do("queue work jobs -e --exec sh")
        self.do("produce jobs", stdin="slow\nhttp\n")
        self.do("queue work jobs -n 1 --job-timeout 2s --exec", "echo waits for the bank >&2; sleep 300")
        table["slow"] = ("the command ran longer than --job-timeout", "waits for the bank")
        self.settle("reject", "jobs", reason="x" * 20000)
        table["http"] = ("x" * 115 + " [...] " + "x" * 78, "x" * 16384)
        self.assertEqual({one["value"]: (self.headers(one)["reason"], self.headers(one).get("output"))
                          for one in self.letters("dlq.jobs", len(table))}, table)
        self.assertIn("  output:\n    Error: declined\n    Node.js\n", self.do("dlq show dlq.jobs"))

    def test_the_console_gets_delayed_queues_all_origins_and_texts_anywhere(self):
        self.start()
        self.do("queue create jobs")
        self.do("produce jobs --delay 1h", stdin="later\n")
        wait_until("the queue is listed", lambda: [
            (one["name"], one["open"]) for one in self.http.get("/api/topics?kind=waiting")["topics"]] == [("jobs", 1)])

        self.send("dlq.jobs", *({"value": "x", "headers": [{"name": "__dlq.errors.topic", "value": "jobs"},
                                                           {"name": "__dlq.errors.reason", "value": f"no order {n}"}]}
                                for n in range(60)))
        reasons = self.http.get("/api/topics/dlq.jobs/dead-letters")["reasons"]
        self.assertEqual(({one["topic"] for one in reasons}, [one["count"] for one in reasons if one["is_rest"]]),
                         ({"jobs"}, [10]))

        self.send("t", {"key": "7f3a", "value": "0"}, {"value": "1 7f3a"}, {"value": "3"},
                  {"value": "2", "headers": [{"name": "trace", "value": "7f3a"}]})
        for name, found in ("text", "012"), ("key", "0"), ("value", "1"), ("header", "2"):
            messages = self.http.get(f"/api/topics/t/messages?{name}=7f3a")["messages"]
            self.assertEqual("".join(sorted(one["value"][0] for one in messages)), found, name)


if __name__ == "__main__":
    unittest.main()
