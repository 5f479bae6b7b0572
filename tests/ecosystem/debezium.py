"""Kafka Connect with Debezium reads PostgreSQL: a snapshot, changes, a restart, and an outbox that feeds a queue."""
import json
import subprocess
import sys
import unittest
from pathlib import Path

import requests

from _programs import ROOT, STEP_SECONDS, OnKafka, ProgramTest, java, version
from _cluster import free_ports
from downloads import jars
from kafka import class_path

sys.path.append(str(ROOT / "bench"))
from peers.postgres import Postgres  # noqa: E402

CHANGES = "crm.public.customers"


class Debezium(ProgramTest):
    def sql(self, text):
        subprocess.run(["psql", "-qX", f"postgresql://postgres@{self.database.servers}", "-c", text], check=True,
                       timeout=STEP_SECONDS)

    def sign_up(self, numbers):
        self.sql("".join(f"""BEGIN; INSERT INTO customers VALUES ({number}, 'Zoë');
                             INSERT INTO outbox (aggregatetype, aggregateid, payload)
                             VALUES ('crm-jobs', {number}, '{{"name": "welcome", "data": {number}}}'); COMMIT;"""
                         for number in numbers))

    def configure_connect(self):
        self.url = f"http://127.0.0.1:{free_ports(1)[0]}"
        plugin = jars("debezium", f"io.debezium:debezium-connector-postgres:{version('Debezium')}")
        (self.home / "plugins").mkdir()
        (self.home / "plugins/debezium").symlink_to(Path(plugin).parent)
        login = "".join(f"{prefix}{line}\n" for prefix in ("", "producer.", "consumer.", "admin.")
                        for line in self.printed("Logins", "properties").splitlines())
        self.save("connect.properties", self.printed("Kafka Connect and Debezium", "properties") + login
                  + f"listeners={self.url}\nplugin.discovery=service_load\nscheduled.rebalance.max.delay.ms=0\n")

    def start_connect(self):
        self.start("connect", *java(class_path(version("Kafka Connect"))),
                   "org.apache.kafka.connect.cli.ConnectDistributed", "connect.properties")

        def is_healthy():
            try:
                return requests.get(f"{self.url}/health", timeout=STEP_SECONDS).ok
            except requests.ConnectionError:
                return False
        self.wait("Connect is healthy", is_healthy)

    def rest(self, method, path, body=None):
        answer = requests.request(method, f"{self.url}/connectors/crm/{path}", json=body, timeout=STEP_SECONDS)
        self.assertTrue(answer.ok, answer.text)
        return answer.json()

    def test_each_change_arrives_once(self):
        self.paste("Kafka Connect and Debezium")
        self.database = self.enterContext(Postgres(self.home / "postgres", "wal_level=logical"))
        self.sql(self.printed("Kafka Connect and Debezium", "sql"))
        self.sql("INSERT INTO customers SELECT generate_series(0, 49), 'Ada'")
        self.configure_connect()
        self.start_connect()
        connector = json.loads(self.printed("Kafka Connect and Debezium", "json"))
        self.rest("PUT", "config", connector | {"database.port": self.database.servers.split(":")[1]})
        self.wait_for_values(CHANGES, 50)
        self.sign_up(range(50, 60))
        self.wait_for_values(CHANGES, 60)

        self.sign_up(range(60, 70))
        self.kill("connect")
        self.sign_up(range(70, 80))
        self.start_connect()
        self.wait_for_values(CHANGES, 80)
        self.sign_up(range(80, 90))
        self.kill_leader(CHANGES)
        self.sign_up(range(90, 100))
        self.sql("UPDATE customers SET name = 'Eve' WHERE id = 1; DELETE FROM customers WHERE id = 2")

        self.wait_for_values(CHANGES, 103)
        changes = [(json.loads(one["key"])["id"], one["value"] and json.loads(one["value"])["op"])
                   for one in self.records(CHANGES)]
        self.assertEqual(changes, [*((number, "r" if number < 50 else "c") for number in range(100)),
                                   (1, "u"), (2, "d"), (2, None)])
        self.assertCountEqual(map(json.loads, self.jobs(50)),
                              [{"name": "welcome", "data": number} for number in range(50, 100)])
        self.assertEqual([task["state"] for task in self.rest("GET", "status")["tasks"]], ["RUNNING"])

    def jobs(self, count):
        self.wait_for_values("crm-jobs", count)
        return self.do("queue work crm-jobs --exit-at-end --exec", "awk 1").splitlines()


class DebeziumOnKafka(OnKafka, Debezium):
    def jobs(self, count):
        return self.wait_for_values("crm-jobs", count)


if __name__ == "__main__":
    unittest.main()
