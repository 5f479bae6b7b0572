"""A take that waits gets its job in the job's own flush, and ends with its client, its right and its broker."""
import time
import unittest
from concurrent.futures import FIRST_COMPLETED, ThreadPoolExecutor, wait
from http.client import HTTPConnection
from typing import Any

from _cluster import HANG_SECONDS
from _commands import CommandTest
from _http import Http
from _jobs import JobCalls

TAKE = "/queues/jobs/jobs/take?wait=30s&lock=1h"
PAUSE_SECONDS = 0.2
FORBIDDEN, LOG_IN = 403, 401


class WaitingTakes(JobCalls, CommandTest):
    def start(self, *brokers: Any, login: str | None = None) -> None:
        self.http = Http(brokers[0], login)
        self.http.post("/api/queues", {"name": "jobs"})
        self.add("first")
        self.settle("accept", self.take())

    def add(self, value: str) -> None:
        self.http.post("/queues/jobs/add", {"jobs": [{"value": value}]})

    def send_take(self, http: Http) -> HTTPConnection:
        connection: HTTPConnection = http.connect()
        self.addCleanup(connection.close)
        connection.request("POST", TAKE, headers=http.headers)
        time.sleep(PAUSE_SECONDS)
        return connection

    def begin_wait(self, http: Http) -> HTTPConnection:
        """The count asks the leader several times. When its answer comes, the earlier take has been there."""
        connection = self.send_take(http)
        http.get("/api/queues/jobs")
        return connection

    def assert_next_job_is_untouched(self) -> None:
        self.add("next")
        self.assertEqual([(job["value"], job["delivery_count"]) for job in self.take()], [("next", 1)])

    def test_one_flush_lies_between_an_add_and_its_handler_after_a_pause(self) -> None:
        self.start(self.one_broker())
        flushes = []
        with ThreadPoolExecutor(7) as pool:
            waiting = {pool.submit(self.http.post, TAKE) for _ in range(7)}
            while waiting:
                time.sleep(PAUSE_SECONDS)
                before = self.http.metric("kontiki_wal_flushes_total")
                self.add("job")
                served, waiting = wait(waiting, HANG_SECONDS, FIRST_COMPLETED)
                flushes.append(self.http.metric("kontiki_wal_flushes_total") - before)
                self.assertEqual([len(one.result()["messages"]) for one in served], [1])
        # The broker's upkeep may add a flush, and the take asks again each second.
        self.assertEqual((min(flushes), sorted(flushes)[len(flushes) // 2]), (1, 1), flushes)

    def test_takes_are_served_in_the_order_of_their_arrival(self) -> None:
        self.start(self.one_broker("--shards", "1"))
        connections = [self.begin_wait(self.http) for _ in range(4)]
        connections.pop(0).close()
        for number, connection in enumerate(connections):
            time.sleep(PAUSE_SECONDS)
            self.add(f"job {number}")
            self.assertIn(f'"value":"job {number}"'.encode(), connection.getresponse().read())

    def test_a_stop_ends_the_take_at_another_leader(self) -> None:
        brokers = self.cluster(1, 2, 3)
        self.start(*brokers)
        leader = self.leader_of(brokers, "jobs")
        stopping = next(broker for broker in brokers if broker is not leader)
        connection = self.begin_wait(Http(stopping))
        stopping.stop()
        self.assertEqual(connection.getresponse().status, 503)
        self.assertNotIn("did not end in time", stopping.log_text())
        self.http = Http(leader)
        self.assert_next_job_is_untouched()

    def test_a_lost_right_and_a_new_password_end_the_take(self) -> None:
        (self.home / "users").write_text("admin:secret\n")
        broker = self.one_broker("--users", str(self.home / "users"), "--acls", "true")
        self.start(broker, login="admin:secret")
        self.http.must("PUT", "/api/user?name=alice", {"password": "one"})
        rule = {"user": "alice", "name": "jobs", "operation": "read", "allow": True}
        for resource in ("topic", "group"):
            self.http.post("/api/rules", {**rule, "resource": resource})
        connection = self.send_take(Http(broker, "alice:one"))
        self.http.must("PUT", "/api/user?name=alice", {"password": "two"})
        self.assert_next_job_is_untouched()
        self.assertEqual(connection.getresponse().status, LOG_IN)

        connection = self.send_take(Http(broker, "alice:two"))
        self.http.post("/api/rules", {**rule, "resource": "group", "allow": False})
        self.assert_next_job_is_untouched()
        self.assertEqual(connection.getresponse().status, FORBIDDEN)


if __name__ == "__main__":
    unittest.main()
