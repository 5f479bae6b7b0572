"""The HTTP port as proxies, tunnels, load balancers and small tools use it."""
import gzip
import json
import re
import socket
import time
import unittest
import zlib
from email.utils import parsedate_to_datetime
from pathlib import Path

from _cluster import HANG_SECONDS, ProcessTest, wait_until
from _http import Http, v2_type

OFF = 40302
MANUAL = Path(__file__).parents[3] / "docs/run/console.md"


def exchange(broker, head, source="127.0.0.1", ends_sending=False):
    """The whole answer to a request without a body."""
    with socket.create_connection(broker.http.split(":"), HANG_SECONDS, (source, 0)) as client:
        client.sendall(f"{head}\r\nHost: localhost\r\nConnection: close\r\n\r\n".encode())
        if ends_sending:
            client.shutdown(socket.SHUT_WR)
        with client.makefile("rb") as answer:
            return answer.read().decode()


def headers_of_the_manual(host):
    """The headers that the manual's block for nginx sends for a client's Host."""
    pairs = re.findall(r"proxy_set_header (\S+) (\S+);", MANUAL.read_text())
    return {name: value.replace("$http_host", host).replace("$scheme", "https") for name, value in pairs}


class Proxies(ProcessTest):
    def on_all_addresses(self, *options):
        broker, = self.make_brokers(1, options=options)
        broker.http = broker.http.replace("127.0.0.1", "0.0.0.0")
        broker.start()
        broker.http = broker.http.replace("0.0.0.0", "127.0.0.1")
        broker.wait_ready()
        return broker

    def test_the_proxy_of_the_manual_opens_nothing_and_urls_name_it(self):
        broker = self.one_broker()
        self.assertEqual(Http(broker, headers=headers_of_the_manual("localhost")).code("GET", "/topics"), OFF)
        self.assertEqual(Http(broker).code("GET", "/topics", X_Forwarded_For="192.0.2.1"), OFF)
        for line in "GET /topics", "GET /api/session", "GET /?Action=ListQueues":  # the API, the console, SQS
            self.assertIn("off for proxies", exchange(broker, f"{line} HTTP/1.0"))
        self.assertNotIn("<html", exchange(broker, "GET / HTTP/1.0\r\nAccept: text/html"))
        self.assertIn("200 OK", exchange(broker, "GET /ready HTTP/1.0"))
        broker.kill()
        opened = Http(self.one_broker("--http-open", "true"), headers=headers_of_the_manual("queue.example:8443"))
        outside = "https://queue.example:8443/kontiki/"
        self.assertEqual(opened.post("/consumers/g", {"name": "c"})["base_uri"], outside + "consumers/g/instances/c")
        self.assertEqual(opened.get("/v3/clusters")["metadata"]["self"], outside + "v3/clusters")

    def test_a_port_on_all_addresses_serves_its_own_machine_and_no_proxy(self):
        broker = self.on_all_addresses()
        http = Http(broker)
        self.assertIn("<html", http.get("/", Accept="text/html"))
        http.post("/api/topics", {"name": "t"}, Host="localhost:1234")
        for headers in ({"Host": "rebound.example"}, {"X_Forwarded_For": "127.0.0.1"}, {"Forwarded": "for=x"},
                        {"X_Real_IP": "192.0.2.1"}, {"Via": "1.1 proxy"}):
            self.assertEqual(http.code("GET", "/topics", **headers), OFF, headers)
        self.assertIn(str(OFF), exchange(broker, "GET /topics HTTP/1.0"))

    def test_only_the_listed_addresses_are_local(self):
        broker = self.on_all_addresses("--http-local", "127.0.0.7,::1")
        self.assertIn("200 OK", exchange(broker, "GET /topics HTTP/1.1", source="127.0.0.7"))
        self.assertIn("off for 127.0.0.8", exchange(broker, "GET /topics HTTP/1.1", source="127.0.0.8"))
        code, _, said = self.try_kontiki("server", "--data", self.folder + "/none", "--http-local", "node1")
        self.assertEqual((code, "'node1'" in said), (2, True), said)

    def test_a_client_that_ends_its_sending_gets_its_answer_and_one_that_closes_takes_nothing(self):
        broker = self.one_broker()
        http = Http(broker)
        http.produce("t", ["one"])
        for line in ("GET /topics/t/messages", "POST /queues/t/w/take"):
            self.assertRegex(exchange(broker, line + " HTTP/1.1", ends_sending=True), r'(?s)^HTTP/1.1 200 OK.*"one"')
        self.assertRegex(exchange(broker, "POST /queues/t/w/take?wait=200ms HTTP/1.1", ends_sending=True),
                         r'(?s)^HTTP/1.1 200 OK.*"messages":\[\]')

        def open_files():
            return len(list(Path(f"/proc/{broker.process.pid}/fd").iterdir()))
        clients = [http.connect() for _ in range(50)]
        for client in clients:
            client.request("POST", "/queues/t/w/take?wait=30s")
        http.get("/topics")
        before = open_files()
        for client in clients:
            client.close()
        wait_until("the takes have ended", lambda: open_files() <= before - 45, 10)

    def test_options_has_the_status_of_a_probe_and_answers_have_a_date(self):
        waiting, _, _ = self.make_brokers(1, 2, 3)
        waiting.start()
        wait_until("it lives", lambda: waiting.get("/live")[0] == 200)
        self.assertEqual([Http(waiting).ask("OPTIONS", path)[0] for path in ("/", "/live", "/ready")], [200, 200, 503])
        with Http(waiting).open("GET", "/live") as answer:
            self.assertRegex(answer.headers["Date"], r"^\w{3}, \d\d \w{3} \d{4} \d\d:\d\d:\d\d GMT$")
            self.assertAlmostEqual(parsedate_to_datetime(answer.headers["Date"]).timestamp(), time.time(), delta=60)

    def test_a_packed_body_is_unpacked_and_a_wrong_one_says_where(self):
        http = Http(self.one_broker(), headers={"Content-Type": v2_type("text")})
        values = [f"{i:0500}" for i in range(1000)]
        body = json.dumps({"records": [{"value": value} for value in values]}).encode()
        http.post("/topics/t", gzip.compress(body[:9]) + gzip.compress(body[9:]), Content_Encoding="gzip")
        http.post("/topics/t", zlib.compress(body), Content_Encoding="deflate")
        cluster = http.get("/v3/clusters")["data"][0]["cluster_id"]
        records = "".join(json.dumps({"value": {"type": "STRING", "data": value}}) for value in values)
        with http.open("POST", f"/v3/clusters/{cluster}/topics/t/records", gzip.compress(records.encode()),
                       Content_Encoding="gzip", Content_Type="application/json") as reports:
            self.assertEqual([json.loads(line)["error_code"] for line in reports], [200] * 1000)
        cut_short = gzip.compress(body)[:-4]
        for wrong, coding, code in ((body, "br", 41501), (body, "gzip", 40001), (cut_short, "gzip", 40001)):
            self.assertEqual(http.code("POST", "/topics/t", wrong, Content_Encoding=coding), code, coding)
        self.assertEqual(http.values("t"), values * 3)
        self.assertIn("at byte 13.", http.ask("POST", "/topics/t", '{"records":[?]}')[1]["message"])
        self.assertIn("at line 2, column 3.", http.ask("POST", "/api/topics", '{"name":\n  ?}')[1]["message"])


if __name__ == "__main__":
    unittest.main()
