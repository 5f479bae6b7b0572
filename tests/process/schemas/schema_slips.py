"""The schema registry with the files, names and rights that teams really have."""
import json
import unittest

from _commands import NOT_FOUND, REFUSED, USAGE, CommandTest
from _schemas import Registry, record, versions


class SchemaSlips(CommandTest):
    def saved(self, name, text, encoding="utf-8"):
        path = self.home / name
        path.write_text(text, encoding)
        return path

    def test_newer_protobuf_options_survive_text_and_descriptor(self):
        api = Registry(*self.use(self.one_broker()))
        field, legacy = "message M { optional int32 a = 1 [%s]; }", "deprecated_legacy_json_field_conflicts = true"
        for n, (text, option) in enumerate((
                (field, "debug_redact = true"), (field, "retention = RETENTION_SOURCE"),
                ("import 'confluent/meta.proto';" + field, "targets = TARGET_TYPE_FILE, targets = TARGET_TYPE_ENUM"),
                ("enum E { A = 0 [%s]; }", "debug_redact = true"), ("enum E { option %s; A = 0; }", legacy),
                ("message M { option %s; }", legacy))):
            given = api.add(f"text{n}", text % option, schemaType="PROTOBUF")
            self.assertIn(option, api.get(f"/schemas/ids/{given}")["schema"])
            descriptor = api.get(f"/schemas/ids/{given}?format=serialized")["schema"]
            self.assertEqual(api.add(f"descriptor{n}", descriptor, schemaType="PROTOBUF"), given)
        api.add("range", "import 'confluent/types/variant.proto'; message M { optional confluent.type.Variant v = 1;"
                "extensions 5 [verification = DECLARATION, declaration = {number: 5}]; }", schemaType="PROTOBUF")
        for wrong in "debug_redact = 7", "debug_redacted = true":
            self.assertEqual(api.refusal("wrong", field % wrong, schemaType="PROTOBUF"), 42201)

    def test_a_producer_finds_the_imports_of_its_schema_and_no_other_version(self):
        self.use_secured_broker()
        broker, = self.brokers
        admin = Registry(broker, "admin:secret")
        money, newer, other = record("Money"), record("Money", cents=("long", 0)), record("Other")
        given = admin.add("money", money)
        admin.add("money", newer)
        admin.add("money-box-value", other, references=[{"name": "Money", "subject": "money", "version": 1}])
        self.do("user add bob", stdin="builder\n")
        admin.post("/api/rules", {"user": "bob", "host": "*", "operation": "write", "resource": "topic",
                                  "name": "money-box", "allow": True})
        bob = Registry(broker, "bob:builder")
        for path in "/subjects/money", versions("money"):
            self.assertEqual(bob.post(path, {"schema": money})["id"], given)
            for hidden in newer, other:
                self.assertEqual(bob.code("POST", path, {"schema": hidden}), 40301)
        self.assertEqual(bob.code("POST", "/compatibility" + versions("money"), {"schema": newer}), 40301)
        self.assertEqual(bob.code("POST", "/subjects/none", {"schema": money}), 40301)

    def test_commands_name_a_wrong_file_or_subject(self):
        api = Registry(*self.use(self.one_broker()))
        api.add("orders-value", record(a="int"))
        broken = record(a="string")
        for verb, file, code, hint in (
                ("check", self.saved("a.avsc", broken), NOT_FOUND, "--subject orders-value"),
                ("register", self.saved("a.json", broken), USAGE, "--type avro"),
                ("register", self.saved("b.json", json.dumps({"schema": broken})), USAGE, "body of the registry"),
                ("register", self.saved("c.json", '{"title": "Tromsø"}', "cp1252"), REFUSED, "must be UTF-8")):
            self.fails(f"schema {verb} {file} --subject orders", code, hint)
        self.do(f"schema check {self.saved('a.avsc', broken)} --subject order")
        self.assertEqual(api.get("/subjects"), ["orders-value"])


if __name__ == "__main__":
    unittest.main()
