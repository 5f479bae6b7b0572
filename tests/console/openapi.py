"""src/console/openapi.json against three real brokers: each operation is called, and must fit the file."""
import base64
import http.client
import json
import re
import unittest
from urllib.parse import urlencode

from jsonschema import Draft202012Validator

from _console import ROOT, ConsoleTest
from _cluster import HANG_SECONDS, Brokers, wait_until

FILE = json.loads((ROOT / "src" / "console" / "openapi.json").read_text())
ADMIN = "Basic " + base64.b64encode(b"admin:secret").decode()


def resolved(node):
    """The node with each $ref replaced by its target."""
    if isinstance(node, list):
        return [resolved(one) for one in node]
    if not isinstance(node, dict):
        return node
    if "$ref" in node:
        kind, name = node["$ref"].split("/")[2:]
        return resolved(FILE["components"][kind][name])
    return {key: resolved(value) for key, value in node.items()}


def closed(schema):
    """The schema, refusing fields that it does not name. The file allows them, since later versions add some."""
    parts = schema.get("allOf", [schema])
    if "properties" in parts[0]:
        return {"type": "object", "additionalProperties": False,
                "required": [name for part in parts for name in part.get("required", [])],
                "properties": {name: closed(one) for part in parts for name, one in part["properties"].items()}}
    return {**schema, "items": closed(schema["items"])} if "items" in schema else schema


def documents_in(media_type, text):
    if media_type == "text/event-stream":
        return [json.loads(line.removeprefix("data: ")) for line in text.splitlines() if line.startswith("data: ")]
    return [json.loads(text)] if media_type == "application/json" else [json.loads(line) for line in text.splitlines()]


OPERATIONS = {f"{method.upper()} {path}": operation
              for path, methods in resolved(FILE["paths"]).items() for method, operation in methods.items()}


