"""Somebody deletes a group, a topic or a topic of dead letters while its reader runs. The command or the clients say
so. Nothing is created again in silence, no finished message runs again, and no failed one is lost."""
import unittest
from concurrent.futures import ThreadPoolExecutor, wait

from _table import Column  # first: it finds the helpers of tests/process
from _cluster import HANG_SECONDS, wait_until
from _rows import ROWS, WITHOUT_GROUP, WITHOUT_TRIES, Follower, HttpQueue
from _way import POLL_SECONDS


class Group(Column):
    cannot_occur = WITHOUT_GROUP
    told = ROWS.keys() - WITHOUT_GROUP.keys()

    def cell(self, way):
        way.create()
        way.pass_on("before")
        way.step()
        # The reader runs during the deletion. One that pauses for seconds looks like one that has ended.
        with ThreadPoolExecutor(1) as pool:
            deleting = pool.submit(way.refusal_of, lambda: self.admin.do(f"group delete --force {way.group}"))
            while isinstance(way, HttpQueue) and wait([deleting], POLL_SECONDS).not_done:
                way.step()
        if not deleting.result():
            way.refusal()
        way.verify()

    def test_a_group(self):
        self.start()
        self.cross(self.cell)


class Topic(Column):
    told = set(ROWS)

    def cell(self, way):
        way.create()
        way.pass_on("before")
        self.admin.do(f"topic delete --force {way.topic}")
        way.notice_deletion()
        self.assertTrue(way.refusal_of(lambda: self.admin.do(f"produce {way.topic} -t 1000", "lost")))
        way.create_topic(way.topic)
        if way.keeps_position or isinstance(way, Follower):
            way.start_again()
        way.pass_on("after", 20)
        way.verify()

    def test_a_topic(self):
        self.start()
        self.cross(self.cell)


class Letters(Column):
    cannot_occur = WITHOUT_TRIES
    told = ROWS.keys() - WITHOUT_TRIES.keys()

    def cell(self, way):
        way.create()
        way.pass_on("before")
        topic = f"dlq.{way.group}"
        is_refused = way.refusal_of(lambda: self.admin.do(f"topic delete --force {topic}"))
        # A key of an ordered subscription waits for its letter, so each key has only one failure.
        letters = way.fail(way.records("failed", 4))
        if not is_refused and way.refusal_of(way.open_letters):
            self.admin.do(f"topic create {topic} -p 1 -c errors.deadletterqueue.group.enable=true")
        wait_until("all have a letter", lambda: way.open_letters() == letters, HANG_SECONDS, POLL_SECONDS)
        way.redrive()
        way.verify()

    def test_letters(self):
        self.start()
        self.cross(self.cell)


if __name__ == "__main__":
    unittest.main()
