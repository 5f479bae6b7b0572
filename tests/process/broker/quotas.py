"""Quotas and the list of clients: the commands, librdkafka, HTTP, SQS, a backup."""
import json
import time
import unittest

from _cluster import wait_until
from _commands import NOT_FOUND, REFUSED, USAGE, CommandTest
from _http import Http, v2_type
from _metrics import series

KB = 1000
JOBS_URL = "http://any/000000000000/jobs"


def quota(user=None, client_id=None, produce=None, consume=None, percent=None):
    return {"user": user, "client_id": client_id, "producer_byte_rate": produce, "consumer_byte_rate": consume,
            "request_percentage": percent}


def seconds_of(action):
    began = time.monotonic()
    action()
    return time.monotonic() - began


class Quotas(CommandTest):
    """Times have lower bounds only, since a loaded machine is slower."""

    def limit(self, flags):
        self.do(f"quota set {flags}")

    def sqs(self, action, **arguments):
        """A broker without --users takes any signature."""
        key = "AWS4-HMAC-SHA256 Credential=any/20260101/us-east-1/sqs/aws4_request, SignedHeaders=host, Signature=0"
        return Http(self.brokers[0]).ask("POST", "/", arguments, Content_Type="application/x-amz-json-1.0",
                                         X_Amz_Target=f"AmazonSQS.{action}", Authorization=key)

    def test_commands_and_a_backup(self):
        self.use_secured_broker()
        self.limit("--user User:ann --produce 10MB/s --consume 1KiB")
        self.do("quota set --user ann --consume none --request-time 12.5%")
        self.do("quota set --default-user --client-id app --consume 5")
        expected = [quota("", "app", consume=5), quota("ann", produce=10_000_000, percent=12.5)]
        self.assertEqual(self.ask("quota list"), expected)
        self.assertRegex(self.do("quota list"), r"\(default\) +app +- +5 B/s +-\n")
        self.fails("quota set --produce 1MB", USAGE, "--default-user")
        self.fails("quota set --user ann", USAGE, "--produce")
        self.fails("quota set --user ann --produce 0", USAGE, "above 0")
        self.fails("quota set --user ann --request-time nan", USAGE, "above 0")
        self.fails("quota delete --client-id app", NOT_FOUND, "no quota for client id 'app'")

        self.assertEqual(self.ask(f"backup {self.home}/all")["quotas"], 2)
        self.do("quota delete --user ann")
        self.assertEqual(self.ask("quota list"), expected[:1])
        self.assertEqual(self.ask(f"restore {self.home}/all")["quotas"], 2)
        self.assertEqual(self.ask("quota list"), expected)

        self.do("user add bob", stdin="password\n")
        self.do("acl allow bob describe --cluster")
        self.log_in("bob", "password")
        self.fails("quota set --user bob --produce 1GB", REFUSED, "AUTHORIZATION_FAILED")
        self.assertIn("the backup has no quotas", self.attempt(f"backup {self.home}/some")[2])

    def test_librdkafka_is_slowed_and_listed(self):
        self.use_secured_broker()
        self.do("topic create t")
        self.limit("--user admin --produce 1MB --consume 1MB")
        lines = ("x" * 999 + "\n") * 4000
        self.assertGreater(seconds_of(lambda: self.do("produce t", stdin=lines)), 1.9)
        reader = self.spawn("consume t --group g --from beginning -f %o\\n")

        def listed():
            return next((one for one in self.ask("client list librdkafka") if one["is_throttled"]), None)
        shown = wait_until("the reader is throttled", listed)
        self.assertEqual((shown["user"], shown["host"], shown["consumer_byte_rate"]), ("admin", "127.0.0.1", 1000 * KB))
        self.assertRegex(shown["version"], r"^\d+\.\d+")
        self.assertEqual([int(reader.stdout.readline()) for _ in range(4000)], list(range(4000)))
        throttled = series(self.brokers, "kontiki_throttled_seconds_total")
        for key in ("producer_byte_rate", "consumer_byte_rate"):
            self.assertGreater(throttled[f'quota="{key}"'], 0)

    def test_a_write_by_http_or_sqs_is_whole_or_refused(self):
        brokers = self.use(*self.cluster(1, 2))
        self.create_topic(brokers, "t", 2)
        self.limit("--client-id kontiki-http --produce 500KB")
        http = Http(brokers[0])
        wait_until("this broker has the quota", lambda: http.ask("GET", "/api/clients")[0] == 200 and http.get(
            "/api/clients?filter=http")["clients"][0]["producer_byte_rate"])
        elsewhere = next(number for number in (0, 1) if self.leader_of(brokers, "t", number) is brokers[1])
        self.assertGreater(seconds_of(lambda: http.produce("t", ["x" * 900 * KB] * 3, partition=elsewhere)), 2.4)

        self.do("queue create jobs -p 1")
        self.do("quota set --client-id kontiki-http --produce 1")
        body = {"records": [{"value": "late", "partition": elsewhere}]}
        written = 3
        while (answer := http.ask("POST", "/topics/t", body, Content_Type=v2_type("text")))[0] == 200:
            written += 1
        self.assertEqual((answer[0], answer[1]["error_code"]), (429, 42901), answer)
        self.assertEqual(len(self.values("t")), written)
        answers = [self.sqs("SendMessage", QueueUrl=JOBS_URL, MessageBody="job") for _ in range(2)]
        self.assertEqual(answers[1][0], 503)
        self.assertIn("above its quota", answers[1][1])

    def test_streams_takes_and_receives_are_slowed_and_verdicts_are_not(self):
        http = Http(*self.use(self.one_broker()))
        self.limit("--default-user --consume 200KB")
        self.do("queue create jobs -p 1")
        for _ in range(4):
            http.produce("jobs", ["x" * 200 * KB])
        self.assertGreater(seconds_of(lambda: self.assertEqual(len(http.values("jobs", "from=beginning")), 4)), 1.9)
        job, = http.post("/queues/take?from=jobs&wait=20s&lock=1m")["messages"]

        self.do("quota set --default-user --consume 1")
        http.post("/queues/take?from=jobs&wait=3s&lock=1m")  # its turn may have come; the old rate would pay the debt
        self.assertEqual(http.post("/queues/take?from=jobs")["messages"], [])
        self.assertEqual(http.post("/queues/jobs/jobs/accept", {"receipts": [job["receipt"]]})["done"], 1)
        self.assertFalse(json.loads(self.sqs("ReceiveMessage", QueueUrl=JOBS_URL)[1]).get("Messages"))
        self.assertTrue(http.get("/api/clients")["clients"][0]["is_throttled"])
        self.do("quota delete --default-user")
        self.assertTrue(json.loads(self.sqs("ReceiveMessage", QueueUrl=JOBS_URL, WaitTimeSeconds=20)[1])["Messages"])


if __name__ == "__main__":
    unittest.main()