class OpenApi(ConsoleTest):
    def call(self, line, body=None, status=200, accept="application/json", **values):
        """Calls an operation such as "GET /api/topics/{topic}". `values` fill its path and its query."""
        operation = OPERATIONS[line]
        method, path = line.split()
        parameters = {one["name"]: one for one in operation.get("parameters", [])}
        for name, value in values.items():
            Draft202012Validator(parameters[name]["schema"]).validate(value)
        if body is not None:
            schema = operation["requestBody"]["content"]["application/json"]["schema"]
            Draft202012Validator(closed(schema)).validate(body)
        query = urlencode({name: json.dumps(value) if isinstance(value, bool) else value
                           for name, value in values.items() if parameters[name]["in"] == "query"})
        connection = http.client.HTTPConnection(self.brokers[0].http, timeout=HANG_SECONDS)
        self.addCleanup(connection.close)
        connection.request(method, f"{path.format(**values)}?{query}", None if body is None else json.dumps(body),
                           {"Authorization": ADMIN, "Accept": accept, "Content-Type": "application/json"})
        answer = connection.getresponse()
        text, media_type = answer.read().decode(), answer.headers.get_content_type()
        self.assertEqual(answer.status, status, f"{line}: {text}")
        content = operation["responses"].get(str(status), operation["responses"]["default"])["content"]
        documents = documents_in(media_type, text)
        for document in documents:
            Draft202012Validator(closed(content[media_type]["schema"])).validate(document)
        if status == 200:
            self.called.add(line)
        return documents[0] if media_type == "application/json" else documents

    def filled(self, field, line, **values):
        """The list in an answer, once it has entries: an empty one would fit any schema."""
        return wait_until(f"{line} has {field}", lambda: self.call(line, **values)[field])

    def test_the_file_names_every_route_of_the_gateway(self):
        sources = "".join(file.read_text() for file in (ROOT / "src" / "gateway").rglob("*.cc"))
        documented = {re.sub(r"{\w+}", "{}", line) for line in OPERATIONS}
        starts = "api/|queues/|topics/{}/messages|topics/{}/publish"
        routes = re.findall(rf'(?:"([A-Z]+)",\s*)?(?<!= )"(/(?:{starts})[^" ]*)(?<!/)"', sources)
        registry = "".join(file.read_text() for file in (ROOT / "src" / "gateway" / "schemas").glob("*.cc"))
        routes += re.findall(r'"([A-Z]+)",\s*"(/[^"]*)"', registry)
        routes += [(method, path) for method in re.findall(r'"([A-Z]+)", path,', registry)
                   for path in re.findall(r'"(/(?:config|mode)[^"]*)"', registry)]
        routes += [("GET", "/api/session/login"), ("GET", "/api/session/callback")]  # constants name them
        self.assertEqual({f"{method or 'POST'} {path}" for method, path in routes}, documented)

    def test_each_operation_has_its_own_name_and_a_known_tag(self):
        names = {operation["operationId"] for operation in OPERATIONS.values()}
        self.assertEqual(len(names), len(OPERATIONS))
        self.assertEqual({tag for operation in OPERATIONS.values() for tag in operation["tags"]},
                         {tag["name"] for tag in FILE["tags"]})

    def test_every_operation_answers_as_the_file_says(self):
        self.secured_cluster()
        self.called = set()
        for part in (self.access, self.topics, self.queues, self.groups, self.dead_letters, self.waiting,
                     self.named_queues, self.batches, self.steps, self.schedules, self.schemas, self.mirrors,
                     self.events, self.whole):
            part()
        self.assertEqual(set(OPERATIONS) - self.called, set(), "these were never called")

    def access(self):
        self.assertEqual(self.call("GET /api/openapi.json"), FILE)
        self.call("GET /api/session")
        self.call("POST /api/session", {"user": "admin", "password": "wrong"}, status=401)
        self.call("POST /api/session", {"user": "admin", "password": "secret"})
        self.call("DELETE /api/session")
        for line in "GET /api/session/login", "GET /api/session/callback":  # this cluster has no provider
            self.call(line, status=403)
            self.called.add(line)
        self.call("PUT /api/user", {"password": "wonderland"}, name="alice")
        self.filled("users", "GET /api/users")
        self.call("DELETE /api/user", name="alice")
        rule = {"user": "alice", "host": "*", "operation": "read", "resource": "topic", "name": "o", "is_prefix": True,
                "allow": True}
        self.call("POST /api/rules", rule)
        self.assertEqual(self.filled("rules", "GET /api/rules"), [rule])
        self.call("POST /api/rules/delete", rule)
        self.filled("may", "GET /api/rights", topic="jobs", group="workers")

    def topics(self):
        wait_until("all brokers are up",
                   lambda: sum(one["is_up"] for one in self.call("GET /api/cluster")["brokers"]) == 3)
        self.call("POST /api/topics", {"name": "jobs", "partitions": 1, "replication_factor": 3,
                                       "settings": {"retention.ms": "1d"}})
        self.call("POST /api/topics/{topic}/messages", {"key": "k", "value": "text", "partition": 0}, topic="jobs")
        self.call("POST /api/topics/{topic}/messages", {"key_base64": "/w==", "value_base64": "/w==", "headers": [
            {"name": "a", "value": None}, {"name": "b", "value_base64": "/w=="}]}, topic="jobs")
        self.filled("topics", "GET /api/topics", filter="jo", skip=0, limit=1)
        self.filled("partitions", "GET /api/topics/{topic}", topic="jobs", skip=0, limit=1)
        self.call("GET /api/topics/{topic}", topic="none", status=404)
        self.filled("settings", "GET /api/topics/{topic}/settings", topic="jobs")
        self.call("PATCH /api/topics/{topic}/settings", {"settings": {"retention.ms": "2d"}, "dry_run": True},
                  topic="jobs")
        search = "GET /api/topics/{topic}/messages"
        cursor = self.call(search, topic="jobs", limit=1, whole=True, partition=0)["cursor"]
        self.filled("messages", search, topic="jobs", cursor=cursor, key="k", text="ex")
        for accept in "application/x-ndjson", "text/event-stream":
            self.assertEqual(len(self.call("GET /topics/{topic}/messages", accept=accept, topic="jobs", follow=False,
                                           **{"from": "-1h"})), 2)

    def mirrors(self):
        host = Brokers()
        self.addCleanup(host.remove)
        source = host.one_broker()
        host.create_topic([source], "copied")
        self.call("POST /api/mirrors", {"name": "old", "from": source.kafka, "topic_pattern": "cop.*"})
        self.call("PATCH /api/mirrors/{mirror}", {"bytes_per_second": 1_000_000, "config": None}, mirror="old")
        self.filled("mirrors", "GET /api/mirrors", filter="ol", skip=0, limit=1)
        self.filled("topics", "GET /api/mirrors/{mirror}", mirror="old", filter="cop", sort="-lag")
        self.filled("lines", "GET /api/mirrors/{mirror}/check", mirror="old", topic_pattern="cop.*")
        self.call("POST /api/mirrors/{mirror}/copy-access", {"dry_run": True}, mirror="old")
        self.assertEqual(self.call("POST /api/mirrors/{mirror}/promote", {"force": False}, mirror="old")["state"],
                         "promoted")
        self.call("DELETE /api/mirrors/{mirror}", mirror="old")
        self.call("GET /api/mirrors/{mirror}", mirror="old", status=404)

    def named_queues(self):
        self.call("POST /api/queues", {"name": "mail", "tries": None, "keep_ms": 5000, "replication_factor": 3})
        self.call("PUT /api/queues/{queue}", {"tries": None, "partitions": 1}, queue="mail")
        self.call("PATCH /api/queues/{queue}", {"tries": 3, "settings": {"max.message.bytes": "2MiB"}}, queue="mail")
        self.call("POST /api/topics/{topic}/messages", {"value": "text"}, topic="mail")
        self.filled("queues", "GET /api/queues", filter="ma", skip=0, limit=1)
        self.call("GET /api/queues/{queue}", queue="mail")
        self.call("GET /api/queues/{queue}/history", queue="mail")
        self.call("POST /api/topics/{topic}/messages", {"key": "k", "value": "later", "headers": [
            {"name": "x-opt-delivery-id", "value": "a"},
            {"name": "x-opt-delivery-delay", "value": "600000"}]}, topic="mail")
        self.filled("jobs", "GET /api/queues/{queue}/jobs", queue="mail", state="waiting", limit=1)
        self.filled("errors", "GET /api/queues/{queue}/jobs/count", queue="mail", why="delay")
        for verb in "run-all", "cancel-all":
            self.call("POST /api/queues/{queue}/jobs/" + verb, {"where": {"state": "retrying"}}, queue="mail")
        self.call("GET /api/queues/{queue}/job", queue="mail", id="a")
        self.filled("keys", "GET /api/queues/{queue}/keys", queue="mail")
        self.call("POST /api/queues/{queue}/jobs/run", {"ids": ["a"]}, queue="mail")
        self.filled("messages", "POST /queues/{topic}/{group}/take", topic="mail", group="mail", wait="20s", lock="1h")
        self.call("POST /api/queues/{queue}/jobs/release", {"jobs": [{"partition": 0, "offset": 0}]}, queue="mail")
        self.call("POST /api/queues/{queue}/jobs/cancel", {"jobs": [{"partition": 0, "offset": 1}]}, queue="mail")
        job = {"value": "v", "key": "k", "id": "b", "delay": "1h", "token": "t", "ttl": "1h"}
        awaited = {"partition": 0, "offsets": [1, 99], "watch": "w"}
        self.assertIn(99, self.call("POST /queues/{queue}/wait", awaited, queue="mail", wait="1s")["look_up"])
        self.call("POST /queues/{queue}/add", {"jobs": [job]}, queue="mail")
        self.call("GET /api/queues/{queue}/stats", queue="mail")
        self.call("DELETE /api/queues/{queue}", queue="mail", status=409)
        self.call("DELETE /api/queues/{queue}", queue="mail", dry_run=True)
        self.call("PATCH /api/queues/{queue}", {"keep_ms": 1, "dry_run": True}, queue="mail")
        self.call("POST /api/queues/{queue}/purge", {"dry_run": True}, queue="mail")
        self.call("POST /api/queues/{queue}/jobs/cancel-all", {"where": {"why": "delay"}, "dry_run": True},
                  queue="mail")
        for verb in "pause", "resume", "purge":
            self.call("POST /api/queues/{queue}/" + verb, queue="mail")
        self.call("DELETE /api/queues/{queue}", queue="mail", force=True)

    def steps(self):
        def take(queue):
            return self.filled("messages", "POST /queues/{topic}/{group}/take", topic=queue, group=queue, wait="20s")[0]

        def act(**fields):
            return self.call("POST /queues/{queue}/steps", {"receipt": job["receipt"], **fields}, queue="shop")
        for queue in "shop", "parts":
            self.call("POST /api/queues", {"name": queue})
        self.call("POST /queues/{queue}/add", {"jobs": [{"value": "v", "id": "a"}]}, queue="shop")
        self.call("POST /api/queues/{queue}/jobs/signal", {"id": "a", "name": "go", "value": "1"}, queue="shop")
        job = take("shop")
        for _ in range(2):
            act(action="save", name="one", value="1")
        call = {"receipt": job["receipt"], "name": "part", "children": [{"queue": "parts", "value": "v"}]}
        self.call("POST /queues/{queue}/call", call, queue="shop")
        act(action="wait", **{"for": [{"kind": "call", "name": "part"}]})
        self.filled("steps", "GET /api/queues/{queue}/job", queue="shop", id="a")
        self.call("GET /api/queues/{queue}/job", queue="parts", partition=0, offset=0)
        self.call("POST /queues/{topic}/{group}/reject", topic="parts", group="parts", receipt=take("parts")["receipt"])
        job = take("shop")
        self.assertEqual(len(act(action="read")["steps"]), 3)
        self.filled("children", "GET /api/queues/{queue}/job/children", queue="shop", id="a", step="part")
        for queue in "shop", "parts":
            self.call("DELETE /api/queues/{queue}", queue=queue, force=True)

    def batches(self):
        self.call("POST /api/queues", {"name": "flows", "batches": True, "results_ms": 60_000})
        jobs = [{"value": "a", "batch": "one"}, {"value": "b", "batch": "two", "after": "one", "when": "ended"}]
        self.call("POST /queues/{queue}/add", {"jobs": jobs}, queue="flows")
        self.filled("jobs", "GET /api/queues/{queue}/jobs", queue="flows", why="batch", batch="two", after="one")
        work = {"topic": "flows", "group": "flows"}
        for _ in jobs:
            job, = self.filled("messages", "POST /queues/{topic}/{group}/take", wait="20s", **work)
            self.call("POST /queues/{topic}/{group}/accept", receipt=job["receipt"], **work)
        self.call("GET /api/queues/{queue}/batch", queue="flows", name="one")
        self.filled("batches", "GET /api/queues/{queue}/batches", queue="flows", limit=1)
        self.filled("results", "GET /api/queues/{queue}/batch/results", queue="flows", name="one")
        self.call("DELETE /api/queues/{queue}", queue="flows", force=True)

    def schedules(self):
        self.call("POST /api/queues", {"name": "reports"})
        self.call("POST /api/schedules", {"name": "often", "queue": "reports", "every": "1h", "value": "go"})
        self.call("POST /api/schedules", {"name": "nightly", "queue": "reports", "cron": "30 2 * * *",
                                          "zone": "Europe/Berlin", "value": "go"})
        self.filled("schedules", "GET /api/schedules", queue="reports", filter="t", skip=0, limit=2, sort="next_ms")
        self.call("GET /api/schedules/{schedule}", schedule="nightly")
        self.call("PUT /api/schedules/{schedule}", {"queue": "reports", "every": "2h", "value": "go"}, schedule="often")
        for verb in "pause", "resume", "run":
            self.call("POST /api/schedules/{schedule}/" + verb, schedule="nightly")
        self.call("POST /api/schedules/{schedule}/run", {"dry_run": True}, schedule="nightly")
        self.call("DELETE /api/schedules/{schedule}", schedule="nightly", queue="other", status=409)
        self.call("DELETE /api/schedules/{schedule}", schedule="nightly", queue="reports")
        self.call("DELETE /api/queues/{queue}", queue="reports", force=True)

    def schemas(self):
        offer = {"schema": '"string"'}
        made = self.call("POST /subjects/{subject}/versions", offer, subject="s")
        self.call("POST /subjects/{subject}/versions", {"schema": '"bytes"'}, subject="s")
        values = {**made, "version": "1", "namespace": "-", "resource": "t"}
        bodies = {"config": {"compatibility": "FULL"}, "mode": {"mode": "READWRITE"}}
        for method in "PUT", "POST", "GET", "DELETE":
            for line in sorted(OPERATIONS, key=lambda one: ("/subjects" in one, -len(one))):
                if found := re.match(method + " /(schemas|subjects|compatibility|associations|config|mode)", line):
                    self.call(line, bodies.get(found[1], offer) if method[0] == "P" else None,
                              **{name: values[name] for name in re.findall(r"{(\w+)}", line)})

    def queues(self):
        queue = {"topic": "jobs", "group": "workers"}

        def take():
            return self.filled("messages", "POST /queues/{topic}/{group}/take", max=1, wait="1s", **queue)[0]["receipt"]

        self.call("POST /api/topics", {"name": "dlq.jobs", "settings": {"errors.deadletterqueue.group.enable": True}})
        self.do("group alter workers --set errors.deadletterqueue.topic.name=dlq.jobs")
        receipt = take()
        self.filled("ranges", "GET /api/group/locks", name="workers", topic="jobs", partition=0)
        self.call("POST /queues/{topic}/{group}/extend", receipt=receipt, **queue)
        self.call("POST /queues/{topic}/{group}/release", {"receipts": [receipt]}, **queue)
        self.call("POST /queues/{topic}/{group}/accept", receipt=receipt, status=409, **queue)
        self.call("POST /queues/{topic}/{group}/give-back", receipt=take(), wait="0s", **queue)
        self.call("POST /queues/{topic}/{group}/next", {"give_back": [{"receipt": take(), "wait": "0s"}]}, lock="0s",
                  **queue)
        self.call("POST /queues/take", lock="1m", **{"from": "dlq.jobs"})
        self.call("POST /queues/{topic}/{group}/accept", receipt=take(), **queue)
        self.call("POST /queues/{topic}/{group}/reject", receipt=take(), **queue)

    def groups(self):
        worker = self.spawn("consume jobs --at-most-once --share readers -f %o\\n")
        self.assertEqual(worker.stdout.readline(), "0\n")
        self.assertTrue(self.filled("members", "GET /api/group", name="readers", skip=0, limit=1)[0]["partitions"])
        self.filled("clients", "GET /api/clients", filter="kontiki", sort="-connections", skip=0, limit=5)
        self.end_process(worker)
        self.filled("groups", "GET /api/groups", filter="work", skip=0, limit=1)
        last = self.filled("groups", "GET /api/groups", topic="jobs", without_members=True, sort="-name", limit=1)
        self.assertEqual([one["name"] for one in last], ["workers"])
        self.call("GET /api/groups", sort="colour", status=400)
        rewind = {"topic": "jobs", "to": "beginning", "dry_run": True}
        self.assertTrue(self.call("POST /api/group/rewind", rewind, name="workers")["partitions"])

    def dead_letters(self):
        self.filled("topics", "GET /api/topics", kind="dead-letters")
        self.assertTrue(self.filled("reasons", "GET /api/topics/{topic}/dead-letters", topic="dlq.jobs")[0]["examples"])
        self.call("POST /api/topics/{topic}/dead-letters/redrive", {"dry_run": True}, topic="dlq.jobs")
        self.call("POST /api/topics/{topic}/dead-letters/redrive", topic="dlq.jobs")
        self.call("POST /api/topics/{topic}/dead-letters/drop", topic="dlq.jobs")
        self.call("DELETE /api/group", name="workers")

    def waiting(self):
        self.call("POST /api/topics", {"name": "later", "settings": {"delivery.topic": "jobs"}})
        self.call("POST /api/topics/{topic}/messages", {"value": "soon", "headers": [
            {"name": "x-opt-delivery-delay", "value": "3600000"}, {"name": "x-opt-delivery-id", "value": "a"}]},
            topic="later")
        self.filled("messages", "GET /api/topics/{topic}/waiting", topic="later", limit=1)
        self.call("POST /api/topics/{topic}/waiting/cancel", {"id": "a"}, topic="later")
        self.call("DELETE /api/topics/{topic}", topic="later", dry_run=True)
        self.call("DELETE /api/topics/{topic}", topic="later")

    def events(self):
        self.call("PUT /api/topics/{topic}", {"partitions": 1, "settings": {"retention.ms": "1d"}}, topic="news")
        self.call("PUT /api/topics/{topic}/subscriptions/{subscription}", {"start": "latest", "tries": 3},
                  topic="news", subscription="readers")
        self.filled("groups", "GET /api/groups", subscriptions=True)
        self.call("POST /topics/{topic}/publish", {"jobs": [{"value": "v", "token": "t"}]}, topic="news")
        self.assertEqual(self.filled("backlog", "GET /api/topics/{topic}/subscriptions/{subscription}", topic="news",
                                     subscription="readers"), 1)

    def whole(self):
        self.do("topic create moving -r 1")
        self.do("produce moving", stdin=("x" * 9999 + "\n") * 500)
        leader = self.call("GET /api/topics/{topic}", topic="moving")["partitions"][0]["leader"]
        self.do(f"topic reassign moving -p 0 --replicas {leader % 3 + 1}")
        self.filled("reassignments", "GET /api/reassignments", filter="mov", skip=0, limit=1)
        wait_until("a sample", lambda: self.call("GET /api/history", since_ms=0)["brokers"][0]["samples"])
        self.brokers[2].kill()
        self.filled("problems", "GET /api/cluster")
        self.assertIsNone(self.call("GET /api/history")["brokers"][2]["samples"])


if __name__ == "__main__":
    unittest.main()
