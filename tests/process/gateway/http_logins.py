"""A login or a right that is taken away ends what depends on it. Wrong passwords and logins at other brokers."""
import json
import signal
import socket
import struct
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from _cluster import HANG_SECONDS, ProcessTest, wait_until
from _http import Http, b64

FORBIDDEN, LOG_IN = 40301, 40101
FOLLOW = "/topics/t/messages?follow=true"
CONSUMER = "/consumers/g/instances/c"


def lines_of(stream):
    return (json.loads(line) for line in stream if line.strip())


def rule(resource, name, operation):
    return {"user": "alice", "resource": resource, "name": name, "operation": operation, "allow": True}


class Logins(ProcessTest):
    def start(self, *node_ids):
        users = Path(self.folder) / "users"
        users.write_text("admin:secret\n")
        brokers = self.make_brokers(*node_ids, options=("--users", str(users), "--acls", "true"))
        for broker in brokers:
            broker.start()
        for broker in brokers:
            broker.wait_ready()
        self.admin = Http(brokers[0], "admin:secret")
        self.alice = Http(brokers[0], "alice:one")
        wait_until("a topic can be made", lambda: self.admin.ask("POST", "/api/topics", {"name": "t"})[0] == 200)
        self.set_password("one")
        for resource, name, operation in (("topic", "t", "read"), ("topic", "t", "write"), ("group", "*", "all")):
            self.admin.post("/api/rules", rule(resource, name, operation))
        return brokers

    def set_password(self, password):
        self.admin.must("PUT", "/api/user?name=alice", {"password": password})

    def send(self, broker, head, body=b""):
        """A request of alice whose answer the test reads later."""
        client = socket.create_connection(broker.http.split(":"), HANG_SECONDS)
        self.addCleanup(client.close)
        login = "Basic " + b64("alice:one")
        client.sendall(f"{head}\r\nHost: localhost\r\nAuthorization: {login}\r\nConnection: close\r\n\r\n".encode())
        client.sendall(body)
        return client.makefile("rb")

    def begin_all(self, broker):
        """A stream, a take, a poll and a v3 stream of alice, all waiting."""
        self.admin.post("/queues/t/w/take")  # creates the group's dead letters, which alice may not
        self.alice.post("/queues/t/w/take")
        self.alice.post("/consumers/g", {"name": "c", "format": "text", "consumer.request.timeout.ms": 30000})
        self.alice.post(CONSUMER + "/subscription", {"topics": ["t"]})
        self.admin.post("/api/topics", {"name": "u"})
        self.admin.post("/api/rules", rule("topic", "u", "write"))
        cluster = self.admin.get("/v3/clusters")["data"][0]["cluster_id"]
        record = b'{"value":{"type":"STRING","data":"first"}}'
        waiting = [self.send(broker, "POST /queues/t/w/take?wait=30s HTTP/1.1"),
                   self.send(broker, f"GET {CONSUMER}/records?timeout=30000 HTTP/1.1"),
                   self.send(broker, f"GET {FOLLOW} HTTP/1.1"),
                   self.send(broker, f"POST /v3/clusters/{cluster}/topics/u/records HTTP/1.1\r\n"
                             "Transfer-Encoding: chunked", b"%x\r\n%s\r\n" % (len(record), record))]
        for stream in waiting[2:]:
            self.assertIn(b"200 OK", stream.readline())
        return waiting

    def assert_ended(self, answers, code):
        self.admin.produce("t", ["too late"])
        for answer in answers:
            text = answer.read().decode()
            self.assertIn(f'"error_code":{code}', text)
            self.assertNotIn("too late", text)

    def test_a_new_password_ends_all_that_waits_with_the_old_one(self):
        broker, = self.start(1)
        waiting = self.begin_all(broker)
        self.set_password("two")
        self.assert_ended(waiting, LOG_IN)
        taken = Http(broker, "alice:two").post("/queues/t/w/take?wait=10s")["messages"]
        self.assertEqual([one["value"] for one in taken], ["too late"])

    def test_a_deleted_user_loses_its_requests_and_its_place_in_a_group(self):
        broker, = self.start(1)
        waiting = self.begin_all(broker)
        self.assertEqual(len(self.admin.get("/api/group?name=g")["members"]), 1)
        self.admin.must("DELETE", "/api/user?name=alice")
        self.assert_ended(waiting, LOG_IN)
        wait_until("the consumer has left", lambda: not self.admin.ask("GET", "/api/group?name=g")[1].get("members"))

    def test_a_deleted_rule_ends_the_reads_that_wait(self):
        broker, = self.start(1)
        waiting = self.begin_all(broker)
        self.admin.post("/api/rules/delete", rule("topic", "t", "read"))
        self.assert_ended(waiting[1:3], FORBIDDEN)

    def test_a_stream_outlives_changes_that_keep_its_password(self):
        broker, = self.start(1)
        with self.admin.open("GET", FOLLOW) as first, self.alice.open("GET", FOLLOW) as second:
            self.set_password("one")
            broker.process.send_signal(signal.SIGHUP)
            wait_until("the users are read again", lambda: "users in " in broker.log_text())
            self.admin.produce("t", ["still"])
            self.assertEqual([next(lines_of(stream)).get("value") for stream in (first, second)], ["still"] * 2)

    def test_an_old_password_that_is_repeated_locks_nobody_out(self):
        broker, = self.start(1)
        statuses, done = set(), threading.Event()

        def repeat():
            while not done.is_set():
                statuses.add(Http(broker, "alice:old").ask("GET", "/topics")[0])
        with self.background(repeat), self.background(repeat), self.background(repeat), self.background(repeat):
            try:
                wait_until("the old password is throttled", lambda: 429 in statuses)
                for client in [self.admin, self.alice] * 10:
                    self.assertEqual(client.ask("GET", "/topics")[0], 200)
            finally:
                done.set()
        self.assertEqual(statuses, {401, 429})

    def test_wrong_passwords_on_the_kafka_port_lock_nobody_out(self):
        broker, = self.start(1)

        def log_in(password):
            """The error code of a login with PLAIN."""
            token = b"\0alice\0" + password
            client = socket.create_connection(broker.kafka.split(":"), HANG_SECONDS)
            with client, client.makefile("rb") as got:
                for request in (struct.pack(">hhihh5s", 17, 1, 1, -1, 5, b"PLAIN"),
                                struct.pack(">hhihi", 36, 0, 2, -1, len(token)) + token):
                    client.sendall(struct.pack(">i", len(request)) + request)
                    answer = got.read(int.from_bytes(got.read(4), "big"))
            return int.from_bytes(answer[4:6], "big")
        with ThreadPoolExecutor(20) as pool:
            codes = list(pool.map(log_in, [b"old"] * 40 + [b"one"]))
        self.assertEqual(codes, [58] * 40 + [0])

    def test_a_session_counts_and_ends_at_every_broker(self):
        brokers = self.start(1, 2, 3)

        def log_in():
            with Http(brokers[0]).open("POST", "/api/session", {"user": "alice", "password": "one"}) as answer:
                headers = {"Cookie": answer.headers["Set-Cookie"].split(";")[0],
                           "X-Kontiki-Token": json.load(answer)["token"], "Origin": "http://localhost"}
            browsers = [Http(broker, headers=headers) for broker in brokers]
            for browser in browsers:
                wait_until("the login counts", lambda: browser.ask("GET", "/topics") == (200, ["t"]))
            return browsers

        browsers = log_in()
        browsers[1].produce("t", ["with the token of broker 1"])
        self.assertEqual(browsers[1].code("POST", "/consumers/g", X_Kontiki_Token="guess"), FORBIDDEN)
        with browsers[1].open("GET", FOLLOW) as stream:
            browsers[2].must("DELETE", "/api/session")
            self.assertEqual([browser.code("GET", "/topics") for browser in browsers], [LOG_IN] * 3)
            self.assertEqual([line["error_code"] for line in lines_of(stream)], [LOG_IN])

        browsers = log_in()
        self.set_password("two")
        self.assertEqual([browser.code("GET", "/topics") for browser in browsers], [LOG_IN] * 3)

        token = self.admin.get("/api/session")["token"]
        other = Http(brokers[1], "admin:secret", headers={"Origin": "http://localhost"})
        other.post("/consumers/h", X_Kontiki_Token=token)
        self.assertEqual(other.code("POST", "/consumers/h", X_Kontiki_Token="1-" + "0" * 30), FORBIDDEN)


if __name__ == "__main__":
    unittest.main()
