"""Routes that another product defines take what its clients send, and an import takes every subject that it can."""
import json
import re
import threading
import unittest
from http.server import BaseHTTPRequestHandler, HTTPServer

from _cluster import wait_until
from _commands import REFUSED, CommandTest
from _http import Http
from _schemas import Registry, record, versions

ACCOUNT = 'syntax = "proto3"; message A { %s message In {} message Out {} }'
FILE = ACCOUNT % "map<int32, bool> m = 1;"
JAVA = ACCOUNT % "repeated MEntry m = 1; message MEntry { option map_entry = true; int32 key = 1; bool value = 2; }"
FLAWED = "message P { optional float a = 1 [(privacy.personal) = true, default = 1e+06]; %s }"


def proto(text):
    return {"schemaType": "PROTOBUF", "schema": text}


class Pages(BaseHTTPRequestHandler):
    def do_GET(self):
        page = self.server.pages.get(self.path.split("?")[0], 404)
        self.send_response(page if isinstance(page, int) else 200)
        self.end_headers()
        self.wfile.write(json.dumps(page).encode())

    def log_message(self, *_):
        pass


class ForeignClients(CommandTest):
    def setUp(self):
        super().setUp()
        self.broker, = self.use(self.one_broker())
        self.api = Registry(self.broker)

    def declared(self, path, text):
        return re.findall(r"message (\w+)", self.api.post(path, proto(text))["schema"])[1:]

    def test_no_client_gets_an_id_whose_positions_name_other_messages(self):
        first = self.api.add("s", **proto(FILE))
        descriptor = self.api.get(f"/schemas/ids/{first}?format=serialized")
        self.assertEqual(self.api.post("/subjects/s", descriptor)["id"], first)
        status, answer = self.api.ask("POST", "/subjects/s", proto(JAVA))
        self.assertEqual(status, 404)
        self.assertIn("Version 1 has the same messages", answer["message"])
        self.api.put("/config/sorted", normalize=True)
        for path in versions("s"), "/subjects/s", versions("sorted"):
            self.assertEqual(self.declared(path, JAVA), ["MEntry", "In", "Out"])
            self.assertEqual(self.declared(path + "?normalize=true", JAVA), ["In", "Out"])
            self.assertEqual(self.declared(path, FILE), ["In", "Out"])
        self.assertEqual(self.api.get(versions("s")), [1, 2])

    def test_an_import_names_each_subject_that_it_leaves_out(self):
        self.api.add("own", '"int"')
        to_edition = [{"name": "e.proto", "subject": "edition", "version": 1}]
        source = {"a-referrer": {"id": 5, **proto('import "e.proto";'), "references": to_edition},
                  "avro": {"id": 6, "schema": record(a=("int", "none"))}, "clash": {"id": 1, "schema": '"long"'},
                  "edition": {"id": 7, **proto('edition = "2023";')}, "error": 500, "list": [],
                  "proto": {"id": 8, **proto(FLAWED % "")}, "twin": {"id": 8, "schema": '"long"'},
                  "rules": {"id": 90, "schema": '"long"', "ruleSet": {"domainRules": [{}]}}}
        old = self.enterContext(HTTPServer(("127.0.0.1", 0), Pages))
        old.pages = {"/subjects": list(source), "/contexts": [".", ".eu"]}
        for subject, version in source.items():
            old.pages |= {versions(subject): [1], versions(subject) + "/1": version}
        threading.Thread(target=old.serve_forever, args=(0.05,)).start()
        self.addCleanup(old.shutdown)
        line = f"schema import --from http://127.0.0.1:{old.server_port}"

        code, out, err = self.attempt(line, "--json")
        self.assertEqual((code, len(json.loads(out)["left_out"])), (REFUSED, 8), err)
        self.assertEqual(json.loads(out)["only_here"], [{"subject": "own", "version": 1}])
        for reason in ("a-referrer'.*e.proto", "clash'.*another schema", "edition'.*editions", "error'.*500",
                       "list'.*not an object", "twin'.*two different", "rules'.*ruleSet", ":.eu:.*contexts"):
            self.assertRegex(err, reason)
        self.assertEqual(self.api.get("/subjects"), ["avro", "own", "proto"])

        served = self.api.get("/schemas/ids/8")
        self.assertNotIn("+", served["schema"])
        self.assertEqual(self.api.post("/subjects/proto", served)["id"], 8)
        self.api.get("/schemas/ids/8?format=serialized")
        self.assertEqual(self.api.add("proto", **proto(FLAWED % "optional bool b = 2;")), 91)
        self.assertEqual(self.api.refusal("avro", record(a=("int", "none"), b=("int", "none"))), 42201)
        self.assertEqual(self.api.add("avro", record(a=("int", "none"), b=("int", 0))), 92)
        self.fails(line + " --unchecked", REFUSED, "lacks 6 subjects")
        self.assertEqual(self.api.get("/schemas/ids/7")["schema"], 'edition = "2023";')

    def test_a_refused_change_is_no_finding(self):
        self.api.add("s", '"int"')
        self.assertEqual(self.api.code("DELETE", "/subjects/s?permanent=true"), 40405)
        self.api.put("/mode", mode="READONLY")
        self.assertEqual(self.api.refusal("other", '"long"'), 42205)
        self.assertEqual(self.ask("cluster health")["findings"], [])
        self.assertNotIn("POLICY_VIOLATION", self.broker.log_text() + self.broker.get("/metrics")[1])

    def test_a_name_that_resembles_a_known_one_is_taken(self):
        for subject in "gone", "live":
            self.api.add(subject, '"int"', schemaId=None, versions=[], schemaType="AVRO", schema_type="AVRO")
        self.api.delete("/subjects/gone")
        self.assertEqual(self.api.get("/subjects?deleted=false&deleted_only=false&offset=0&limit=-1"), ["live"])
        self.assertEqual(self.api.get("/subjects?deleted_only=True&limits=1"), ["gone"])
        http = Http(self.broker)
        http.post("/consumers/g", {"format": "json", "formats": []})
        self.assertEqual(http.code("POST", "/topics/t?dealy=1h", {"records": [{"value": "eA=="}]}), 40001)
        self.assertEqual(http.code("GET", "/api/topics?limits=1"), 40001)

        def sqs(action, **body):
            return http.ask("POST", "/", body, X_Amz_Target=f"AmazonSQS.{action}",
                            Content_Type="application/x-amz-json-1.0")[0]
        self.assertEqual(sqs("CreateQueue", QueueName="q", Novelty=1), 200)
        url = f"http://{http.address}/000000000000/q"
        self.assertEqual(sqs("SendMessageBatch", QueueUrl=url, Entries=[{"Id": "a", "MessageBody": "v", "X": 1}]), 200)
        self.assertEqual(sqs("SendMessage", QueueUrl=url, MessageBody="early", delay_seconds=9), 400)
        self.assertEqual(self.values("q"), ["v"])
        with http.open("POST", "/", "Action=ListQueues&Timestamp=now",
                       Content_Type="application/x-www-form-urlencoded") as answer:
            self.assertIn(url, answer.read().decode())
        wait_until("the log has the names", lambda: all(
            f'"{name}"' in self.broker.log_text() for name in ("limits", "formats", "Novelty", "X", "Timestamp")))


if __name__ == "__main__":
    unittest.main()
