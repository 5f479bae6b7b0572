"""A letter knows its origin until somebody handles it, and its job's times do not act on it again."""
import json
import unittest

from _cluster import wait_until
from _commands import REFUSED, CommandTest
from _http import Http
from _sqs import JsonSqs, arn
from _sqs_queues import refusal_of

TAKES_LETTERS = "-c errors.deadletterqueue.group.enable=true"


def headers(record):
    return {one["name"]: one["value"] for one in record["headers"]}


class LettersOnTheWay(CommandTest):
    def setUp(self):
        super().setUp()
        self.turn_to(*self.cluster(1))

    def turn_to(self, broker):
        self.broker, = self.use(broker)
        self.http = Http(self.broker)

    def take(self, topic, group=None, wait="20s"):
        return self.http.post(f"/queues/{topic}/{group or topic}/take?max=50&wait={wait}")["messages"]

    def reject(self, topic, group=None, count=1):
        while count > 0:
            jobs = self.take(topic, group)
            self.assertTrue(jobs)
            self.http.post(f"/queues/{topic}/{group or topic}/reject",
                           {"receipts": [job["receipt"] for job in jobs], "reason": "disk full"})
            count -= len(jobs)

    def letters(self, topic, count=1):
        def all_of_them():
            found = [json.loads(line) for line in self.do(f"dlq show {topic} --json").splitlines()]
            return len(found) == count and found
        return wait_until(f"{topic} has {count} letters", all_of_them)

    def test_a_redrive_to_the_letters_own_topic_is_refused(self):
        for line in "queue create a", "queue create failed", "queue create b --dead-letters failed":
            self.do(line)
        for queue, topic in ("a", "dlq.a"), ("b", "failed"):
            with self.subTest(topic=topic):
                self.do(f"produce {queue}", stdin="job\n")
                self.reject(queue)
                before = self.letters(topic)
                for flags in "", "--dry-run", "--reason disk":
                    self.fails(f"dlq redrive {topic} --to {topic} {flags}", REFUSED, f"are in '{topic}' already")
                status, answer = self.http.ask("POST", f"/api/topics/{topic}/dead-letters/redrive", {"to": topic})
                self.assertEqual(status, 400)
                self.assertIn(f"are in '{topic}' already", answer["message"])
                for destination in topic, "dlq.a":
                    self.assertIn("must be another queue", str(refusal_of(
                        JsonSqs(self.broker.http), "StartMessageMoveTask", SourceArn=arn(topic),
                        DestinationArn=arn(destination))))
                self.assertEqual(self.letters(topic), before)

    def test_a_letter_stays_a_letter_in_another_dead_letter_topic(self):
        for line in f"topic create dlq.first {TAKES_LETTERS}", f"topic create dlq.parked {TAKES_LETTERS}":
            self.do(line)
        self.do("queue create c")
        for kind in "copy", "pointer", "connect":
            with self.subTest(kind=kind):
                self.do(f"topic create {kind}")
                if kind == "connect":
                    self.do(f"produce dlq.first -H own=1 -H __connect.errors.topic={kind}", stdin="job\n")
                else:
                    self.do(f"group alter {kind} --set share.auto.offset.reset=earliest "
                            "--set errors.deadletterqueue.topic.name=dlq.first "
                            f"--set errors.deadletterqueue.copy.record.enable={json.dumps(kind == 'copy')}")
                    self.do(f"produce {kind} -H own=1", stdin="job\n")
                    self.reject(kind)
                first, = self.letters("dlq.first")
                self.assertEqual(first["value"], None if kind == "pointer" else "job")
                self.do("dlq redrive dlq.first --to dlq.parked")
                self.letters("dlq.parked")
                self.http.post("/api/topics/dlq.parked/dead-letters/redrive", {"to": "dlq.c"})
                last, = self.letters("dlq.c")
                self.assertEqual((last["value"], headers(last)), ("job", {"own": "1", **headers(first)}))
                self.assertEqual(self.ask("dlq redrive dlq.c")["messages"], 1)
                back, = wait_until("the job is home", lambda: self.records(kind)[kind != "connect":])
                marks = {} if kind == "connect" else {"__dlq.redrives": "1", "__dlq.redrive.group": kind}
                self.assertEqual((back["value"], headers(back)), ("job", {"own": "1", **marks}))

    def test_redriven_jobs_come_in_one_take_like_fresh_ones(self):
        for queue, flags, count in ("plain", "", 40), ("ordered", "--ordered", 40), ("once", "--tries 1", 1):
            with self.subTest(queue=queue):
                self.do(f"queue create {queue} {flags}")
                self.do(f"produce {queue} -K :", stdin="".join(f"k{n}:v\n" for n in range(40)))
                self.reject(queue, count=40)
                self.do(f"dlq redrive dlq.{queue}")
                wait_until("the jobs are back", lambda: self.ask(f"queue describe {queue}")["ready"] == 40)
                self.assertEqual(len(self.take(queue)), count)

    def test_a_letter_does_not_expire_by_the_ttl_of_its_job(self):
        empty, = self.cluster(2)  # started early, since nothing expires in a broker's first ten seconds
        self.do("queue create failed")
        self.do("queue create clock")
        self.do(f"topic create timed {TAKES_LETTERS} -c record.ttl.enable=true")
        self.do("group alter timed --set share.auto.offset.reset=earliest")
        for topic in "failed", "timed":
            self.do(f"queue create to-{topic} --dead-letters {topic}")
            self.do(f"produce to-{topic} -H ttl=1", stdin="job\n")
            self.assertEqual(headers(self.letters(topic)[0])["ttl"], "1")
        self.do(f"backup {self.home / 'saved'} --records")
        for is_restored in False, True:
            if is_restored:
                self.turn_to(empty)
                self.do(f"restore {self.home / 'saved'}")
            self.do("produce clock -H ttl=100", stdin="job\n")
            self.letters("dlq.clock")  # the letters' ttl has ended before this one
            for topic in "failed", "timed":
                with self.subTest(topic=topic, is_restored=is_restored):
                    self.assertEqual([job["value"] for job in self.take(topic, wait="5s")], ["job"])

    def test_a_letter_does_not_wait_for_the_delay_of_its_job(self):
        for line in ("queue create failed", "queue create other", "queue create behind",
                     "topic create later -c delivery.topic=behind", "topic create jobs"):
            self.do(line)
        self.do("group alter jobs --set share.auto.offset.reset=earliest "
                "--set errors.deadletterqueue.topic.name=dlq.other")
        self.do("queue create source --dead-letters failed")
        # Only a line of `consume --json` may have headers that its topic does not obey.
        times = {"x-opt-delivery-delay": "3600000", "ttl": "1"}
        self.do("produce model", stdin="job\n")
        copy = {**json.loads(self.do("consume model -e --json")),
                "headers": [{"name": name, "value": value} for name, value in times.items()]}
        for target, queue in ("other", "other"), ("later", "behind"):
            with self.subTest(target=target):
                self.send("jobs", copy)
                self.reject("jobs")
                self.assertLessEqual(times.items(), headers(self.letters("dlq.other")[0]).items())
                self.do(f"dlq redrive dlq.other --to {target}")
                self.assertEqual([(job["value"], list(headers(job))) for job in self.take(queue)],
                                 [("job", ["__dlq.redrives"])])

        self.do("produce source --delay 3s", stdin="job\n")
        self.reject("source")
        self.assertIn("x-opt-delivery-delay", headers(self.letters("failed")[0]))
        self.assertEqual([job["value"] for job in self.take("failed", wait="0s")], ["job"])


if __name__ == "__main__":
    unittest.main()
