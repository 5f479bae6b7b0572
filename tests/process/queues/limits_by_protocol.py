"""Each rule of a queue's limits, for each way in which a worker takes jobs."""
import base64
import json
import os
import re
import socket
import uuid

from _cluster import HANG_SECONDS, wait_until
from _commands import NOT_FOUND, REFUSED, CommandTest
from _http import Http
from _login_wire import compact, numbers, text
from _sqs import JsonSqs, main_in_own_network

KAFKA_WAYS = ("ShareFetch", "TakeJobs")
WAYS = ("take", "from", "next", "sqs", *KAFKA_WAYS)
LONG_MS, SHORT_MS = 20_000, 0
KEYS = int(os.environ.get("KONTIKI_TEST_KEYS", 2000))  # a queue has to serve five million


class LimitsByProtocol(CommandTest):
    def setUp(self):
        super().setUp()
        self.broker, = self.use(self.one_broker("--shards", "2"))
        self.http = Http(self.broker)
        self.do("queue create first --rate 5/10s")

    def kafka_request(self, way, queue, wait_ms, size):
        topic = base64.urlsafe_b64decode(self.ask(f"topic describe {queue}")[0]["id"] + "==")
        body, member = compact(queue), compact(uuid.uuid4().hex[:20])
        if way == "ShareFetch":
            body += member + numbers("6i", 0, wait_ms, 1, size, 10, 10) + b"\2" + topic + b"\2\0\0\0\0\1\0\0\1"
        else:
            body += topic + b"\2\0\0\0\0\0" + member + numbers("?4i??", True, wait_ms, 10, size, -1, False, True)
        frame = numbers("hhi", *((78, 1) if way == "ShareFetch" else (32020, 0)), 1) + text("w") + b"\0" + body + b"\0"
        return numbers("i", len(frame)) + frame

    def http_request(self, way, queue, wait_ms):
        query, body, fields = f"max=10&wait={wait_ms}ms", b"", {}
        path = f"/queues/take?from={queue}&{query}" if way == "from" else f"/queues/{queue}/{queue}/{way}?{query}"
        if way == "sqs":
            body = json.dumps({"QueueUrl": f"http://{self.broker.http}/000000000000/{queue}",
                               "MaxNumberOfMessages": 10, "WaitTimeSeconds": wait_ms // 1000}).encode()
            path, fields = "/", JsonSqs(self.broker.http).signed("ReceiveMessage", body)
        fields |= {"Host": self.broker.http, "Content-Length": len(body), "Connection": "close"}
        head = "".join(f"{name}: {value}\r\n" for name, value in fields.items())
        return f"POST {path} HTTP/1.1\r\n{head}\r\n".encode() + body

    def ask_for_ten(self, way, queue, wait_ms=LONG_MS, size=4 << 20):
        """The connection stays open, as that of a worker which hangs."""
        is_kafka = way in KAFKA_WAYS
        host, port = (self.broker.kafka if is_kafka else self.broker.http).rsplit(":", 1)
        link = socket.socket()
        self.addCleanup(link.close)
        link.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
        link.settimeout(HANG_SECONDS)
        link.connect((host, int(port)))
        link.sendall(self.kafka_request(way, queue, wait_ms, size) if is_kafka
                     else self.http_request(way, queue, wait_ms))
        return link

    def take(self, way, queue, wait_ms=LONG_MS):
        """The names of the jobs, whose values begin with job-NAME."""
        with self.ask_for_ten(way, queue, wait_ms).makefile("rb") as file:
            answer = file.read(int.from_bytes(file.read(4), "big")) if way in KAFKA_WAYS else file.read()
        self.assertTrue(way in KAFKA_WAYS or answer.startswith(b"HTTP/1.1 200"), answer[:300])
        return [name.decode() for name in re.findall(rb"job-([a-z]+)", answer)]

    def test_a_tenth_of_a_rate_goes_at_once_and_a_lower_rate_adds_nothing(self):
        for flag in ("rate", "key-rate"):
            for way in WAYS:
                with self.subTest(flag=flag, way=way):
                    queue = f"{flag}-{way}"
                    self.do(f"queue create {queue} --lock 1h --{flag} 30/d")
                    self.do(f"produce {queue} -K :", stdin="k:job-a\n" * 30)
                    self.assertEqual(len(self.take(way, queue)), 3)
                    self.http.must("PATCH", f"/api/queues/{queue}", {flag.replace("-", "_"): "300/20d"})
                    self.assertEqual(self.take(way, queue, SHORT_MS), [])

    def test_a_new_key_waits_for_no_other_also_after_a_restart(self):
        self.do("queue create jobs --lock 1h --key-rate 1/d")
        for first in range(0, KEYS, 100_000):
            users = range(first, min(first + 100_000, KEYS))
            self.do("produce jobs -K :", stdin="".join(f"{user}:x\n" for user in users))
            left = len(users)
            while left > 0:
                jobs = self.http.post("/queues/jobs/jobs/take?max=1000&wait=20s")["messages"]
                self.assertTrue(jobs)
                self.http.post("/queues/jobs/jobs/accept", {"receipts": [job["receipt"] for job in jobs]})
                left -= len(jobs)
        self.broker.stop()
        self.broker.start()
        self.broker.wait_ready()
        self.do("produce jobs -K :", stdin="".join(f"{user}:job-early\n" for user in range(0, KEYS, KEYS // 100)))
        for way in WAYS:
            self.do("produce jobs -K :", stdin=f"{way}:job-new\n")
            self.assertEqual(self.take(way, "jobs"), ["new"], way)

    def test_a_fair_take_is_full_although_each_key_has_its_own_large_batch(self):
        self.do("queue create jobs --lock 1h --fair")
        for key in "abcdefghij":
            self.http.produce("jobs", [f"job-{key} {'.' * 9000}"] * 100, key=key)
        self.do("queue job show jobs --offset 999")
        for way in WAYS:
            self.assertEqual(self.take(way, "jobs"), list("abcdefghij"), way)

    def test_a_retry_comes_although_a_busy_key_has_earlier_jobs(self):
        for way in WAYS:
            with self.subTest(way=way):
                self.do(f"queue create {way} --lock 1h --backoff 0 --tries 2 --key-concurrency 1")
                self.do(f"produce {way} -K :", stdin="big:job-big\n" * 100 + "small:job-retry\n")
                _, failing = self.http.post(f"/queues/{way}/{way}/take?max=2&wait=20s")["messages"]
                self.http.post(f"/queues/{way}/{way}/release", {"receipts": [failing["receipt"]]})
                self.do(f"queue alter {way} --key-concurrency 100")
                self.assertIn("retry", [name for _ in range(4) for name in self.take(way, way)])

    def test_the_jobs_of_a_cut_answer_lose_no_try(self):
        for way in WAYS:
            with self.subTest(way=way):
                self.do(f"queue create {way} --lock 1h --backoff 1h")
                self.do(f"produce {way} -z {'none' if way in KAFKA_WAYS else 'zstd'}", stdin=f"{'x' * 900_000}\n" * 10)
                self.do(f"queue job show {way} --offset 9")
                with self.ask_for_ten(way, way, size=16 << 20) as link:
                    link.recv(100)
                    self.assertEqual(self.ask(f"queue describe {way}")["locked"], 10)
                wait_until("they are back", lambda: self.ask(f"queue describe {way}")["ready"] == 10, HANG_SECONDS)
                self.assertEqual({job["delivery_count"] for job in self.ask(f"queue job list {way}")["jobs"]}, {0})

    def test_an_operator_frees_the_place_of_a_dead_worker(self):
        for way, rule in zip(WAYS, ("--concurrency 1", "--key-concurrency 1", "--ordered") * 2):
            with self.subTest(way=way):
                self.do(f"queue create {way} --lock 1h --keep 1h --tries 1 {rule}")
                self.do(f"produce {way} -K : -H x-opt-delivery-id=stuck", stdin="k:job-stuck\n")
                self.fails(f"queue job release {way} stuck", REFUSED, "Only a locked job")
                self.assertEqual(self.take(way, way), ["stuck"])
                self.assertEqual(self.do(f"queue job release {way} stuck"), "released 1 job\n")
                self.assertEqual(self.take(way, way), ["stuck"])
                self.do(f"produce {way} -K :", stdin="k:job-next\n")
                self.do(f"queue job cancel {way} stuck")
                self.fails(f"queue job cancel {way} stuck", REFUSED, "job release")
                self.assertEqual(self.take(way, way, SHORT_MS), [])
                self.assertEqual(self.http.post(f"/api/queues/{way}/jobs/release", {"ids": ["stuck"]})["count"], 1)
                self.assertEqual(self.take(way, way), ["next"])
                self.assertEqual(self.ask(f"queue job show {way} stuck")["outcome"], "cancelled")
        self.fails("queue job release take nobody", NOT_FOUND, "nobody")

    def test_a_later_order_covers_more_retries_than_the_memory_holds(self):
        count = 36_000
        self.do("queue create jobs --lock 1h --backoff 1h")
        self.do("produce jobs -K :", stdin="".join(f"{number}:job-first\n" for number in range(count)))
        while count > 0:
            jobs = self.http.post("/queues/jobs/jobs/take?max=1000&wait=20s")["messages"]
            count -= len(jobs)
            for odd, verdict in enumerate(("release", "accept")):
                if receipts := [job["receipt"] for job in jobs if job["offset"] % 2 == odd]:
                    self.http.post(f"/queues/jobs/jobs/{verdict}", {"receipts": receipts})
        self.do("queue alter jobs --ordered")
        self.do("produce jobs -K :", stdin="".join(f"{number}:job-second\n" for number in range(0, 36_000, 100)))
        for way in WAYS:
            self.do("produce jobs -K :", stdin=f"{way}:job-free\n")
            self.assertEqual(self.take(way, "jobs"), ["free"], way)


if __name__ == "__main__":
    main_in_own_network()
