"""The serializers of confluent-kafka-python and of two npm clients, in all three formats, with references.

Each client registers its schemas and writes an order. Then each one reads the orders of all, and so does
`kontiki consume --decode`. `make clients` runs this. It needs npm and PyPI.
"""
import json
import os
import subprocess
import sys
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent / "schemas"
sys.path.insert(0, str(HERE.parents[1] / "process"))

import _npm  # noqa: E402
import _pypi  # noqa: E402
from _commands import CommandTest  # noqa: E402

NPM = _npm.FOLDER.parent / "schemas-npm"
CLIENTS = {"python": [_pypi.python(), HERE / "python_client.py"],
           "javascript": [_npm.NODE, HERE / "confluent_client.cjs"],
           "kafkajs": [_npm.NODE, HERE / "kafkajs_client.cjs"]}
SHOP = json.loads((HERE / "shop.json").read_text())


class Serializers(CommandTest):
    @classmethod
    def setUpClass(cls):
        _npm.install(HERE, NPM)

    def client(self, name, records=None):
        """Without `records` a client writes some. With them it returns their values."""
        done = subprocess.run([*CLIENTS[name], f"http://{self.brokers[0].http}", json.dumps(records)], check=True,
                              stdout=subprocess.PIPE, env={**os.environ, "NODE_PATH": str(NPM / "node_modules")},
                              timeout=300)
        return json.loads(done.stdout)

    def test_each_client_reads_the_records_of_all(self):
        self.use(self.one_broker())
        records = [one for name in CLIENTS for one in self.client(name)]
        self.assertEqual({one["topic"] for one in records},
                         {f"{name}-{kind}" for name in CLIENTS for kind in ("AVRO", "PROTOBUF", "JSON")})
        for name in CLIENTS:
            # KafkaJS's client knows no header, and its Protobuf lacks the message indexes that the others need.
            known = [one for one in records
                     if (not one["headers"] if name == "kafkajs" else one["topic"] != "kafkajs-PROTOBUF")]
            with self.subTest(name):
                self.assertEqual(self.client(name, known), [SHOP["order"]] * len(known))
        self.do("topic create all")
        self.send("all", *records)
        self.assertEqual([json.loads(line) for line in self.do("consume all -e --decode").splitlines()],
                         [SHOP["order"]] * len(records))


if __name__ == "__main__":
    unittest.main()
