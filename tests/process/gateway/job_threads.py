"""A broker with several shards serves jobs on job threads. Its clients see no difference."""
import base64
import http.client
import json
import signal
import socket
import ssl
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from _certificates import Certificates, client_settings, write_settings
from _cluster import HANG_SECONDS, wait_until
from _commands import CommandTest

THREADS = 3
TAKE = "/queues/q/q/take"


class JobThreads(CommandTest):
    def setUp(self):
        super().setUp()
        self.made = Certificates(self.folder)
        self.made.make_authority("ca")
        self.made.make("broker", "ca")
        (self.home / "users").write_text("admin:secret\n")
        self.broker, = self.use(self.one_broker(
            "--shards", str(THREADS), "--users", str(self.home / "users"),
            "--tls-certificate", self.made.file("broker"), "--tls-key", self.made.key("broker")))
        login = client_settings(self.made.file("ca"), "admin", "secret")
        self.at += ("-F", write_settings(self.home / "admin.conf", login))
        self.do("queue create q")
        self.pool = self.enterContext(ThreadPoolExecutor(2 * THREADS))

    def moved_connection(self):
        link = http.client.HTTPSConnection(self.broker.http, timeout=HANG_SECONDS,
                                           context=ssl.create_default_context(cafile=self.made.file("ca")))
        self.addCleanup(link.close)
        for _ in range(5):
            self.assertEqual(self.call(link, TAKE + "?wait=0s")[0], 200)
        return link

    @staticmethod
    def fields(login):
        return {"Authorization": "Basic " + base64.b64encode(login.encode()).decode()}

    def call(self, link, path, body=None, login="admin:secret", method="POST"):
        link.request(method, path, body and json.dumps(body), self.fields(login))
        answer = link.getresponse()
        return answer.status, answer.read().decode()

    def wake_ups(self):
        return [int((task / "schedstat").read_text().split()[2])
                for task in sorted(Path(f"/proc/{self.broker.process.pid}/task").iterdir())
                if (task / "comm").read_text().strip().removeprefix("http-").isdigit()]

    def test_each_job_runs_once_while_connections_move_back_and_forth(self):
        def work(number):
            done = []
            for turn in range(20):
                self.call(links[number], "/queues/q/add", {"jobs": [{"value": f"{number}-{turn}"}]})
                job, = json.loads(self.call(links[number], TAKE + "?wait=20s")[1])["messages"]
                self.assertEqual(self.call(links[number], "/queues/q/q/accept?receipt=" + job["receipt"])[0], 200)
                done.append(job["value"])
                if turn % 7 == 6:
                    self.assertEqual(self.call(links[number], "/live", method="GET")[0], 200)
            return done
        links = [self.moved_connection() for _ in range(2 * THREADS)]
        before = self.wake_ups()
        self.assertCountEqual(sum(self.pool.map(work, range(len(links))), []),
                              [f"{number}-{turn}" for number in range(len(links)) for turn in range(20)])
        self.assertEqual([now - then > 20 for then, now in zip(before, self.wake_ups())], [True] * THREADS)

    def test_pipelined_requests_are_answered_in_order(self):
        stream = self.moved_connection().sock
        stream.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        head = " HTTP/1.1\r\nHost: localhost\r\nAuthorization: {}\r\n".format(*self.fields("admin:secret").values())
        take, live = f"POST {TAKE}?wait=50ms{head}\r\n", f"GET /live{head}"
        for piece in (take, live + "\r\n", take * 5 + live, "Connection: close\r\n\r\n"):
            stream.sendall(piece.encode())
        with stream.makefile() as text:
            answers = text.read().split("HTTP/1.1 200")[1:]
        self.assertEqual(["messages" in one for one in answers], [True, False, *[True] * 5, False])

    def test_wrong_passwords_count_for_all_threads(self):
        links = [self.moved_connection() for _ in range(8 * THREADS)]
        began = time.monotonic()
        for number, link in enumerate(links):
            link.request("POST", TAKE, headers=self.fields(f"admin:wrong-{number}"))
        statuses = [link.getresponse().status for link in links]
        self.assertLessEqual(set(statuses), {401, 429})
        self.assertLessEqual(statuses.count(401), 10 * (1 + int(time.monotonic() - began)))

    def test_a_revoked_login_and_a_stop_end_waiting_takes(self):
        first, second = self.moved_connection(), self.moved_connection()
        first.request("POST", TAKE + "?wait=20s", headers=self.fields("admin:secret"))
        self.call(second, TAKE + "?wait=200ms")
        (self.home / "users").write_text("admin:other\n")
        self.broker.process.send_signal(signal.SIGHUP)
        answer = first.getresponse()
        self.assertEqual(answer.status, 401, answer.read())
        second.request("POST", TAKE + "?wait=20s&worker=second", headers=self.fields("admin:other"))
        wait_until("the take has arrived",
                   lambda: '"second"' in self.call(first, "/api/queues/q/stats", login="admin:other", method="GET")[1])
        self.call(first, TAKE + "?wait=500ms", login="admin:other")
        self.assertEqual(self.broker.stop(), 0)
        self.assertEqual(second.getresponse().status, 503)


if __name__ == "__main__":
    unittest.main()
