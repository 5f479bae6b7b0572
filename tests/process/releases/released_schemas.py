"""Schemas and unique ids of released versions go on: see tests/released/write_schemas.py."""
import json
import sys
import tarfile
import unittest
from pathlib import Path

from _commands import CommandTest
from _schemas import Registry, record

RELEASED = Path(__file__).resolve().parents[2] / "released"
sys.path.insert(0, str(RELEASED))

from write_jobs import take  # noqa: E402  (its folder has to be known first)
from write_schemas import ORDER, PAYMENT, QUEUES, add  # noqa: E402


class ReleasedSchemas(CommandTest):
    def start(self, data):
        with tarfile.open(RELEASED / "schemas/ad3dc72.tar.xz") as packed:
            packed.extractall(self.folder)
        self.broker, = self.use(*self.make_brokers(1))
        self.broker.data = self.home / data
        self.broker.start()
        self.broker.wait_ready()

    def all_goes_on(self):
        registry = Registry(self.broker)
        self.assertEqual(json.loads(registry.get("/schemas/ids/1")["schema"]), json.loads(ORDER))
        self.assertEqual(registry.add("payments-value", PAYMENT, schemaType="PROTOBUF"), 2)
        self.assertGreater(registry.add("orders-value", record(item="string", count=("int", 1))), 2)
        for queue in QUEUES:
            self.assertTrue(add(self.broker, queue, "new")["is_repeat"])
            self.assertEqual([job["value"] for job in take(self.broker, queue, "max=9&wait=20s")], ["v"])

    def test_the_folder(self):
        self.start("data")
        self.all_goes_on()

    def test_the_backup(self):
        self.start("empty")
        self.do(f"restore {self.home}/backup")
        self.all_goes_on()


if __name__ == "__main__":
    unittest.main()
