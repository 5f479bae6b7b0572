"""A request of the HTTP API waits about ten seconds for partitions without a leader, however many they are."""
import json
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from _cluster import wait_until
from _commands import CommandTest
from _http import Http, v2_type

PARTITIONS = 100
SECONDS_MAX = 19  # less than two deadlines
SIGNED = "AWS4-HMAC-SHA256 Credential=any/20260101/us-east-1/sqs/aws4_request, SignedHeaders=host, Signature=0"


class OneDeadline(CommandTest):
    def test_each_route_while_a_broker_hangs(self):
        brokers = self.use(*self.cluster(1, 2, 3))
        self.do(f"queue create jobs -p {PARTITIONS} -r 1")
        http = Http(brokers[0])
        cluster_id = http.get("/v3/clusters")["data"][0]["cluster_id"]
        spread = [{"value": "x", "partition": number} for number in range(PARTITIONS)]
        http.post("/topics/jobs", {"records": spread}, Content_Type=v2_type("text"))
        receipts = []
        wait_until("all jobs are taken", lambda: receipts.extend(
            one["receipt"] for one in http.post("/queues/take?from=jobs&max=100&lock=5m")["messages"])
            or len(receipts) == PARTITIONS)
        leaders = [one["leader"] for one in http.get("/topics/jobs/partitions")]

        def v3():
            body = "".join(json.dumps({"partition_id": number, "value": {"type": "STRING", "data": "x" * 5000}})
                           for number in range(PARTITIONS))
            with http.open("POST", f"/v3/clusters/{cluster_id}/topics/jobs/records", body) as answer:
                return answer.status, [json.loads(line) for line in answer.read().splitlines()]

        def sqs(action, **arguments):
            return lambda: http.ask("POST", "/", {"QueueUrl": "http://any/000000000000/jobs", **arguments},
                                    Content_Type="application/x-amz-json-1.0", X_Amz_Target=f"AmazonSQS.{action}",
                                    Authorization=SIGNED)

        def ask(method, path, body=None):
            return lambda: http.ask(method, path, body, Content_Type="application/json")
        routes = {
            "v2": lambda: http.ask("POST", "/topics/jobs", {"records": spread}, Content_Type=v2_type("text")),
            "v3": v3,
            "accept": ask("POST", "/queues/jobs/jobs/accept", {"receipts": receipts}),
            "take": ask("POST", "/queues/take?from=jobs"),
            "rewind": ask("POST", "/api/group/rewind?name=jobs", {"topic": "jobs", "to": "beginning", "dry_run": True}),
            "purge": ask("POST", "/api/queues/jobs/purge", {}),
            "sqs attributes": sqs("GetQueueAttributes", AttributeNames=["All"]),
            "sqs receive": sqs("ReceiveMessage"),
            **{path: ask("GET", path) for path in (
                "/topics/jobs/messages?from=beginning", "/api/topics", "/api/topics/jobs", "/api/topics/jobs/messages",
                "/api/topics/dlq.jobs/dead-letters", "/api/queues", "/api/queues/jobs", "/api/groups",
                "/api/group?name=jobs")},
        }

        def timed(route):
            began = time.monotonic()
            return *route(), time.monotonic() - began
        brokers[2].pause()
        self.addCleanup(brokers[2].resume)
        with ThreadPoolExecutor(len(routes)) as pool:
            answers = dict(zip(routes, pool.map(timed, routes.values())))
        for name, (status, body, seconds) in answers.items():
            with self.subTest(name):
                self.assertIn(status, (200, 503), body)
                self.assertLess(seconds, SECONDS_MAX)
        expected = [leader != 3 for leader in leaders]
        self.assertEqual([one["error_code"] is None for one in answers["v2"][1]["offsets"]], expected)
        self.assertEqual([one["error_code"] == 200 for one in answers["v3"][1]], expected)


if __name__ == "__main__":
    unittest.main()
