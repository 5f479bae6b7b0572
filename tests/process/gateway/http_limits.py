"""The HTTP port at its limits of memory, requests, connections and open files."""
import gzip
import json
import socket
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from _certificates import Certificates
from _cluster import HANG_SECONDS, ProcessTest
from _http import Http, v2_type

MIB = 1 << 20
MEMORY = 512 * MIB  # so all bodies have 32 MiB, and one has 8 MiB
TOO_LARGE = 41301
# The broker reads its limit from a file, which only it sees.
WITH_LITTLE_MEMORY = ("unshare", "-rm", "sh", "-c",
                      f'mount -t tmpfs none $0 && echo {MEMORY} >$0/memory.max && exec "$@"', "/sys/fs/cgroup")


def peak_bytes(broker):
    return int(Path(f"/proc/{broker.process.pid}/status").read_text().split("VmHWM:")[1].split()[0]) * 1024


def records_of(value, count):
    return ('{"records":[' + ",".join([f'{{"value":{value}}}'] * count) + "]}").encode()


def v3_path(http):
    return f"/v3/clusters/{http.get('/v3/clusters')['data'][0]['cluster_id']}/topics/t/records"


class Limits(ProcessTest):
    def start(self, run_in, *options):
        if subprocess.run([*run_in, "true"], capture_output=True, check=False).returncode != 0:
            self.skipTest(f"{run_in[0]} is not allowed here")
        broker, = self.make_brokers(1, options=options)
        broker.run_in = list(run_in)
        broker.start()
        broker.wait_ready()
        return broker

    def with_little_memory(self):
        self.broker = self.start(WITH_LITTLE_MEMORY)
        self.http = Http(self.broker, headers={"Content-Type": v2_type("json")})
        self.http.post("/topics/t", records_of(1, 1))
        self.v3 = v3_path(self.http)

    def connect(self, address, text=""):
        client = socket.create_connection(address.split(":"), HANG_SECONDS)
        self.addCleanup(client.close)
        client.sendall(text.encode())
        return client

    def begin_stream(self, broker, path, value):
        """Sends one record, leaves the request open, and returns the start of its answer."""
        record = json.dumps({"value": {"type": "STRING", "data": value}})
        return self.connect(broker.http, f"POST {path} HTTP/1.1\r\nHost: localhost\r\n"
                            f"Transfer-Encoding: chunked\r\n\r\n{len(record):x}\r\n{record}\r\n").recv(100)

    def test_no_route_takes_more_memory_than_its_body_may_have(self):
        self.with_little_memory()
        before = peak_bytes(self.broker)
        nested = records_of("[" * 200 + "]" * 200, 10_000)
        bomb = gzip.compress(b'{"records":"' + b" " * (64 * MIB))
        for path in ("/topics/t", "/api/topics/t/messages", "/api/topics", "/consumers/g", "/queues/t/w/accept",
                     "/queues/t/w/take", self.v3):
            self.assertEqual(self.http.code("POST", path, nested), TOO_LARGE, path)
            self.assertEqual(self.http.code("POST", path, bomb, Content_Encoding="gzip"), TOO_LARGE, path)
        # Either body would take at least 64 MiB if it were unpacked or parsed whole. Huge pages round the peak up.
        self.assertLess(peak_bytes(self.broker) - before, 48 * MIB)

    def test_the_text_of_a_string_counts_as_text(self):
        self.with_little_memory()
        value = json.dumps('[{,\\",' * 20_000)
        self.assertEqual(len(self.http.post("/topics/t", records_of(value, 20))["offsets"]), 20)

    def test_large_bodies_take_turns(self):
        self.with_little_memory()
        body = records_of(json.dumps(["x" * 20] * 1000), 80)  # 2 MB, and half of the memory once it is parsed

        def send(number):
            pieces = (body[at:at + 100_000] for at in range(0, len(body), 100_000))
            return self.http.ask("POST", "/topics/t", pieces if number % 2 else body)[0]
        with ThreadPoolExecutor(6) as pool:
            self.assertEqual(list(pool.map(send, range(6))), [200] * 6)

    def test_idle_streams_of_records_keep_no_memory_from_others(self):
        self.with_little_memory()
        for _ in range(8):
            self.assertIn(b"200 OK", self.begin_stream(self.broker, self.v3, "x" * 500_000))

    def assert_probes_answer(self, broker):
        self.assertEqual([broker.get(path)[0] for path in ("/live", "/ready") * 3], [200] * 6)

    def test_probes_answer_when_requests_connections_and_files_are_used_up(self):
        broker = self.start(("prlimit", "--nofile=600"))
        http = Http(broker)
        http.produce("t", ["one"])
        for _ in range(120):
            client = self.connect(broker.http, "GET /topics/t/messages?follow=true HTTP/1.1\r\nHost: localhost\r\n\r\n")
            self.assertRegex(client.recv(100), b"200 OK|503 Service")
        path = v3_path(http)  # readers leave a quarter of the requests to others
        for _ in range(40):
            self.assertRegex(self.begin_stream(broker, path, "x"), b"200 OK|503 Service")
        self.assertEqual(http.code("GET", "/topics"), 50302)
        self.assert_probes_answer(broker)
        for address in [broker.kafka] * 350 + [broker.http] * 200:
            self.connect(address)
        self.assert_probes_answer(broker)

    def test_silent_connections_to_a_port_with_tls_keep_no_probe_out(self):
        made = Certificates(self.folder)
        made.make_authority("ca")
        made.make("broker", "ca")
        broker = self.start(("prlimit", "--nofile=600"), "--tls-certificate", made.file("broker"),
                            "--tls-key", made.key("broker"))
        for _ in range(700):
            self.connect(broker.http)
        self.assert_probes_answer(broker)


if __name__ == "__main__":
    unittest.main()
