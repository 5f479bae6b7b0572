"""Spring Boot with Spring for Apache Kafka: listeners, transactions, retry topics, a queue and a health check."""
import unittest

import requests

from _programs import STEP_SECONDS, OnKafka, ProgramTest, compiled, version
from _cluster import free_ports
from downloads import jars


class Spring(ProgramTest):
    def start_shop(self):
        self.port, = free_ports(1)
        login = "".join(f"spring.kafka.properties.{line}\n"
                        for line in self.printed("Logins", "properties").splitlines() if "bootstrap" not in line)
        self.save("application.properties", self.printed("Spring Boot", "properties") + login)
        starters = (f"org.springframework.boot:spring-boot-starter-{name}:{version('Spring Boot')}"
                    for name in ("kafka", "actuator", "web"))
        self.start("shop", *compiled("Shop", jars("spring", *starters)), "--server.address=127.0.0.1",
                   f"--server.port={self.port}", "--logging.level.root=warn", "--logging.level.example=info")
        self.wait("the shop has started", lambda: any("Started Shop" in line for line in self.lines("shop")))

    def health(self):
        answer = requests.get(f"http://127.0.0.1:{self.port}/actuator/health", timeout=STEP_SECONDS).json()
        return answer["status"], answer["components"]["brokers"]["details"].get("count")

    def test_each_order_has_one_invoice_and_is_shipped(self):
        self.paste("Spring Boot")
        self.start_shop()
        self.wait("the shop is healthy", lambda: self.health() == ("UP", 3))
        orders = [f"{'order' if number % 20 else 'flaky'}-{number}" for number in range(100)]
        self.write("shop-orders", orders[:20])
        self.write("shop-payments", ["good-1", "flaky-1", "bad-1"])
        self.wait_for_values("shop-invoices", 20)
        self.assertEqual(self.wait_for_values("shop-payments-dlt", 1), ["bad-1"])
        self.assertCountEqual(self.values("shop-payments-retry-200"), ["flaky-1", "bad-1"])
        self.assert_drained("shop-parcels")
        self.assertCountEqual(self.lines("shop", "shipped "), orders[:20])  # no job of an aborted transaction

        self.write("shop-payments", ["good-2", "flaky-2"])
        self.write("shop-orders", orders[20:])
        self.kill_leader("shop-invoices")
        self.wait("all is shipped", lambda: set(self.lines("shop", "shipped ")) == set(orders))
        self.wait("all is paid", lambda: set(self.lines("shop", "paid ")) == {"good-1", "flaky-1", "good-2", "flaky-2"})
        self.assert_drained("shop-parcels")
        self.assertCountEqual(self.wait_for_values("shop-invoices", len(orders)), orders)
        self.wait("the health check misses a broker", lambda: self.health() == ("UP", 2))
        for server in self.servers:
            server.kill()
        self.wait("the health check fails", lambda: self.health() == ("DOWN", None))


class SpringOnKafka(OnKafka, Spring):
    pass


if __name__ == "__main__":
    unittest.main()
