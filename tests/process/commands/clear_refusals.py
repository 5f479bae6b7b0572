"""A command or a request refuses input that it would ignore or lose, and names the real cause."""
import json
import os
import select
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from _cluster import HANG_SECONDS, KONTIKI, wait_until
from _commands import DEGRADED, REFUSED, USAGE, CommandTest
from _http import Http, v2_type
from _metrics import series


class OneBroker(CommandTest):
    def setUp(self):
        super().setUp()
        self.broker, = self.use(self.one_broker())
        self.http = Http(self.broker)

    def test_a_mistyped_setting_is_not_unset(self):
        self.do("topic create t --set retention.ms=1h")
        self.fails("topic alter t --unset retenton.ms", REFUSED, "did you mean 'retention.ms'")
        self.do("topic alter t --unset retention.bytes")
        self.assertEqual(self.settings("t"), {"retention.ms": "3600000"})

    def test_a_name_that_is_not_text_is_a_mistake_of_the_command_line(self):
        for words in (["group", "describe"], ["topic", "describe"], ["queue", "create"], ["consume", "t", "--group"]):
            done = subprocess.run([KONTIKI, *words, b"caf\xe9", *self.at], capture_output=True, timeout=HANG_SECONDS)
            self.assertEqual(done.returncode, USAGE, done.stderr)
            self.assertIn(b"must be UTF-8", done.stderr)

    def test_a_unique_id_in_the_wrong_place_and_a_repeated_field_are_refused(self):
        self.do("queue create u --unique-for 1h")
        records = '"records":[{"value":"1"}]'
        for query, body, text in (("?unique_id=a", "{%s}" % records, "unique_id"),
                                  ("", '{"unique_id":"a",%s}' % records, "unique_id"),
                                  ("", "{%s,%s}" % (records, records), "more than once"),
                                  ("", '{"records":[{"value":"1","value":"2"}]}', "more than once")):
            status, answer = self.http.ask("POST", "/topics/u" + query, body, Content_Type=v2_type("text"))
            self.assertIn(status, (400, 422), answer)
            self.assertIn(text, answer["message"])
        cluster = self.http.get("/v3/clusters")["data"][0]["cluster_id"]
        report = self.http.post(f"/v3/clusters/{cluster}/topics/u/records",
                                {"unique_id": "a", "value": {"type": "STRING", "data": "x"}})
        self.assertEqual(report["error_code"], 400)
        self.assertEqual(self.values("u"), [])

    def test_a_queue_stays_while_a_second_group_has_jobs(self):
        self.do("queue create jobs")
        self.do("produce jobs", stdin="1\n2\n3\n")
        self.http.post("/queues/jobs/other/take?max=1&wait=10s")
        self.do("queue work jobs -e --exec true")
        self.fails("queue delete jobs", REFUSED, "unfinished jobs of the group 'other': 3")
        self.do("queue delete jobs --force")

    def test_deleting_the_topic_of_a_queue_with_jobs_needs_force(self):
        self.do("queue create jobs")
        self.do("topic create t")
        self.do("produce jobs", stdin="1\n")
        self.fails("topic delete t jobs", REFUSED, "'jobs' has unfinished work")
        self.do("topic describe t")
        self.do("topic delete t jobs --force")

    def test_compacted_messages_before_the_first_unread_one_are_no_lag(self):
        topics = ("none", "zstd")
        for topic in topics:
            self.do(f"topic create {topic} -p 1 --set cleanup.policy=compact --set segment.ms=1s "
                    "--set min.cleanable.dirty.ratio=0.01 --set max.compaction.lag.ms=1s")
            self.do(f"group reset-offsets {topic} -t {topic} --to-earliest")
            self.send(f"{topic} --compression {topic}", *({"key": str(i % 2), "value": "v" * 50} for i in range(100)))
        for topic in topics:
            wait_until("the topic is compacted", lambda: len(self.values(topic)) == 2)
            label = f'group="{topic}",topic="{topic}"'
            self.assertEqual([self.ask(f"group lag {topic}")[0]["messages"],
                              self.http.get(f"/api/group?name={topic}")["lag_messages"]], [2, 2])
            wait_until("the metric agrees", lambda: series([self.broker], "kontiki_consumer_lag_messages")[label] == 2)


class RightsTakenAway(CommandTest):
    def setUp(self):
        super().setUp()
        self.use_secured_broker("--group.initial.rebalance.delay.ms", "0")
        self.do("user add bob", stdin="pw\n")

    def wait_for_text(self, stream, text):
        said = ""
        while text not in said:
            self.assertTrue(select.select([stream], [], [], HANG_SECONDS)[0], said)
            more = os.read(stream.fileno(), 4096).decode()
            self.assertTrue(more, said)
            said += more

    def test_a_waiting_poll_ends_with_the_rule_for_its_group(self):
        self.do("produce t", stdin="first\n")
        self.do("acl allow bob read --topic t --group g")
        http = Http(self.brokers[0], "bob:pw")
        http.post("/consumers/g", {"name": "a", "format": "text", "auto.offset.reset": "earliest"})
        path = "/consumers/g/instances/a"
        http.post(path + "/subscription", {"topics": ["t"]})
        wait_until("it reads", lambda: http.get(path + "/records"))
        with ThreadPoolExecutor(1) as pool:
            waiting = pool.submit(http.ask, "GET", path + "/records?timeout=20000")
            self.do("acl remove bob --group g --yes")
            self.assertEqual(waiting.result()[0], 403)
        self.do("produce t", stdin="secret\n")
        self.assertEqual([http.ask("GET", path + "/records")[0] for _ in range(3)], [403] * 3)
        self.do("acl allow bob read --group g")
        wait_until("it reads on", lambda: "secret" in json.dumps(http.ask("GET", path + "/records")))

    def test_the_worker_of_a_deleted_user_names_the_refused_login(self):
        self.do("queue create jobs")
        self.do("produce jobs", stdin="first\n")
        self.do("acl allow bob read --topic jobs --group jobs")
        self.log_in("bob", "pw")
        worker = self.spawn("queue work jobs --exec cat")
        self.wait_for_text(worker.stdout, "first")
        self.log_in("admin", "secret")
        self.do("user delete bob")
        self.wait_for_text(worker.stderr, "SASL authentication error")
        worker.kill()

    def test_a_worker_whose_only_command_has_ended_names_the_refused_login_of_its_verdict(self):
        self.do("queue create jobs")
        self.do("produce jobs", stdin="first\n")
        self.do("acl allow bob read --topic jobs --group jobs")
        self.log_in("bob", "pw")
        go = Path(self.folder, "go")
        worker = self.spawn("queue work jobs --exec", f"cat; until [ -e '{go}' ]; do sleep 0.1; done")
        self.wait_for_text(worker.stdout, "first")
        self.log_in("admin", "secret")
        self.do("user delete bob")
        go.touch()
        self.wait_for_text(worker.stderr, "SASL authentication error")
        worker.kill()


class ThreeBrokers(CommandTest):
    def test_health_tells_of_the_leaders_that_were_elected_while_it_waited(self):
        brokers = self.use(*self.cluster(1, 2, 3))
        self.do("topic create t -p 6")
        self.do("cluster health --wait")
        self.use(brokers[0])
        brokers[2].pause()
        self.addCleanup(brokers[2].resume)
        self.fails("cluster health", DEGRADED, "2 brokers running")


if __name__ == "__main__":
    unittest.main()
