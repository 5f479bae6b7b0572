"""`mirror create --replace` saves what only its site has, and deletes nothing before all checks have passed."""
import itertools
import json
import os
import pty
import subprocess
import unittest

from _cluster import HANG_SECONDS, KONTIKI, UNREACHABLE, die_with_parent
from _commands import INPUT_OUTPUT, REFUSED, USAGE
from _gate import GateTest
from _mirrors import MirrorTest

LIST_OFFSETS, DELETE_TOPICS = 2, 20


class Replace(MirrorTest, GateTest):
    def setUp(self):
        super().setUp()
        self.start_source()
        self.start_gated()
        self.line = f"mirror create old --from {self.source_at[1]} --replace --save-to {self.home}/saved"

    def saved(self, topic):
        return [json.loads(line)["value"] for path in self.home.glob(f"saved/{topic}/clients-*.jsonl")
                for line in path.read_text().splitlines()]

    def make_different(self, *topics):
        for topic in topics:
            self.do(f"produce {topic} -p 0", stdin="here")
            with self.source():
                self.do(f"produce {topic} -p 0", stdin="there")

    def assert_unchanged(self, topic):
        self.assertEqual((self.ask("mirror list"), self.values(topic)[0]), ([], "here"))

    def test_it_shows_and_saves_the_differences_and_asks(self):
        def message(value):
            return {"value": value, "timestamp_ms": 1000, "partition": 0}
        self.make_different("other")
        self.do("produce new", stdin="new")
        self.do("queue create jobs")
        self.do("schedule create nightly --queue jobs --every 1d --value run")
        self.do("topic create log -p 2 --set retention.ms=-1 --set max.message.bytes=5000")
        self.send("log", *map(message, "abcd"), {"value": "e", "partition": 1})
        self.do("consume log -g readers --from beginning -n 5")
        with self.source():
            self.do("queue create jobs")
            self.do("topic create log -p 1 --set retention.ms=-1")
            self.send("log", *map(message, "aXc"))
        self.line += " --exclude other"
        code, out, err = self.attempt(self.line)
        self.assertEqual(code, USAGE, err)
        for text in (r"log +3 ", "lacks the schedule 'nightly'", "lacks the group 'readers'", "2 partitions here",
                     "max.message.bytes is '5000' here", "they stay: new\n"):
            self.assertRegex(out, text)
        self.assertEqual((self.ask("mirror list"), len(self.values("log"))), ([], 5))

        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, b"y\n")
        done = json.loads(subprocess.check_output([KONTIKI, *self.line.split(), "--json", *self.at], stdin=terminal,
                                                  stderr=terminal, timeout=HANG_SECONDS, preexec_fn=die_with_parent))
        self.assertEqual({one["name"]: one["saved_from_clients"] for one in done["replaced"]},
                         {"log": 3, "jobs": 0, "dlq.jobs": 0})
        self.assertEqual(self.saved("log"), ["b", "d", "e"])
        state, = self.home.glob("saved/jobs/topic-*.json")
        self.assertEqual([one["value"] for one in json.loads(state.read_text())["schedules"]], ["run"])
        self.await_copy("log")
        self.assertEqual([self.values(one) for one in ("log", "new", "other")], [list("aXc"), ["new"], ["here"]])

    def test_a_site_that_clients_write_to_is_refused(self):
        self.make_different("t")
        code, _, err = self.gated(f"{self.line} --yes",
                                  lambda key, _: key == LIST_OFFSETS and self.do("produce t -p 0", stdin="more"))
        self.assertEqual(code, REFUSED, err)
        self.assertIn("clients still write to topic 't'", err)
        producer = self.begin_transaction("x", "t", "open")
        self.fails(f"{self.line} --yes", REFUSED, "open transaction")
        producer.abort_transaction()
        self.assert_unchanged("t")

    def test_a_kill_and_a_late_writer_lose_nothing(self):
        def kill_at_second_deletion(key, _):
            if key == DELETE_TOPICS and next(deletions) == 1:
                self.process.kill()
                self.process.wait()
        deletions = itertools.count()
        self.make_different(*"abc")
        self.assertEqual(self.gated(f"{self.line} --yes", kill_at_second_deletion)[0], -9)
        code, _, err = self.gated(f"{self.line} --yes",
                                  lambda key, _: key == DELETE_TOPICS and self.do("produce c -p 0", stdin="late"))
        self.assertEqual(code, REFUSED, err)
        self.fails(f"{self.line} --yes --topics c", REFUSED, "exists with another source, --topics")
        self.do(f"{self.line} --yes")
        self.assertEqual([self.saved(one) for one in "abc"], [["here"], ["here"], ["here", "late"]])
        for topic in "abc":
            self.await_copy(topic)
            self.assert_same_messages(topic)

    def test_mistakes_change_nothing(self):
        self.do("produce t", stdin="here")
        line, here = f"{self.line} --yes", self.at[1]
        with self.source():
            self.do(f"mirror create back --from {here}")
            self.eventually("the source has a copy", lambda: self.ranges("t"))
        self.fails(line, REFUSED, "shows no promotion")
        with self.source():
            self.fails(line.replace(self.source_at[1], here), REFUSED, "is a copy of mirror 'back'")
            self.do("mirror promote back --force")
            self.fails(self.line.replace(self.source_at[1], here), USAGE, "THIS site may be the newer one")
        self.fails(line.replace(self.source_at[1], here), REFUSED, "this cluster itself")
        self.fails(f"{line} --topics (", USAGE, "regular expression")
        (self.home / "file").touch()
        self.fails(line.replace("/saved", "/file/saved"), INPUT_OUTPUT, "cannot write")
        self.sources[0].kill()
        self.fails(line, UNREACHABLE, "at the source")
        self.assert_unchanged("t")

    def test_missing_rights_change_nothing(self):
        self.do("produce t", stdin="here")
        here = self.at
        secured, = self.use(*self.sources)
        (self.home / "users").write_text("admin:secret\n")
        secured.kill()
        secured.options = ["--users", str(self.home / "users"), "--acls", "true"]
        secured.start()
        secured.wait_ready()
        self.log_in("admin", "secret")
        self.do("produce t", stdin="there")
        self.do("user add bob", stdin="long-secret")
        self.do("acl allow bob describe,describe-configs --topic t")
        self.do("acl allow bob describe --cluster")
        self.log_in("bob", "long-secret")
        self.fails(self.line.replace(self.source_at[1], here[1]) + " --yes", REFUSED, "delete the topic 't'")
        source, self.at = self.at, here
        self.fails(f"{self.line} --yes --from-config {source[3]}", REFUSED, "read partition 0")
        self.assert_unchanged("t")
        self.log_in("admin", "secret")
        self.at = here
        self.do(f"{self.line} --yes --from-config {source[3]}")
        self.eventually("the copy has the source's message", lambda: self.values("t") == ["there"])


if __name__ == "__main__":
    unittest.main()
