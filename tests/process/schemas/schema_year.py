"""Ids follow their records: from an old registry, through a backup, to a second site."""
import json
import threading
import unittest
from http.server import BaseHTTPRequestHandler, HTTPServer

from confluent_kafka import Consumer, Producer, TopicPartition, avro

from _cluster import HANG_SECONDS, Brokers
from _commands import DAMAGED, DEGRADED, REFUSED
from _http import b64
from _mirrors import MirrorTest
from _schemas import Registry, record, versions

FIRST, SECOND = record(item="string"), record(item="string", count=("int", 1))
THIRD, BROKEN = record(item="string", count=("long", 1)), record(item="int")
OLD_PAGES = {"/subjects?deleted=true": ["orders-value", "a/b"], "/config": {"compatibilityLevel": "BACKWARD"},
             "/config/orders-value": {"compatibilityLevel": "BACKWARD_TRANSITIVE"},
             "/subjects/orders-value/versions?deleted=true": [1, 3], "/subjects/orders-value/versions": [3],
             "/subjects/orders-value/versions/1?deleted=true": {"id": 7, "schema": FIRST},
             "/subjects/orders-value/versions/3?deleted=true": {"id": 21, "schema": SECOND, "ruleSet": None},
             "/subjects/a%2Fb/versions?deleted=true": [1],
             "/subjects/a%2Fb/versions/1?deleted=true": {"id": 8, "schema": FIRST},
             "/schemas/ids/21?fetchMaxId=true": {"maxId": 40}}


class OldRegistry(BaseHTTPRequestHandler):
    def do_GET(self):
        is_known = self.headers["Authorization"] == "Basic " + b64("key:a+b/c:d")
        self.send_response((200 if self.path in self.server.pages else 404) if is_known else 401)
        self.end_headers()
        self.wfile.write(json.dumps(self.server.pages.get(self.path, {})).encode())

    def log_message(self, *_):
        pass


