"""The rules of the HTTP port: where the API is on, logins, access rules, other sites, the log of changes."""
import ssl
import unittest
from pathlib import Path

from _certificates import Certificates
from _cluster import ProcessTest, wait_until
from _http import Http, v2_type

OFF, FORBIDDEN, LOG_IN = 40302, 40301, 40101
OPERATOR_PAGES = ("/", "/live", "/ready", "/metrics")


class Access(ProcessTest):
    def on_all_addresses(self, *options):
        broker, = self.make_brokers(1, options=options)
        broker.http = broker.http.replace("127.0.0.1", "0.0.0.0")
        broker.start()
        broker.http = broker.http.replace("0.0.0.0", "127.0.0.1")
        broker.wait_ready()
        return broker

    def users(self):
        path = Path(self.folder) / "users"
        path.write_text("admin:se:cret\n")
        return "--users", str(path), "--acls", "true"

    def assert_operator_pages_answer(self, http):
        for path in OPERATOR_PAGES:
            self.assertEqual(http.ask("GET", path, Accept="text/html", Host="elsewhere.example")[0], 200, path)

    def test_on_localhost_the_host_must_name_localhost(self):
        http = Http(self.one_broker())
        for host in ("localhost", "LOCALHOST:80", "127.0.0.1:1", "[::1]:9094"):
            self.assertEqual(http.get("/topics", Host=host), [])
        for host in ("evil.example", "localhost.evil.example", "127.0.0.1.evil.example", "127.evil.example:80"):
            self.assertEqual(http.code("GET", "/topics", Host=host), OFF, host)
        self.assert_operator_pages_answer(http)
        self.assertIn("/metrics", http.get("/"))
        self.assertEqual(http.ask("GET", "/nothing")[0], 404)

    def test_for_other_machines_it_is_off_unless_opened(self):
        broker = self.on_all_addresses("--http-local", "192.0.2.1")
        for path in ("/topics", "/api/cluster", "/api/session", "/console/app.js"):
            self.assertEqual(Http(broker).code("GET", path), OFF, path)
        self.assert_operator_pages_answer(Http(broker))
        broker.kill()
        opened = self.on_all_addresses("--http-open", "true")
        self.assertEqual(Http(opened).get("/topics", Host="kontiki.example"), [])
        self.assertIn("Security: --http-open", opened.log_text())

    def test_a_browser_changes_nothing_without_the_token(self):
        broker = self.one_broker()
        http = Http(broker)
        token = http.get("/api/session")["token"]
        for headers in ({"Origin": "http://evil.example"}, {"Origin": "null", "X_Kontiki_Token": "guess"},
                        {"Sec_Fetch_Site": "cross-site", "X_Kontiki_Token": token}):
            self.assertEqual(http.code("POST", "/api/topics", {"name": "t"}, **headers), FORBIDDEN, headers)
        self.assertEqual(http.code("GET", "/topics", Sec_Fetch_Site="same-site"), FORBIDDEN)
        self.assertEqual(http.get("/topics"), [])
        http.post("/api/topics", {"name": "t"}, Origin="http://localhost", X_Kontiki_Token=token)

    def test_a_port_that_only_reads(self):
        broker = self.one_broker("--http-read-only", "true")
        self.kontiki("produce", "t", "-b", broker.kafka, stdin="one\n")
        http = Http(broker)
        self.assertEqual(http.values("t"), ["one"])
        for method, path in [("POST", "/topics/t"), ("DELETE", "/api/topics/t"), ("POST", "/consumers/g"),
                             ("POST", "/queues/t/g/take"), ("PUT", "/api/user?name=x")]:
            self.assertEqual(http.code(method, path), OFF, path)

    def test_a_session_ends_with_its_password(self):
        broker = self.one_broker(*self.users())
        admin, nobody = Http(broker, "admin:se:cret"), Http(broker)
        with nobody.open("GET", "/topics") as answer:
            self.assertEqual((answer.status, answer.headers["WWW-Authenticate"][:5]), (401, "Basic"))
        self.assertEqual(Http(broker, "admin:wrong").code("GET", "/topics"), LOG_IN)
        admin.must("PUT", "/api/user?name=alice", {"password": "one"})
        self.assertEqual(nobody.code("POST", "/api/session", {"user": "alice", "password": "second-word"}), LOG_IN)
        with nobody.open("POST", "/api/session", {"user": "alice", "password": "one"}) as answer:
            cookie = answer.headers["Set-Cookie"]
        self.assertIn("HttpOnly; SameSite=Strict", cookie)
        browser = Http(broker, headers={"Cookie": "other=1; " + cookie.split(";")[0]})
        script = Http(broker, "alice:one")
        self.assertEqual(browser.get("/api/session")["user"], "alice")
        self.assertIn("X-Kontiki-Token", browser.ask("POST", "/consumers/g")[1]["message"])
        browser.post("/consumers/g", {"name": "hers"}, X_Kontiki_Token=browser.get("/api/session")["token"])
        self.assertEqual(script.get("/consumers/g/instances/hers/subscription"), {"topics": []})
        self.assertEqual(admin.code("GET", "/consumers/g/instances/hers/subscription"), 40403)

        admin.must("PUT", "/api/user?name=alice", {"password": "second-word"})
        for client in (browser, script):
            wait_until("the old password is refused", lambda: client.ask("GET", "/topics")[0] == 401)
        self.assertNotIn("second-word", broker.log_text())

    def test_rules_hold_at_every_leader_and_the_log_names_the_user(self):
        made = Certificates(self.folder)
        made.make_authority("ca")
        made.make("broker", "ca")
        options = [*self.users(), "--peer-tls-ca", made.file("ca")]
        for prefix in ("--tls", "--peer-tls"):
            options += [prefix + "-certificate", made.file("broker"), prefix + "-key", made.key("broker")]
        brokers = self.make_brokers(1, 2, 3, options=options)
        for broker in brokers:
            broker.start()
        for broker in brokers:
            broker.wait_ready()
        self.assert_operator_pages_answer(Http(brokers[0]))
        self.assertEqual(Http(brokers[0], "admin:se:cret").code("GET", "/topics"), OFF)
        tls = ssl.create_default_context(cafile=made.file("ca"))
        admin, alice = (Http(brokers[0], login, tls) for login in ("admin:se:cret", "alice:a"))
        wait_until("all brokers have told", lambda: [
            bool(one["version"]) for one in admin.get("/api/cluster")["brokers"]] == [True] * 3)
        for name in ("hers", "seen", "secret"):
            admin.post("/api/topics", {"name": name, "partitions": 3})
        admin.must("PUT", "/api/user?name=alice", {"password": "a"})
        rule = {"user": "alice", "host": "127.0.0.1", "resource": "topic", "is_prefix": False, "allow": True}
        admin.post("/api/rules", {**rule, "operation": "describe", "name": "seen"})
        admin.post("/api/rules", {**rule, "operation": "all", "name": "hers"})
        self.assertEqual(admin.code("POST", "/api/rules", {**rule, "operation": "read", "name": "h*e"}), 40001)

        for partition in range(3):
            admin.produce("seen", ["hidden"], partition=partition)
            alice.produce("hers", ["mine"], partition=partition)
            self.assertEqual(alice.code("POST", f"/topics/seen/partitions/{partition}", {"records": [{"value": ""}]},
                                        Content_Type=v2_type("text")), FORBIDDEN)
            for path in (f"/topics/seen/messages?follow=true&partition={partition}",
                         f"/api/topics/seen/messages?partition={partition}"):
                self.assertEqual(alice.code("GET", path), FORBIDDEN, path)
        self.assertEqual(alice.values("hers"), ["mine"] * 3)
        self.assertEqual([one["name"] for one in alice.get("/api/topics")["topics"]], ["hers", "seen"])
        self.assertEqual({one["disk_free_bytes"] for one in alice.get("/api/cluster")["brokers"]}, {None})
        for method, path in [("GET", "/api/topics/secret"), ("GET", "/api/users"), ("GET", "/api/rules"),
                             ("GET", "/api/history"), ("DELETE", "/api/topics/seen"), ("POST", "/queues/hers/g/take")]:
            self.assertEqual(alice.code(method, path), FORBIDDEN, path)

        alice.must("PATCH", "/api/topics/hers/settings", {"settings": {"retention.ms": "1d"}})
        alice.code("PATCH", "/api/topics/hers/settings", {"settings": {"a\nforged line": "1"}})
        log = brokers[0].log_text()
        self.assertRegex(log, r'user "alice" from .*: PATCH /api/topics/hers/settings retention.ms=86400000: done')
        self.assertNotIn("\nforged line", log)
        admin.post("/api/rules/delete", {**rule, "operation": "all", "name": "hers"})
        self.assertEqual(len(admin.get("/api/rules")["rules"]), 1)


if __name__ == "__main__":
    unittest.main()
