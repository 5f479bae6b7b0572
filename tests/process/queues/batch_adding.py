"""Adding members and followers to three brokers: refusals, and what is stored whole or in order."""
import json
import subprocess
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor

from _batches import BatchTest, job, lines, members
from _cluster import HANG_SECONDS, KONTIKI, die_with_parent
from _commands import NOT_DELIVERED, USAGE
from _http import v2_type

WRONG = [({"batch": ""}, "1 to 256 bytes"), ({"after": "x" * 257}, "1 to 256 bytes"),
         ({"batch": "b", "after": "b"}, "the same batch"), ({"when": "ended"}, "when needs"),
         ({"after": "b", "when": "always"}, "accepted"),
         ({"after": "a", "batch": "b", "when": "failed"}, "cannot have")]


def tokens(jobs):
    return [{**one, "token": str(uuid.uuid4())} for one in jobs]


class Adding(BatchTest):
    def kafka_errors(self, headers, **settings):
        import confluent_kafka
        errors = []
        producer = confluent_kafka.Producer({"bootstrap.servers": self.at[1], "log_level": 0, **settings})
        if settings:
            producer.init_transactions()
            producer.begin_transaction()
        producer.produce("jobs", "v", headers=headers, on_delivery=lambda error,
                         _: errors.append(error and error.name()))
        producer.flush(HANG_SECONDS)
        return errors

    def test_bad_input_is_refused_and_changes_nothing(self):
        self.start("--unique-for 1h")
        self.put(job("outside", unique_id="u"))
        for fields, text in WRONG:
            self.refuses_job(text, **fields)
            self.fails("produce jobs --input json", USAGE, text, lines([job("good", batch="b"), job("bad", **fields)]))
            flags = (word for name in fields for word in (f"--{name}", fields[name]))
            code, _, err = self.attempt("produce jobs", *flags, stdin="bad\n")
            self.assertEqual(code, USAGE, err)
            self.assertEqual(self.kafka_errors({f"x-opt-{name}": fields[name] for name in fields}), ["INVALID_RECORD"])
        self.refuses_job("delay", after="b", delay="0s")
        self.refuses_job("batch", batch=7)
        self.refuses_job("reserves", headers={"x-opt-batch": "b"})
        self.refuses_job("Job 1 is refused", batch="b", unique_id="u")
        self.fails("produce jobs --after b --delay 1m", USAGE, "delay", "bad\n")
        self.fails("produce jobs --batch b --input json", USAGE, "differs from --batch", lines([job("bad", batch="c")]))
        self.fails("produce jobs --batch b --id u", NOT_DELIVERED, "INVALID_RECORD", "bad\n")
        self.assertEqual(self.kafka_errors({"x-opt-after": "b", "x-opt-delivery-delay": "5"}), ["INVALID_RECORD"])
        self.assertEqual(self.http.code("POST", "/topics/jobs", {"records": [{"value": "v", "after": "b"}]},
                                        Content_Type=v2_type("text")), 40001)
        self.assertEqual(self.end_offset(), 1)
        self.assertEqual(self.kafka_errors({"x-opt-batch": "b"}, **{"transactional.id": "t"}), ["INVALID_RECORD"])
        self.assertEqual(self.get("batches"), {"batches": [], "cursor": None})
        for query in ("batch", "batch?name=" + "x" * 257, "batches?cursor=x", "batches?limit=0", "jobs?batch="):
            self.assertEqual(self.http.code("GET", f"/api/queues/jobs/{query}"), 40001, query)
        self.assertEqual(self.http.code("GET", "/api/queues/other/batches"), 40401)
        self.refuses("queue create wide -p 2 --batches", "one partition")

    def test_no_field_is_ignored_where_it_has_no_effect(self):
        self.start("")
        self.do("queue create plain --no-batches")
        self.do("topic create events")
        for topic, why in ("plain", "batches are turned off"), ("events", "need a queue"):
            for path, body in ((f"/topics/{topic}/publish", {"jobs": tokens([job("a", batch="b")])}),
                               (f"/api/topics/{topic}/messages", {"value": "a", "after": "b"})):
                self.eventually("the broker knows the topic", lambda: self.http.ask("POST", path, body)[0] == 400)
                self.assertIn(why, self.http.ask("POST", path, body)[1]["message"])
            self.fails(f"produce {topic} --batch b", USAGE, why, "a\n")
            self.fails(f"produce {topic} --input json", USAGE, why, lines([job("a", after="b")]))
            self.assertEqual(self.values(topic), [])
        self.fails("produce missing --after b", USAGE, "need a queue", "a\n")
        self.assertNotIn("missing", self.do("topic list"))
        self.fails("produce plain -H x-opt-after=b", USAGE, "turned off", "a\n")
        self.assertEqual(self.http.code("POST", "/queues/plain/add", {"jobs": [job("a")] * 1001}), 40001)
        schedule = {"name": "s", "queue": "jobs", "every": "1h", "value": "v", "batch": "b"}
        self.assertEqual(self.http.code("POST", "/api/schedules", schedule), 40001)

    def test_an_add_of_900_kb_is_one_record_batch(self):
        self.start("--unique-for 1h --priorities")

        def flow(name, count, **fields):
            jobs = tokens([*members(name, count - 1, **fields), job(f"{name}-end", after=name)])
            for number, one in enumerate(jobs):
                one.update(key=str(number), unique_id=one["id"])
            spare = (900_000 - len(json.dumps({"jobs": jobs}, separators=(",", ":")))) // count
            self.assertGreaterEqual(spare, 0)
            for one in jobs:
                one["value"] += "v" * spare
            return jobs

        def add(jobs):
            return self.http.post("/queues/jobs/add", json.dumps({"jobs": jobs}, separators=(",", ":")))["jobs"]
        flows = [flow("a", 10), flow("b", 1000), flow("c", 2900, delay="1h", ttl="1d", priority="low"), flow("d", 5000)]
        with ThreadPoolExecutor(len(flows)) as pool:
            answers = list(pool.map(add, flows))
        self.assertEqual(sorted(self.record_batches()), [10, 1000, 2900, 5000])
        self.assertEqual(add(flows[1]), answers[1])
        half_new = flow("e", 1000)
        half_new[::2] = tokens(flows[1][:-1:2])
        self.assertEqual(sum(one["is_repeat"] for one in add(half_new)), 500)
        self.assertEqual(self.record_batches()[4:], [500])
        self.assert_counts("b", unfinished=999)

        text = lines([*members("f", 26_000), job("end", after="f")])
        self.assertAlmostEqual(len(text), 900_000, delta=10_000)
        self.do("produce jobs --input json -z zstd", stdin=text)
        self.assertEqual(self.record_batches()[5:], [26_001])

    def test_a_larger_input_can_only_lack_its_end(self):
        self.start("--unique-for 1h")
        self.put(job("outside", unique_id="u"))

        def flow(name):
            jobs = [{"value": f"{number:03}" + "v" * 30_000, "batch": name} for number in range(100)]
            jobs[50]["unique_id"] = "u"
            return [*jobs, {"value": "end", "after": name}]

        def assert_only_start(name, first):
            stored = self.end_offset() - first
            self.assertIn(stored, range(1, 51))
            self.assertEqual([value[:3] for value in self.listed(batch=name)], [f"{one:03}" for one in range(stored)])
            self.assertEqual(self.listed(after=name), [])
            return stored
        status, answer = self.http.ask("POST", "/queues/jobs/add", {"jobs": flow("a")})
        self.assertEqual(status, 503, answer)
        self.assertRegex(answer["message"], f"Job 50 is refused.* has {assert_only_start('a', 1)} of the 101 jobs")

        first, file = self.end_offset(), self.home / "flow.json"
        file.write_text(lines(flow("b")))
        code, out, err = self.attempt(f"produce jobs --input json -f {file} --json --acks 1")
        self.assertEqual(code, NOT_DELIVERED, err)
        self.assertEqual(json.loads(out)["delivered"], assert_only_start("b", first))

        first = self.end_offset()
        file.write_text(lines([*flow("c")[:50], job("bad", when="ended")]))
        self.fails(f"produce jobs --input json -f {file}", USAGE, "line 51")
        self.assertEqual(self.end_offset(), first)
        file.write_text(lines(flow("c")[51:] + flow("c")[:50]))
        self.do(f"produce jobs --input json -f {file}")
        self.assert_counts("c", unfinished=99)

    def test_the_jobs_of_a_slow_pipe_do_not_wait_for_its_end(self):
        self.start()
        with subprocess.Popen([KONTIKI, "produce", "jobs", "--batch", "b", *self.at], stdin=subprocess.PIPE,
                              preexec_fn=die_with_parent) as producer:
            producer.stdin.write(b"first\n")
            producer.stdin.flush()
            self.grab("first")
            producer.communicate(b"second", HANG_SECONDS)
        self.assertEqual(producer.returncode, 0)
        self.assert_counts("b", unfinished=2)


if __name__ == "__main__":
    unittest.main()
