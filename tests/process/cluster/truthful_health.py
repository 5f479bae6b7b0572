"""`cluster health`, the HTTP API and the metrics agree, and name what is wrong, where, and what to do."""
import json
import re
import shutil
import signal
import socket
import subprocess
import unittest

from _certificates import Certificates
from _cluster import wait_until
from _commands import CommandTest

UNREACHABLE, REFUSED, DEGRADED, UNAVAILABLE = 3, 5, 8, 9
HEALTH_OF_CODE = {0: 0, DEGRADED: 1, UNAVAILABLE: 2}


class HealthTest(CommandTest):
    def health(self):
        code, out, _ = self.attempt("cluster health --json")
        return code, json.loads(out)["findings"]

    def expect_everywhere(self, broker, code, *wanted):
        """Waits until the command, `broker`'s HTTP API and its metrics have exactly these (kind, broker)."""
        def agree():
            actual, findings = self.health()
            problems = json.loads(broker.get("/api/cluster")[1])["problems"]
            metrics = broker.get("/metrics")[1]
            series = re.findall(r'^kontiki_findings\{kind="(\w+)",severity="\w+",broker="(\d*)"\}', metrics, re.M)
            views = [{(one["kind"], one["broker"]) for one in listed} for listed in (findings, problems)]
            views.append({(kind, int(node) if node else None) for kind, node in series})
            # The machine of the test may be short of room itself.
            return (actual == code and f"\nkontiki_health {HEALTH_OF_CODE[code]}\n" in metrics
                    and all({one for one in view if one[0] != "disk_low"} == set(wanted) for view in views)
                    and all(one["advice"] for one in findings + problems))
        wait_until(f"all views have {wanted}", agree, 60, 0.2)


class Findings(HealthTest):
    def test_a_full_disk_and_a_dead_broker(self):
        first, second, third = brokers = self.use(*self.make_brokers(1, 2, 3, options=("--shards", "1")))
        self.mount(first.data, "-t", "tmpfs", "-o", "size=100m", "tmpfs")
        for broker in brokers:
            broker.start()
        self.do("cluster health --wait")
        self.do("topic create orders")
        self.expect_everywhere(second, 0)

        filler = first.data / "filler"
        subprocess.run(["fallocate", "-l", str(shutil.disk_usage(first.data).free - (16 << 20)), filler], check=True)
        self.expect_everywhere(second, DEGRADED, ("disk_full", 1))
        third.kill()
        self.expect_everywhere(second, UNAVAILABLE, ("disk_full", 1), ("broker_down", 3), ("no_room", None))
        self.fails("cluster health", UNAVAILABLE, "1 partition refuses messages for lack of room, such as orders [0]")
        filler.unlink()
        self.expect_everywhere(first, DEGRADED, ("broker_down", 3))

    def test_a_broker_without_room_for_connections_says_so(self):
        broker, = self.use(self.one_broker("--max.connections", "4", "--shards", "1"))
        held = [self.enterContext(socket.create_connection(broker.kafka.split(":"))) for _ in range(40)]
        self.fails("topic list", UNREACHABLE, "max.connections")
        self.assertIn(len(re.findall(" W .*max.connections allows", broker.log_text())), range(1, 10))
        for connection in held:
            connection.close()
        self.expect_everywhere(broker, 0, ("clients_refused", 1))


class PeerCertificates(HealthTest):
    def setUp(self):
        super().setUp()
        self.made = Certificates(self.folder)
        self.made.make_authority("ca")
        self.nodes = self.use(*self.make_brokers(1, 2, 3))
        for broker in self.nodes:
            name = f"peer{broker.node_id}"
            self.made.make(name, "ca")
            shutil.copy(self.made.file("ca"), self.made.file(f"ca{broker.node_id}"))
            broker.options = ["--shards", "1", "--peer-tls-certificate", self.made.file(name), "--peer-tls-key",
                              self.made.key(name), "--peer-tls-ca", self.made.file(f"ca{broker.node_id}")]
            broker.start()
        self.do("cluster health --wait")

    def renew_authority_of_third(self, days):
        """The key stays, so the new certificate of the authority verifies the same brokers."""
        self.made.run("x509", "-in", self.made.file("ca"), "-signkey", self.made.key("ca"), "-days", days,
                      "-out", self.made.file("ca3"))
        self.nodes[2].process.send_signal(signal.SIGHUP)

    def test_the_authority_counts_and_drain_refuses_once_it_has_expired(self):
        first, _, third = self.nodes
        self.renew_authority_of_third(4)
        self.expect_everywhere(first, 0, ("certificate_expires", 3))
        self.assertRegex(third.get("/metrics")[1], "\nkontiki_certificate_days [34]\n")
        self.assertRegex(third.log_text(), " W the authority /CN=ca in .*ca3.pem.* expires in [34] days")
        self.do("cluster drain 3")

        self.renew_authority_of_third(-1)
        self.expect_everywhere(first, DEGRADED, ("certificate_expired", 3), ("cannot_reconnect", 3))
        self.fails("cluster drain 3", REFUSED, "could not connect to the other brokers again")
        self.fails("cluster restart 3 --exec true", REFUSED, "could not connect to the other brokers again")

    def test_drain_tries_new_connections(self):
        self.made.make_authority("stranger")
        self.made.make("peer3", "stranger")
        self.nodes[2].process.send_signal(signal.SIGHUP)
        wait_until("the certificate is in use", lambda: "new certificate for other" in self.nodes[2].log_text())
        self.fails("cluster drain 3 --timeout 1s", DEGRADED, "cannot make a new connection to broker")
        self.fails("cluster drain 1 --timeout 1s", DEGRADED, "cannot make a new connection to broker")


if __name__ == "__main__":
    unittest.main()
