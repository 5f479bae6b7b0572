"""Random Avro schemas: our verdicts equal those of Debian's python3-avro, and we decode the records that it writes.

SEED chooses other schemas, and ROUNDS more of them.
"""
import collections
import copy
import io
import json
import os
import random
import re
import struct
import unittest

import avro.io
import avro.schema
from avro.compatibility import ReaderWriterCompatibilityChecker, SchemaCompatibilityType

from _commands import CommandTest
from _http import Http, b64

SEED = int(os.environ.get("SEED", 1))
ROUNDS = int(os.environ.get("ROUNDS", 60))
PLAIN = {"null": None, "boolean": True, "int": -2**20, "long": 10**10, "float": 1.5, "double": -0.25, "bytes": b"\xff",
         "string": 'grün"\n'}


class Schemas(random.Random):
    def name(self):
        return f"n{self.getrandbits(32)}"

    def type(self, depth, outer=()):
        kind = self.choice(["plain", "plain", "enum", "fixed"] + ["record", "record", "union", "array", "map"] * depth)
        if kind == "plain":
            return self.choice(list(PLAIN))
        if kind == "union":
            inner = self.type(depth - 1, outer)
            return self.sample(list(PLAIN), self.randint(1, 3)) + [inner] * isinstance(inner, dict) + list(outer)
        if kind in ("array", "map"):
            return {"type": kind, "items" if kind == "array" else "values": self.type(depth - 1, outer)}
        made = {"type": kind, "name": f"a.{self.name()}"}
        if kind == "record":
            return {**made, "fields": [{"name": self.name(), "type": self.type(depth - 1, [made["name"]])}
                                       for _ in range(self.randint(1, 3))]}
        return {**made, "size": 2} if kind == "fixed" else {**made, "symbols": self.sample("ABC", 2)}

    def changed(self, old):
        """The type with one change at some depth."""
        if isinstance(old, str):
            return self.choice([*PLAIN, self.sample(list(PLAIN), 3)])
        if isinstance(old, list):
            deeper = [self.changed(one) if isinstance(one, dict) else one for one in old]
            added = [one for one in PLAIN if one not in old][:1] + old
            return self.choice([old[1:] or old[0], old[::-1], deeper, added])
        new = copy.deepcopy(old)
        if "name" in new and self.random() < 0.2:
            name = self.choice([f"a.{self.name()}", "b" + old["name"][1:]])
            renamed = json.loads(json.dumps(old).replace(json.dumps(old["name"]), json.dumps(name)))
            return {**renamed, "aliases": self.choice([[], [old["name"]]])}
        if "fields" in new:
            self.change_fields(new["fields"])
        elif "symbols" in new:
            new["symbols"] = self.sample("ABC", self.randint(1, 3))
            new.update(self.choice([{}, {"default": new["symbols"][0]}]))
        elif "size" in new:
            new["size"] += 1
        else:
            key = "items" if "items" in new else "values"
            new[key] = self.changed(new[key])
        return new

    def change_fields(self, fields):
        field, step = self.choice(fields), self.randrange(6)
        if step == 0:
            fields.remove(field)
        elif step == 1:
            fields.append({"name": self.name(), "type": ["null", "int"], **self.choice([{}, {"default": None}])})
        elif step == 2:
            field.update(name=self.name(), aliases=self.choice([[], [field["name"]]]))
        else:
            field["type"] = self.changed(field["type"])

    def value(self, schema, depth=0):
        if schema.type == "union":
            return self.value(self.choice(schema.schemas) if depth < 5 else schema.schemas[0], depth)
        if schema.type == "record":
            return {field.name: self.value(field.type, depth + 1) for field in schema.fields}
        if schema.type == "array":
            return [self.value(schema.items, depth + 1) for _ in range(self.randrange(3))]
        if schema.type == "map":
            return {self.name(): self.value(schema.values, depth + 1) for _ in range(self.randrange(3))}
        if schema.type == "enum":
            return self.choice(schema.symbols)
        return self.randbytes(schema.size) if schema.type == "fixed" else PLAIN[schema.type]


def record_of(field_type):
    return json.dumps({"type": "record", "name": "Top", "fields": [{"name": "f", "type": field_type}]})


def their_schema(text):
    """python3-avro takes a name with a dot for the short name, against the specification. So it gets the two parts."""
    return avro.schema.parse(re.sub(r'"name": "(\w+)\.', r'"namespace": "\1", "name": "', text))


class AvroVerdicts(CommandTest):
    def setUp(self):
        super().setUp()
        self.http = Http(*self.use(self.one_broker()), headers={"Content-Type": "application/json"})
        self.schemas = Schemas(SEED)

    def test_verdicts_are_those_of_avro(self):
        seen = collections.Counter()
        for number in range(ROUNDS):
            old, level = self.schemas.type(3), ("BACKWARD", "FORWARD")[number % 2]
            self.http.post(f"/subjects/s{number}/versions", {"schema": record_of(old)})
            self.http.must("PUT", f"/config/s{number}", {"compatibility": level})
            for _ in range(8):
                texts = [record_of(self.schemas.changed(old)), record_of(old)]
                ours = self.http.post(f"/compatibility/subjects/s{number}/versions?verbose=true", {"schema": texts[0]})
                pair = map(their_schema, texts if level == "BACKWARD" else texts[::-1])
                theirs = ReaderWriterCompatibilityChecker().get_compatibility(*pair).compatibility
                self.assertEqual(ours["is_compatible"], theirs != SchemaCompatibilityType.incompatible,
                                 (level, texts, ours))
                seen[ours["is_compatible"]] += 1
        self.assertGreater(min(seen[True], seen[False]), 2 * ROUNDS)

    def test_records_of_avro_are_decoded(self):
        records, expected = [], []
        for number in range(ROUNDS):
            text = record_of(self.schemas.type(3))
            schema_id = self.http.post(f"/subjects/s{number}/versions", {"schema": text})["id"]
            schema, data = avro.schema.parse(text), io.BytesIO()
            value = self.schemas.value(schema)
            avro.io.DatumWriter(schema).write(value, avro.io.BinaryEncoder(data))
            records.append({"value_base64": b64(struct.pack(">bi", 0, schema_id) + data.getvalue())})
            expected.append(json.loads(json.dumps(value, default=b64)))
        self.do("topic create t --partitions 1")
        self.send("t", *records)
        self.assertEqual([json.loads(line) for line in self.do("consume t -e --decode").splitlines()], expected)


if __name__ == "__main__":
    unittest.main()
