"""No command spins while it waits, and `produce` refuses a header that would have no effect."""
import subprocess
import time
import unittest
from pathlib import Path

from _cluster import HANG_SECONDS, KONTIKI, die_with_parent, wait_until
from _commands import USAGE, CommandTest

FUTURE = str(int(time.time() * 1000) + 3_600_000)
# The header, and the topics that obey it.
ORDERS = {"x-opt-delivery-delay=1000": "jobs later", f"x-opt-delivery-time={FUTURE}": "jobs later",
          "ttl=60000": "jobs later mortal", "x-opt-unique-id=a": "jobs later", "x-opt-batch=b": "jobs"}
IDLE = "x-opt-delivery-id=a", "__dlq.redrive.group=g", "x-opt-delivery-dealy=1", "X-Opt-Unique-Id=a", "x-delay=1000"


def cpu_ticks(process):
    return sum(map(int, Path(f"/proc/{process.pid}/stat").read_text().rsplit(")", 1)[1].split()[11:13]))


def is_runnable(process):
    return any(task.joinpath("stat").read_text().rsplit(")", 1)[1].split()[0] == "R"
               for task in Path(f"/proc/{process.pid}/task").iterdir())


class IdleInputs(CommandTest):
    def setUp(self):
        super().setUp()
        self.broker, = self.use(self.one_broker())
        self.do("queue create jobs")
        self.do("topic create plain")

    def warnings(self, line, *words, stdin="x\n"):
        code, _, err = self.attempt(line, *words, stdin=stdin)
        self.assertEqual(code, 0, err)
        return err.splitlines()

    def test_an_order_is_obeyed_or_refused(self):
        self.do("topic create later -c delivery.topic=jobs")
        self.do("topic create mortal -c record.ttl.enable=true")
        for header, obeying in ORDERS.items():
            for topic in "plain", "jobs", "later", "mortal":
                with self.subTest(header=header, topic=topic):
                    if topic in obeying.split():
                        self.assertEqual(self.warnings(f"produce {topic} -H {header}"), [])
                    else:
                        self.fails(f"produce {topic} -H {header}", USAGE, "would have no effect", "x\n")
        self.fails("produce missing -H ttl=1", USAGE, "would have no effect", "x\n")
        self.fails("produce plain --input json", USAGE, "it needs a queue", '{"value":"b","unique_id":"1"}\n')
        self.assertEqual((self.values("plain"), "missing" in self.do("topic list")), ([], False))

    def test_a_queue_turns_on_what_a_job_needs(self):
        for _ in range(2):
            self.do("produce jobs --unique-id u", stdin="unique\n")
        self.do("produce jobs --input json", stdin='{"value":"member","batch":"b"}\n')
        self.do("produce jobs --priority high", stdin="urgent\n")
        self.assertEqual(self.ask("queue describe jobs")["unset"], [])
        self.assertEqual(self.do("queue work jobs -e --exec cat --format %s,"), "urgent,unique,member,")

    def test_a_copied_or_misspelled_header_gets_a_warning(self):
        flags = [word for header in (*IDLE, "trace=1", "x-opt-other=1") for word in ("-H", header)]
        warned = [line.split()[4] for line in self.warnings("produce plain", *flags, stdin="x\ny\n")]
        self.assertEqual(warned, [header.split("=")[0] for header in IDLE])
        self.assertEqual(self.warnings("produce plain -H x-opt-delivery-time=1700000000000"), [])
        self.do("produce jobs --unique-id u", stdin="x\n")
        warning, = self.warnings("produce plain --input json", stdin=self.do("consume jobs -e --json"))
        self.assertIn("x-opt-unique-id has no effect", warning)

    def test_a_blank_line_that_becomes_a_job_gets_a_warning(self):
        warning, = self.warnings("produce jobs", stdin="a\n\n \nb\n")
        self.assertIn("line 2 is blank", warning)
        self.assertEqual(self.ask("queue describe jobs")["ready"], 4)
        self.assertEqual(self.warnings("produce plain", stdin="a\n\n"), [])
        self.assertEqual(self.warnings("produce jobs --input json", stdin='\n{"value":"a"}\n'), [])

    def spawn_producer(self, topic, *flags):
        process = subprocess.Popen([KONTIKI, "produce", topic, "-t", "90000", *flags, *self.at], stdin=subprocess.PIPE,
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0,
                                   preexec_fn=die_with_parent)
        self.addCleanup(self.end_process, process)
        process.stdin.write(b"first\n")
        return process

    def test_no_command_spins_while_its_broker_is_silent(self):
        producers = {"idempotent": self.spawn_producer("plain"), "acks 1": self.spawn_producer("plain", "-a", "1")}
        wait_until("the first lines are there", lambda: len(self.values("plain")) == 2)
        waiting = {line: self.spawn(line) for line in (
            "consume jobs", "consume jobs --group g", "consume jobs --share s --at-most-once",
            "queue work jobs --exec true")}
        wait_until("the members have joined", lambda: len(self.ask("group list")) == 3)
        self.broker.pause()
        waiting.update({line: self.spawn(line) for line in ("cluster health --wait", "cluster drain 1")}, **producers)
        for process in producers.values():
            process.stdin.write(b"job\n" * 15_000)  # more than a batch

        # A busy machine gives a spinning thread little time, and lets a thread that wakes up wait for long.
        def spinning():
            before = {name: cpu_ticks(process) for name, process in waiting.items()}
            looks = dict.fromkeys(waiting, 0)
            for _ in range(50):
                time.sleep(0.02)
                for name, process in waiting.items():
                    looks[name] += is_runnable(process)
            return [name for name, process in waiting.items() if looks[name] > 45 and cpu_ticks(process) > before[name]]

        spinning()  # the producers read their input meanwhile
        self.assertEqual(spinning(), [])
        self.broker.resume()
        for process in producers.values():
            process.stdin.close()
            self.assertEqual(process.wait(HANG_SECONDS), 0)
        self.assertEqual(len(self.values("plain")), 30_002)


if __name__ == "__main__":
    unittest.main()
