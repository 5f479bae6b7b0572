"""No request ends the broker or waits for long: the routes get wrong paths, parameters and bodies, seeded."""
import json
import random
import unittest
from urllib.parse import quote

from _cluster import ProcessTest
from _http import Http, v2_type

INSTANCE = "/consumers/g/instances/c"
PARTITION = {"topic": "t", "partition": 0}
PLACE = {**PARTITION, "offset": 0}
DATA = {"type": "JSON", "data": 1}
RULE = {"user": "u", "host": "*", "operation": "read", "resource": "topic", "name": "t", "allow": True}
# Method, path, right parameters, right body.
ROUTES = [
    ("POST", "/topics/t", {}, {"records": [{"key": "k", "value": {"a": 1}, "partition": 0}]}),
    ("POST", "/v3/clusters/x/topics/t/records", {},
     {"partition_id": 0, "key": DATA, "value": DATA, "timestamp": "now", "headers": [{"name": "n", "value": "YQ=="}]}),
    ("POST", "/v3/clusters/x/topics", {}, {"topic_name": "v", "configs": [{"name": "retention.ms", "value": "1"}]}),
    ("GET", "/topics/t/partitions/0/offsets", {}, None),
    ("GET", "/topics/t/messages", {"from": "-1h", "until": "now", "partition": 0}, None),
    ("POST", "/consumers/h", {}, {"name": "n", "format": "json", "consumer.request.timeout.ms": 1}),
    ("POST", INSTANCE + "/subscription", {}, {"topics": ["t"]}),
    ("POST", INSTANCE + "/subscription", {}, {"topic_pattern": "t"}),
    ("DELETE", INSTANCE + "/subscription", {}, None),
    ("POST", INSTANCE + "/assignments", {}, {"partitions": [PARTITION]}),
    ("POST", INSTANCE + "/positions", {}, {"offsets": [PLACE]}),
    ("POST", INSTANCE + "/positions", {}, {"timestamps": [{**PARTITION, "timestamp": "now"}]}),
    ("POST", INSTANCE + "/positions/end", {}, {"partitions": [PLACE]}),
    ("POST", INSTANCE + "/offsets", {}, {"offsets": [{**PLACE, "metadata": "m"}]}),
    ("GET", INSTANCE + "/offsets", {}, {"partitions": [PLACE]}),
    ("GET", INSTANCE + "/records", {"max_bytes": 1}, None),
    ("POST", "/queues/t/w/take", {"max": 1}, None),
    ("POST", "/queues/t/w/accept", {"receipt": "http-x.0.0"}, {"receipts": ["http-y.0.9999999"]}),
    ("GET", "/api/history", {"since_ms": 0}, None),
    ("GET", "/api/topics", {"filter": "t", "skip": 0, "limit": 1, "kind": "waiting"}, None),
    ("POST", "/api/topics", {}, {"name": "n", "replication_factor": 1, "settings": {"retention.ms": "1d"}}),
    ("GET", "/api/topics/t", {"skip": 0}, None),
    ("PATCH", "/api/topics/t/settings", {}, {"settings": {"retention.ms": "1d"}, "dry_run": False}),
    ("GET", "/api/topics/t/messages", {"from": 0, "key": "k", "limit": 1, "cursor": "", "whole": "true"}, None),
    ("POST", "/api/topics/t/messages", {}, {"value": "v", "timestamp_ms": 1, "headers": [{"name": "n", "value": "v"}]}),
    ("GET", "/api/topics/t/dead-letters", {}, None),
    ("POST", "/api/topics/t/dead-letters/redrive", {}, {}),
    ("GET", "/api/topics/t/waiting", {"limit": 1}, None),
    ("POST", "/api/topics/t/waiting/cancel", {}, {"id": "i"}),
    ("GET", "/api/groups", {"filter": "g"}, None),
    ("GET", "/api/group", {"name": "g"}, None),
    ("DELETE", "/api/group", {"name": "x"}, None),
    ("GET", "/api/group/locks", {"name": "w", "topic": "t", "partition": 0}, None),
    ("POST", "/api/group/rewind", {"name": "w"}, {"topic": "t", "to": "-1h", "dry_run": False}),
    ("PUT", "/api/user", {"name": "u"}, {"password": "p"}),
    ("DELETE", "/api/user", {"name": "u"}, None),
    ("POST", "/api/rules", {}, RULE),
    ("POST", "/api/rules/delete", {}, RULE),
]
TEXTS = ["", "-1", "0", "7", str(2**31), str(2**63 - 1), str(2**64), "x" * 300, "(", "\0", "{}", "ä\n%s", "g", "w",
         "__consumer_offsets", "@99999999999999999", "http-x.9.0", "http-x.0." + str(2**63 - 1)]
VALUES = [*TEXTS, None, True, -1, 7, 2**31, 2**63 - 1, 2**64, 1.5, [], {}, [[]], [None], {"": {}}, "x" * 40_000]


def spoiled(value, chance):
    """The value with one part replaced or left out."""
    if not value or not isinstance(value, (dict, list)) or chance.random() < 0.15:
        return chance.choice(VALUES)
    if isinstance(value, list):
        return [spoiled(value[0], chance)] * chance.choice((1, 2))
    key = chance.choice(list(value))
    rest = {name: one for name, one in value.items() if name != key}
    return rest if chance.random() < 0.1 else {**rest, key: spoiled(value[key], chance)}


class Hostile(ProcessTest):
    def test_each_wrong_request_gets_a_clear_answer(self):
        broker = self.one_broker()
        http = Http(broker)
        http.produce("t", ["one"])
        http.post("/queues/t/w/take")
        http.post("/consumers/g", {"name": "c", "consumer.request.timeout.ms": 1})
        cluster = http.get("/v3/clusters")["data"][0]["cluster_id"]
        chance = random.Random(1)
        for _ in range(1500):
            method, path, query, body = chance.choice(ROUTES)
            part = chance.choice(["path", *(["query"] * 2 if query else []), *(["body"] * 4 if body else [])])
            if part == "path":
                names = path.split("/")
                spots = [i for i, name in enumerate(names) if len(name) == 1] or [len(names) - 1]
                names[chance.choice(spots)] = quote(chance.choice(TEXTS), safe="")
                path = "/".join(names)
            elif part == "query":
                query = {**query, chance.choice(list(query)): chance.choice(TEXTS)}
            else:
                body = spoiled(body, chance)
            path = path.replace("/clusters/x/", f"/clusters/{cluster}/")
            path += "?" + "&".join(f"{name}={quote(str(value), safe='')}" for name, value in query.items())
            with http.open(method, path, None if body is None else json.dumps(body),
                           Content_Type=v2_type("json")) as answer:
                text = answer.read().decode()
            asked = f"{method} {path} {str(body)[:200]}: {text[:300]}"
            self.assertLess(answer.status, 500, asked)
            self.assertNotIn("UNKNOWN_TOPIC_OR_PARTITION", text if "consumers" in path else "", asked)  # after 10 s


if __name__ == "__main__":
    unittest.main()