class SchemaYear(MirrorTest):
    def new_site(self):
        """The commands go to it, and the site before it is the source."""
        host = Brokers()
        self.addCleanup(lambda: host.remove(show_logs=self.has_failed()))
        self.source_at = self.at
        self.site, = self.use(host.one_broker("--shards", "1"))
        return Registry(self.site)

    def serializer(self):
        return avro.MessageSerializer(avro.CachedSchemaRegistryClient({"url": f"http://{self.site.http}"}))

    def store(self, value):
        errors = []
        producer = Producer({"bootstrap.servers": self.at[1], "log_level": 0})
        producer.list_topics("orders")
        producer.produce("orders", value, on_delivery=lambda error, _: errors.append(error))
        producer.flush(HANG_SECONDS)
        self.assertEqual(errors, [None])
        return int.from_bytes(value[:5], "big")

    def write(self, schema, **order):
        return self.store(self.serializer().encode_record_with_schema("orders", avro.loads(schema), order))

    def read(self, count):
        consumer = Consumer({"bootstrap.servers": self.at[1], "group.id": "g", "enable.auto.commit": False})
        self.addCleanup(consumer.close)
        consumer.assign([TopicPartition("orders", 0, 0)])
        return [self.serializer().decode_message(one.value()) for one in consumer.consume(count, HANG_SECONDS)]

    def import_old_registry(self, api):
        old = self.enterContext(HTTPServer(("127.0.0.1", 0), OldRegistry))
        threading.Thread(target=old.serve_forever, args=(0.05,)).start()
        self.addCleanup(old.shutdown)
        (self.home / "login").write_text("key:a+b/c:d\r\n")
        anonymous = f"schema import --from http://127.0.0.1:{old.server_port}"
        line = f"{anonymous} --from-login {self.home}/login"
        old.pages = OLD_PAGES
        self.fails(anonymous, REFUSED, "--from-login")
        self.assertEqual(api.everything(), [])
        self.assertEqual(self.ask(line), {"subjects": 2, "versions": 3, "changed": 3, "left_out": [], "only_here": []})

    def test_the_oldest_record_is_read_at_the_end_of_the_year(self):
        api = self.new_site()
        self.import_old_registry(api)
        self.do("topic create orders -c confluent.value.schema.validation=true")
        self.store(b"\0\0\0\0\x07\x08rope")
        self.assertEqual([self.write(SECOND, item="sail", count=2), self.write(THIRD, item="log", count=9)], [21, 41])
        with self.assertRaisesRegex(avro.ClientError, "409"):
            self.write(BROKEN, item=1)
        self.do("topic create _schemas -c cleanup.policy=compact")
        self.send("_schemas", {"key": '{"keytype":"NOOP","magic":0}', "value": "outside"})
        self.assertEqual(self.ask(f"backup {self.home}/june --records")["schemas"], 4)
        self.assertEqual(json.loads((self.home / "june/cluster.json").read_text())["version"], 5)
        saved = api.everything()
        self.site.kill()

        api, lost = self.new_site(), self.site
        self.do(f"restore {self.home}/june")
        self.assertEqual(api.everything(), saved)
        standby = self.new_site()
        self.create_mirror()
        autumn = api.add("autumn", BROKEN)
        self.assertIn(autumn - 42, range(2**20, 2**20 + 2**19))
        self.await_copy("orders")
        self.await_copy("_schemas")
        self.eventually("the schemas are copied", lambda: standby.everything() == api.everything())
        self.assertEqual((standby.add("orders-value", THIRD), standby.refusal("new", THIRD)), (41, 42205))
        lost.kill()
        self.do("mirror promote old --force")

        newest = self.write(record(item="string", gift=("boolean", False)), item="oar", gift=True)
        self.assertGreater(newest, autumn + 2**20 + 2**19)
        self.assertEqual(self.read(4), [{"item": "rope"}, {"item": "sail", "count": 2}, {"item": "log", "count": 9},
                                        {"item": "oar", "gift": True}])
        self.assertEqual(json.loads(self.do("consume orders -e --decode").splitlines()[0]), {"item": "rope"})
        self.assertEqual(standby.get(versions("orders-value")), [3, 4, 5 + newest - 43])  # they skip as the ids do
        self.assertEqual(standby.get("/config/orders-value"), OLD_PAGES["/config/orders-value"])
        self.assertEqual(self.values("_schemas"), ["outside"])

    def test_a_clash_of_ids_stops_a_restore_and_a_promotion(self):
        api = self.new_site()
        self.do("topic create orders -c confluent.value.schema.validation=true")
        api.add("orders-value", FIRST)
        api.add("other-value", SECOND)
        self.assertEqual(self.ask(f"backup {self.home}/one --topic orders")["schemas"], 1)
        own = self.new_site()
        own.add("trial", BROKEN)
        self.fails(f"restore {self.home}/one", REFUSED, "another schema under that id")
        file = self.home / "one/schemas.jsonl"
        file.write_text(file.read_text().replace("item", "atom"))
        self.fails(f"restore {self.home}/one", DAMAGED, "schemas.jsonl")
        self.assertEqual(self.ask(f"restore {self.home}/one --without-schemas")["topics"], 1)
        self.do("topic delete orders")

        self.create_mirror("--schemas", "false")
        self.await_copy("orders")
        self.assertIs(self.status()["schemas"], False)
        self.fails("mirror check old", DEGRADED, "'orders-value', which this cluster lacks")
        self.do("mirror alter old --schemas true")
        self.fails("mirror promote old", REFUSED, "another schema under that id")
        self.do("schema delete trial --permanent")
        self.eventually("the schemas are copied", lambda: own.everything() == api.everything())
        api.delete("/subjects/other-value")
        api.delete("/subjects/other-value?permanent=true")
        last = api.add("orders-value", THIRD)
        self.do("mirror promote old")
        self.assertEqual(own.get("/schemas"), api.get("/schemas"))
        self.assertEqual(own.add("trial", BROKEN), last + 1)


if __name__ == "__main__":
    unittest.main()
