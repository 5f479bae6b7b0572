"""The dashboard and the alert rules against a real Prometheus. PLOT=file.png draws the dashboard. Needs root."""
import http.client
import json
import math
import os
import re
import shutil
import threading
import time
import unittest
import urllib.parse

from confluent_kafka import Producer

from _deploy import DeployTest, attempt, run
from _certificates import Certificates
from _cluster import HANG_SECONDS, KONTIKI, Brokers, free_ports, wait_until
from job_alerts import CASES
from subscription_alerts import CASES as EVENT_CASES

POLL_SECONDS = 0.5  # Prometheus has new values once a second


class Monitoring(DeployTest):
    def start_prometheus(self):
        """The rules keep their queries and thresholds. Only the time for which a case must last is shorter."""
        rules = self.kontiki("metrics", "rules")
        run("promtool", "check", "rules", self.write("rules.yaml", rules))
        self.unfired = set(re.findall(r"alert: Kontiki(\w+)", rules)) - {case[0] for case in CASES + EVENT_CASES}
        self.write("rules.yaml", re.sub(r"for: \w+", "for: 2s", rules))
        targets = [broker.http for broker in self.brokers]
        settings = {"global": {"scrape_interval": "1s", "evaluation_interval": "1s"}, "rule_files": ["rules.yaml"],
                    "scrape_configs": [{"job_name": "queue", "static_configs": [{"targets": targets}]}]}
        self.prometheus = f"127.0.0.1:{free_ports(1)[0]}"
        self.spawn("prometheus", "prometheus", "--config.file", self.write("prometheus.yaml", json.dumps(settings)),
                   "--storage.tsdb.path", f"{self.folder}/series", "--web.listen-address", self.prometheus)
        wait_until("all brokers are scraped", lambda: "=> 3" in attempt(
            "promtool", "query", "instant", f"http://{self.prometheus}", "sum(up)").stdout, 60)

    def ask(self, page, **parameters):
        connection = http.client.HTTPConnection(self.prometheus, timeout=HANG_SECONDS)
        connection.request("GET", f"/api/v1/{page}?{urllib.parse.urlencode(parameters)}")
        answer = json.load(connection.getresponse())
        connection.close()
        return answer["data"]

    def firing(self):
        alerts = [one for one in self.ask("alerts")["alerts"] if one["state"] == "firing"]
        for alert in alerts:
            self.assertNotIn("error expanding", alert["annotations"]["summary"])
        return {one["labels"]["alertname"].removeprefix("Kontiki") for one in alerts}

    def expect_firing(self, *names):
        wait_until(f"{names} fire", lambda: self.firing() >= set(names), 150, POLL_SECONDS)
        self.unfired -= set(names)

    def expect_traffic(self, messages):
        """Waits until Prometheus has seen the running brokers acknowledge so many more messages."""
        def total():
            query = 'sum(kontiki_topic_produced_messages_total{topic="orders"})'
            return sum(float(one["value"][1]) for one in self.ask("query", query=query)["result"])
        goal = total() + messages
        wait_until(f"{messages} messages are acknowledged", lambda: total() >= goal, 150, POLL_SECONDS)

    def produce_until(self, stopped):
        producer = Producer({"bootstrap.servers": self.addresses(self.brokers), "log_level": 0})
        while not stopped.wait(0.05):
            for number in range(25):
                producer.produce("orders", b"x" * 100, partition=number % 6)
            producer.poll(0)

    def neglect_queue(self, addresses):
        self.kontiki("produce", "jobs", "-b", addresses, stdin="poison\n")
        self.kontiki("queue", "work", "jobs", "--exec", "exit 65", "-e", "-b", addresses)
        producer = Producer({"bootstrap.servers": addresses, "log_level": 0})
        producer.produce("jobs", b"old", timestamp=int(time.time() - 3600) * 1000)
        producer.flush(HANG_SECONDS)
        self.expect_firing("DeadLetters", "QueueBehind")
        self.kontiki("queue", "pause", "jobs", "-b", addresses)
        self.expect_firing("QueuePaused")
        wait_until("QueueBehind ends", lambda: "QueueBehind" not in self.firing(), 60, POLL_SECONDS)

    def neglect_mirror(self, addresses):
        """Its source deletes what the slow copy lacks, and then stays away. The lag takes five minutes to fire."""
        host = Brokers()
        self.addCleanup(host.remove)
        source = host.one_broker()
        for _ in range(3):
            self.kontiki("produce", "copied", "-b", source.kafka, stdin="x" * 100_000)
        self.kontiki("mirror", "create", "old", "--from", source.kafka, "--rate", "1", "-b", addresses)
        wait_until("the first batch is copied",
                   lambda: self.ask("query", query="kontiki_mirror_lag_messages == 2")["result"])
        self.kontiki("topic", "trim", "copied", "--all", "-b", source.kafka)
        self.kontiki("mirror", "alter", "old", "--rate", "unlimited", "-b", addresses)
        self.expect_firing("MirrorOvertaken")
        source.kill()
        self.expect_firing("MirrorStopped")
        wait_until("the lag fires", lambda: "MirrorBehind" in self.firing(), 400, POLL_SECONDS)
        self.expect_firing("MirrorBehind")
        self.kontiki("mirror", "promote", "old", "--force", "-b", addresses)

    def check_dashboard(self, began):
        # These brokers have no bucket. tests/process/tiering checks the series of tiered topics.
        panels = [panel for panel in json.loads(self.kontiki("metrics", "dashboard"))["panels"]
                  if "kontiki_tier_" not in panel["targets"][0]["expr"]]
        queries = [panel["targets"][0]["expr"].replace("$job", "queue").replace("$__rate_interval", "5s")
                   for panel in panels]
        as_rules = [{"record": f"panel_{number}", "expr": query} for number, query in enumerate(queries)]
        run("promtool", "check", "rules",
            self.write("panels.yaml", json.dumps({"groups": [{"name": "panels", "rules": as_rules}]})))
        for panel, query in zip(panels, queries):
            panel["lines"] = self.ask("query_range", query=query, start=began, end=time.time(), step=1)["result"]
            self.assertTrue(any(math.isfinite(float(y)) for line in panel["lines"] for _, y in line["values"]), query)
        if os.environ.get("PLOT"):
            plot(panels, began, os.environ["PLOT"])

    def test_each_query_has_data_and_each_rule_fires_in_its_case(self):
        made = Certificates(self.folder)
        made.make_authority("ca")
        made.make("peer", "ca")
        first, second, third = brokers = self.make_brokers(1, 2, 3, options=(
            "--peer-tls-certificate", made.file("peer"), "--peer-tls-key", made.key("peer"),
            "--peer-tls-ca", made.file("ca"), "--shards", "1"))
        for broker in brokers:
            self.mount(broker.data, "-t", "tmpfs", "-o", "size=512m", "tmpfs")
            broker.start()
        for broker in brokers:
            broker.wait_ready()
        everyone = self.addresses(brokers)
        self.create_topic(brokers, "orders", partitions=6, replication_factor=3, max_message_bytes=100_000)
        self.create_topic(brokers, "payments", replication_factor=3)
        self.create_topic(brokers, "pairs", partitions=3, replication_factor=2)
        self.kontiki("queue", "create", "jobs", "-b", everyone)
        self.start_prometheus()
        began, stopped = time.time(), threading.Event()
        self.addCleanup(stopped.set)
        threading.Thread(target=self.produce_until, args=(stopped,)).start()
        self.spawn("consumer", KONTIKI, "consume", "orders", "-g", "shipping", "-b", everyone)
        producer = Producer({"bootstrap.servers": everyone, "transactional.id": "slow", "log_level": 0,
                             "transaction.timeout.ms": 900_000})
        producer.init_transactions(HANG_SECONDS)
        producer.begin_transaction()
        producer.produce("payments", b"x", timestamp=int(time.time() - 3600) * 1000)
        producer.flush(HANG_SECONDS)
        self.expect_traffic(10_000)
        self.assertEqual(self.firing(), set())

        self.kontiki("group", "reset-offsets", "billing", "--topic", "payments", "--to-earliest", "-b", everyone)
        self.try_kontiki("produce", "orders", "-b", everyone, stdin="x" * 200_000)
        self.kontiki("group", "alter", "careless", "--set", "share.auto.offset.reset=earliest", "-b", everyone)
        self.kontiki("group", "alter", "careless", "--set", "errors.deadletterqueue.topic.name=", "-b", everyone)
        self.kontiki("consume", "orders", "--share", "careless", "--exec", "exit 65", "-n", "1", "-b", everyone)
        self.expect_firing("JobsLost")
        made.make("peer", "ca", days=5)
        self.expect_firing("ConsumerBehind", "MessagesRefused", "CertificateExpires")
        os.rename(made.key("peer"), made.key("away"))
        self.expect_firing("Finding")
        os.rename(made.key("away"), made.key("peer"))
        self.neglect_queue(everyone)
        for broker in brokers:
            self.assertNotIn("error while linting", attempt("promtool", "check", "metrics",
                                                            input=broker.get("/metrics")[1]).stderr)

        third.kill()
        outage = {"Unreachable", "BrokerDown", "UnderReplicated", "PartitionsOffline", "Unavailable"}
        self.expect_firing(*outage)
        self.expect_traffic(7_500)
        third.start()
        wait_until("the alerts end", lambda: not self.firing() & outage, 60, POLL_SECONDS)
        self.expect_firing("TransactionOpen")
        self.check_dashboard(began)
        stopped.set()
        self.neglect_mirror(everyone)

        run("fallocate", "-l", shutil.disk_usage(first.data).free - (20 << 20), first.data / "filler")
        self.expect_firing("DiskLow", "DiskFull")
        (first.data / "filler").unlink()

        third.kill()  # a partition of two replicas cannot repair one of them
        run("find", third.data, "-mindepth", "1", "-delete")
        third.joins = True
        third.start()
        self.expect_firing("DataNotRepaired")
        second.kill()
        third.kill()
        self.expect_firing("NotReady")
        second.options += ["--users", str(self.write("users", "admin:secret\n")), "--oauth-audience", "kontiki",
                           "--oauth-issuer", f"https://127.0.0.1:{free_ports(1)[0]}"]
        second.start()
        self.expect_firing("ProviderKeysFail")
        self.assertEqual(self.unfired, set())


def plot(panels, began, path):
    from matplotlib.figure import Figure
    figure = Figure(figsize=(15, 20), layout="constrained")
    for panel, axes in zip(panels, figure.subplots(math.ceil(len(panels) / 3), 3, sharex=True).flat):
        for line in panel["lines"]:
            values = {round(x - began): float(y) for x, y in line["values"]}
            label = panel["targets"][0]["legendFormat"].replace("{{", "{").replace("}}", "}").format(**line["metric"])
            axes.plot([values.get(second, math.nan) for second in range(max(values) + 1)], label=label)
        axes.set(title=panel["title"], ylabel=panel["fieldConfig"]["defaults"]["unit"], ylim=(0, None))
        axes.legend(fontsize=6)
    figure.supxlabel("seconds")
    figure.savefig(path, dpi=80)


if __name__ == "__main__":
    unittest.main()
