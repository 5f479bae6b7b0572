"""The schema registry by HTTP and commands: versions, settings, references, rights, and the check of ids."""
import json
import random
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor

from confluent_kafka import Producer

from _cluster import HANG_SECONDS
from _commands import NOT_FOUND, REFUSED, USAGE, CommandTest
from _http import Http
from _schemas import Registry, record, versions

ONE, TWO, BROKEN = record(a="int"), record(a="int", b=("string", "größe")), record(a="string")
MONEY, PRICED = record("Money", cents="long"), record(price="Money")
TO_MONEY = [{"name": "Money", "subject": "shared/größe", "version": 1}]


class Schemas(CommandTest):
    def start(self):
        self.broker, = self.use(self.one_broker("--shards", "2"))
        return Registry(self.broker)

    def test_versions_from_registration_to_permanent_deletion(self):
        api = self.start()
        self.assertEqual([api.add("s", ONE), api.add("s", TWO), api.add("t", ONE)], [1, 2, 1])
        self.assertEqual(api.add("s", "\ufeff" + ONE.replace(",", ",\r\n"), metadata=None, ruleSet={}), 1)
        self.assertEqual(api.refusal("s", BROKEN), 40901)
        served = api.get("/schemas/ids/2?subject=s")
        self.assertEqual(set(served), {"schema", "guid"})
        self.assertEqual(api.get("/schemas/guids/" + served["guid"]), served)
        self.assertEqual(api.post("/subjects/s?normalize=False", served), api.get("/subjects/s/versions/-1"))
        self.assertEqual(api.get("/schemas/ids/1/subjects?offset=1&limit=5"), ["t"])
        self.assertEqual([one["id"] for one in api.get("/schemas?latestOnly=true")], [2, 1])

        for path, code in (("/subjects/s/versions/2", 40407), ("/subjects/s", 40405), ("/subjects/x", 40401)):
            self.assertEqual(api.code("DELETE", path + "?permanent=true"), code)
        self.assertEqual(api.delete("/subjects/s/versions/latest"), 2)
        self.assertEqual(api.code("DELETE", "/subjects/s/versions/2"), 40406)
        self.assertEqual(api.code("GET", "/subjects/s/versions/2"), 40402)
        self.assertEqual(api.code("POST", "/subjects/s", served), 40403)
        self.assertEqual(api.post("/subjects/s?deleted=true", served)["version"], 2)
        self.assertEqual((api.add("s", TWO), api.get(versions("s"))), (2, [1, 3]))
        self.assertEqual(api.delete("/subjects/s"), [1, 3])
        self.assertEqual(api.code("DELETE", "/subjects/s"), 40404)
        self.assertEqual((api.get("/subjects"), api.get("/subjects?deletedOnly=true")), (["t"], ["s"]))
        self.assertEqual(api.get("/schemas/ids/2"), served)
        self.assertEqual(api.delete("/subjects/s?permanent=true"), [1, 2, 3])
        self.assertEqual(api.code("GET", "/schemas/ids/2"), 40403)

        self.broker.kill()
        self.broker.start()
        self.broker.wait_ready()
        self.assertEqual((api.add("s", BROKEN), api.get(versions("s"))), (3, [4]))
        self.assertEqual(api.metric("kontiki_schemas"), 2)

    def test_levels_modes_and_references(self):
        api = self.start()
        self.assertEqual((api.code("GET", "/config/s"), api.code("GET", "/mode/s")), (40408, 40409))
        api.put("/config", compatibility="none")
        self.assertEqual(api.get("/config/s?defaultToGlobal=true"), {"compatibilityLevel": "NONE"})
        for schema in BROKEN, record(a="long"):
            api.add("s", schema)
        offers = record(a="double"), ONE, record(a="long", b=("int", 0))
        for level, verdicts in (("BACKWARD", [True, False, True]), ("FORWARD", [False, True, True]),
                                ("FULL", [False, False, True]), ("FULL_TRANSITIVE", [False] * 3)):
            self.assertEqual(api.put("/config/s", compatibility=level), {"compatibility": level})
            self.assertEqual([api.post("/compatibility" + versions("s"), {"schema": one})["is_compatible"]
                              for one in offers], verdicts, level)
        self.assertEqual(api.add("s", BROKEN), 1, "a known schema is not compared")
        self.assertTrue(api.post("/compatibility/subjects/new/versions/latest", {"schema": ONE})["is_compatible"])

        self.assertEqual((api.refusal("m", ONE, id=50), api.refusal("s", BROKEN, id=50)), (42205, 42207))
        self.assertEqual(api.code("PUT", "/mode", {"mode": "IMPORT"}), 42205)
        api.put("/mode/m", mode="IMPORT")
        self.assertEqual((api.refusal("m", ONE), api.refusal("m", ONE, id=1)), (42205, 42205))
        self.assertEqual([api.add("m", ONE, id=50, version=7) for _ in range(2)], [50, 50])
        self.assertEqual(api.refusal("m", TWO, id=51, version=7), 42205)
        api.put("/mode/m", mode="READONLY")
        self.assertEqual((api.add("m", ONE), api.refusal("m", TWO)), (50, 42205))
        self.assertEqual(api.code("DELETE", "/subjects/m"), 42205)
        api.delete("/mode/m")
        self.assertEqual((api.add("m", TWO), api.get(versions("m"))), (51, [7, 8]))

        self.assertEqual(api.refusal("p", PRICED, references=TO_MONEY), 42201)
        api.add("shared/größe", MONEY)
        priced = api.add("p", PRICED, references=TO_MONEY)
        self.assertEqual(api.post("/subjects/p", {"schema": record(price=json.loads(MONEY))})["id"], priced)
        money = versions("shared/größe") + "/1"
        self.assertEqual((api.get(money + "/referencedby"), api.code("DELETE", money)), ([priced], 42206))
        api.delete("/subjects/p")
        api.delete(money)
        self.assertEqual(api.code("DELETE", money + "?permanent=true"), 42206, "old records still need it")

    def test_bad_input_changes_nothing(self):
        api = self.start()
        self.assertIn("line 2, column", api.ask("POST", versions("s"), {"schema": '{\n"type" 1}'})[1]["message"])
        for more in ({"schemaType": "XML"}, {"ruleSet": {"domainRules": [{"type": "ENCRYPT"}]}}, {"references": 5},
                     {"schematype": "JSON"}, {"references": [{"name": "a"}]}, {"version": 5}):
            self.assertEqual(api.refusal("s", ONE, **more), 42201, more)
        self.assertEqual(api.refusal("s", ONE + " " * 2**20), 42209)
        for subject in "x" * 1001, "a\nb", ":.context:s":
            self.assertEqual(api.refusal(subject, ONE), 42208)
        for line, body, code in (("POST /subjects/s/versions", "{", 40001), ("POST /subjects/s/versions", "[]", 42201),
                                 ("GET /subjects/s/versions/0", None, 42202), ("GET /subjects?limit=x", None, 40001),
                                 ("GET /schemas/ids/99999999999", None, 40403), ("GET /schemas/guids/z", None, 40403),
                                 ("DELETE /subjects/s?permanent=yes", None, 40001), ("PUT /config", {}, 42203),
                                 ("PUT /config", {"compatibility": "SOME"}, 42203), ("PUT /mode", {"mode": 1}, 42204)):
            self.assertEqual(api.code(*line.split(), body), code, line)
        self.assertEqual(api.everything(), [])

    def test_a_registry_of_several_pages_is_listed_and_imported(self):
        api = self.start()
        for number in range(5):
            api.add(f"s{number // 4}", record(a=("string", random.Random(number).randbytes(200_000).hex())))
        self.assertEqual([one["version"] for one in api.everything()], [1, 2, 3, 4, 1])
        other, = self.use(*self.make_brokers(2))
        other.start()
        other.wait_ready()
        copy = Registry(other)
        self.assertEqual([self.ask(f"schema import --from http://{api.address}/")["changed"] for _ in range(2)], [5, 0])
        self.assertTrue(copy.everything() == api.everything())

    def test_commands(self):
        self.start()
        for name, text in (("o-value.avsc", ONE), ("two.avsc", TWO), ("bad.avsc", BROKEN), ("cut.avsc", ONE[:20]),
                           ("money.proto", 'syntax = "proto3"; message Money { int64 cents = 1; }'),
                           ("p-key.proto", 'syntax = "proto3"; import "money.proto"; message P { Money m = 1; }')):
            (self.home / name).write_text(text)
        self.assertIn("no version to compare", self.do(f"schema check {self.home}/o-value.avsc"))
        self.assertEqual([self.ask(f"schema register {self.home}/o-value.avsc")["changed"] for _ in range(2)],
                         [True, False])
        self.assertIn("is compatible", self.do(f"schema check {self.home}/two.avsc --subject o-value"))
        for verb in "check", "register":
            self.fails(f"schema {verb} {self.home}/bad.avsc --subject o-value", REFUSED, "a: ")
            self.fails(f"schema {verb} {self.home}/cut.avsc --subject o-value", REFUSED, "line 1, column")
            self.fails(f"schema {verb} {self.home}/bad.avsc", USAGE, "give --subject")
        self.do(f"schema register {self.home}/money.proto --subject money")
        self.do(f"schema register {self.home}/p-key.proto --reference money.proto=money:latest")
        self.assertEqual(self.ask("schema show --id 3")["references"][0]["version"], 1)
        self.assertEqual(json.loads(self.do("schema show o-value --version 1")), json.loads(ONE))
        self.fails("schema delete money", REFUSED, "refers to")
        self.do("schema delete o-value --permanent")
        self.fails("schema show o-value --deleted", NOT_FOUND, "not found")
        self.assertEqual([one["subject"] for one in self.ask("schema list --deleted")], ["money", "p-key"])

    def test_subjects_take_the_rights_of_their_topics(self):
        self.use_secured_broker()
        admin = Registry(self.brokers[0], "admin:secret")
        hidden, money = admin.add("hidden-value", ONE), admin.add("shared/größe", MONEY)
        admin.add("seen-value", PRICED, references=TO_MONEY)
        self.do("user add bob", stdin="builder\n")
        self.do("acl allow bob write --topic own")
        rule = {"user": "bob", "host": "*", "operation": "read", "resource": "topic", "name": "seen", "allow": True}
        admin.post("/api/rules", rule)
        bob = Registry(self.brokers[0], "bob:builder")
        bob.add("own-key", TWO)
        self.assertEqual(bob.get("/subjects"), ["own-key", "seen-value"])
        self.assertNotIn(hidden, [one["id"] for one in bob.everything()])
        self.assertEqual(bob.get(versions("shared/größe") + "/1")["id"], money)
        admin.get(f"/schemas/ids/{hidden}")
        to_hidden = [{"name": "Order", "subject": "hidden-value", "version": 1}]
        for line, body in ((f"GET /schemas/ids/{hidden}", None), ("GET /subjects/hidden-value/versions/1", None),
                           ("GET /subjects/none/versions", None), ("DELETE /subjects/own-key", None),
                           ("POST /subjects/seen-key/versions", {"schema": ONE}), ("PUT /mode", {"mode": "READONLY"}),
                           ("POST /subjects/own-value/versions", {"schema": MONEY, "references": to_hidden}),
                           ("PUT /config/own-key", {"compatibility": "NONE"})):
            self.assertEqual(bob.code(*line.split(), body), 40301, line)
        self.assertEqual(Http(self.brokers[0]).code("GET", "/subjects"), 40101)
        bob.get(f"/schemas/ids/{money}")
        admin.post("/api/rules/delete", rule)
        self.assertEqual(bob.code("GET", f"/schemas/ids/{money}"), 40301)

    def test_a_topic_takes_only_the_ids_of_its_subject(self):
        api = self.start()
        self.do("topic create t -c confluent.value.schema.validation=true -c redpanda.key.schema.id.validation=true")
        self.do("topic create later -c delivery.topic=t")
        value, key = (api.add(*one).to_bytes(5, "big") + b"x" * 200 for one in (("t-value", ONE), ("t-key", TWO)))
        good, bad = ({"__value_schema_id": b"\1" + uuid.UUID(api.get(f"/schemas/ids/{one}")["guid"]).bytes}
                     for one in (1, 2))
        producer = Producer({"bootstrap.servers": self.at[1], "compression.type": "lz4", "log_level": 0})
        producer.list_topics()
        for topic in "t", "later":
            errors = []
            for sent in ({"value": value, "key": key}, {}, {"value": b"x", "headers": good}, {"value": key},
                         {"value": b""}, {"key": value}, {"value": value, "headers": bad}):
                producer.produce(topic, **sent, on_delivery=lambda error, _: errors.append(error and error.code()))
                producer.flush(HANG_SECONDS)
            self.assertEqual(errors, [None] * 3 + [87] * 4, topic)

    def test_races_at_three_brokers_and_the_last_survivor(self):
        brokers = self.use(*self.cluster(1, 2, 3, options=("--shards", "1")))
        apis = [Registry(one) for one in brokers]

        def race(number):
            schema = record(**{f"f{number // 2}": ("int", 0)})
            given = apis[number % 3].add("s", schema)
            self.assertEqual(apis[(number + 1) % 3].get(f"/schemas/ids/{given}/schema"), json.loads(schema))
            return given, apis[number % 3].ask("POST", versions("one"), {"schema": record(f"Rival{number}")})[0]
        with ThreadPoolExecutor(12) as pool:
            ids, statuses = zip(*pool.map(race, range(12)))
        self.assertEqual((ids[::2], len(set(ids))), (ids[1::2], 6))
        self.assertEqual(sorted(statuses), [200] + [409] * 11)

        for broker in brokers[1:]:
            broker.kill()
        kept = apis[0].everything()
        self.assertEqual((len(kept), apis[0].code("GET", "/schemas/ids/8")), (7, 50302))
        brokers[0].kill()
        recover = "recover", "--data", str(brokers[0].data)
        self.kontiki(*recover, "--write-report", f"{self.home}/report")
        self.kontiki(*recover, "--report", f"{self.home}/report", "--abandon", "--yes")
        brokers[0].start()
        brokers[0].wait_ready()
        self.assertEqual(apis[0].everything(), kept)
        self.assertGreater(apis[0].add("new", ONE), 8 + 2**20)


if __name__ == "__main__":
    unittest.main()
