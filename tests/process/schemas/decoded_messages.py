"""Commands, searches and streams show the records of a schema as JSON, and other bytes with the reason."""
import json
import struct
import unittest
import uuid

from _commands import CommandTest
from _http import Http, b64

PROTO = 'syntax = "proto3"; message Other {} message Note { string text = 1; }'


def framed(schema_id, data):
    return b64(struct.pack(">bi", 0, schema_id) + data)


class DecodedMessages(CommandTest):
    def setUp(self):
        super().setUp()
        self.use_secured_broker()
        self.http = Http(self.brokers[0], "admin:secret", headers={"Content-Type": "application/json"})
        self.do("queue create t --partitions 1")
        self.number = self.register("t-key", '"long"')["id"]

    def register(self, subject, text, kind="AVRO"):
        return self.http.post(f"/subjects/{subject}/versions", {"schema": text, "schemaType": kind})

    def search(self, query):
        found, cursor = [], ""
        while cursor is not None:
            page = self.http.get(f"/api/topics/t/messages?decode=true&{query}{cursor}")
            found += page["messages"]
            cursor = page["cursor"] and f"&cursor={page['cursor']}"
        return found

    def test_every_reader_decodes(self):
        note = self.register("t-value", PROTO, "PROTOBUF")
        header = {"name": "__value_schema_id", "value_base64": b64(b"\1" + uuid.UUID(note["guid"]).bytes + b"\2\2")}
        self.send("t", {"key_base64": framed(self.number, b"\x54"), "value_base64": framed(note["id"], b"\2\2\n\1a")},
                  {"value": "\n\2ü", "headers": [header]},
                  {"value_base64": framed(self.register("j", "{}", "JSON")["id"], b"[1,\n2]")}, {"value": None})
        self.http.must("DELETE", "/subjects/t-value")
        texts = ['{"text":"a"}', '{"text":"ü"}', "[1,2]"]
        for flags in ("", "--group g --from beginning", "--at-most-once --share s"):
            self.assertEqual(self.do(f"consume t -n 4 --decode -f %k%s; {flags}"), f"42{';'.join(texts)};;")
        self.do("consume t -n 3 --decode --share x --exec", f"cat >>{self.home}/input")
        self.assertEqual((self.home / "input").read_text().split(), texts)
        for found in (self.records("t --decode"), self.http.messages("t", "decode=true"), self.search("from=0")):
            self.assertEqual([one.get("value_decoded") for one in found], [*texts, None])
            self.assertEqual((found[1]["value"], found[1]["value_schema"]), ("\n\2ü", note["guid"]))
        self.assertEqual([one["offset"] for one in self.search("key=42&value=text")], [0])
        self.assertNotIn("value_decoded", self.http.messages("t")[0])

    def test_other_bytes_stay_and_get_a_reason(self):
        hidden = self.register("secret-value", '"int"')["id"]
        self.send("t", *({"value_base64": framed(one, b"ab")} for one in (99, 99, self.number, hidden)), {"value": "x"})
        self.assertEqual(self.search("from=0")[0]["value_decode_error"], "The registry has no schema 99.")
        self.do("user add bob", stdin="builder\n")
        self.do("acl allow bob read --topic t")
        self.log_in("bob", "builder")
        code, out, err = self.attempt("consume t -e --decode")
        self.assertEqual((code, out), (0, self.do("consume t -e")))
        self.assertRegex(err, r"^.*offset 0.*no schema 99.*\n.*bytes left: 1.*\n.*AUTHORIZ.*\n.*names no schema.\n$")

    def test_a_search_misses_nothing_and_cuts_long_json(self):
        words = self.register("t-value", json.dumps({"type": "array", "items": {
            "type": "enum", "name": "E", "symbols": ["ü" * 600, "needle"]}}))["id"]
        self.send("t", *({"value_base64": framed(words, b"\x7e" + bytes(62) + b"\2\0") if i % 300 == 299
                          else framed(self.number, b"\0")} for i in range(900)))
        for start, offsets in (("beginning", [299, 599, 899]), ("newest", [899, 599, 299])):
            found = self.search(f"from={start}&text=needle&limit=2")
            self.assertEqual([one["offset"] for one in found], offsets)
            self.assertTrue(found[0]["is_cut"] and "needle" not in found[0]["value_decoded"])
        self.assertEqual(json.loads(self.search("from=899&whole=true")[0]["value_decoded"])[-1], "needle")


if __name__ == "__main__":
    unittest.main()
