"""A copy takes nothing from another history, loses no rejected job, and ignores no input."""
import shutil
import unittest

from _cluster import Brokers
from _commands import REFUSED
from _http import Http
from _metrics import series
from _mirrors import MirrorTest, lines


class MirrorSafety(MirrorTest):
    def settle(self, source, verdict):
        http = Http(source)
        jobs = self.eventually("a job comes", lambda: http.post("/queues/jobs/jobs/take?wait=1s&lock=1h")["messages"])
        http.post(f"/queues/jobs/jobs/{verdict}", {"receipts": [job["receipt"] for job in jobs]})

    def await_note(self, words):
        self.await_status(f"a note says {words}", lambda found: words in "".join(found["notes"]))

    def test_a_source_with_an_old_folder_is_not_joined_to_the_copy(self):
        source, = self.start_source()
        target, = self.start_target()

        def start():
            source.start()
            source.wait_ready()
        with self.source():
            self.do("queue create jobs")
            for topic in ("jobs", "longer", "level", "marked", "sound"):
                self.do(f"produce {topic} -z zstd", stdin=lines("first", 2))
            self.begin_transaction("aborts", "sound", "never").abort_transaction()
        source.stop()
        shutil.copytree(source.data, self.home / "earlier")
        start()
        with self.source():
            for topic in ("jobs", "longer", "level"):
                self.do(f"produce {topic}", stdin="lost\n")
            self.begin_transaction("commits", "marked", "lost").commit_transaction()
            self.eventually("the transaction has its marker", lambda: self.ranges("marked") == [(0, 4)])
        self.create_mirror()
        for topic in ("jobs", "longer", "level", "marked", "sound"):
            self.await_copy(topic)

        target.pause()
        source.kill()
        shutil.rmtree(source.data)
        shutil.copytree(self.home / "earlier", source.data)
        start()
        with self.source():
            for topic in ("jobs", "longer", "marked", "sound"):
                self.do(f"produce {topic}", stdin=lines("other", 3))
            self.do("produce level", stdin="other\n")
            self.do("queue work jobs --exec cat -e")
            self.do("group reset-offsets readers -t longer -t sound --to-latest")
        target.resume()
        for topic in ("jobs", "longer", "level", "marked"):
            self.await_topic(topic, "cut_back")
        self.await_copy("sound")
        self.eventually("only the sound topic has an offset", lambda: self.committed("readers") == [7])
        self.fails("mirror promote old", REFUSED, "has stopped")
        self.do("mirror promote old --force")
        self.assertEqual(self.values("longer"), ["first-0", "first-1", "lost"])
        self.assertEqual(self.do("queue work jobs --exec cat -e").replace("\n", ""), "first-0first-1lost")

    def test_a_job_stays_unfinished_until_its_dead_letter_is_copied(self):
        source, = self.start_source()
        self.start_target()
        with self.source():
            self.do("queue create jobs --keep 1h")
            self.do("produce jobs", stdin="rejected\n")
            self.settle(source, "reject")
            self.eventually("the letter is written", lambda: self.ranges("dlq.jobs") == [(0, 1)])
        self.do("topic create dlq.jobs")
        self.create_mirror()
        self.await_copy("jobs")
        self.await_note("The copy of 'dlq.jobs' is behind")
        self.do("mirror promote old --force")
        self.assertEqual(self.do("queue work jobs --exec cat -e").strip(), "rejected")

    def test_a_missing_target_a_wrong_address_and_an_unknown_lag_show(self):
        source, = self.start_source()
        target, = self.start_target()
        with self.source():
            self.do("queue create jobs")
        self.create_mirror("--topics", "jobs")
        self.await_note("sends its dead letters to 'dlq.jobs', which is not copied")
        elsewhere = Brokers()
        self.addCleanup(elsewhere.remove)
        self.fails(f"mirror alter old --from {elsewhere.one_broker().kafka}", REFUSED, "but the copies come from")
        self.do(f"mirror alter old --from {source.kafka}")

        source.kill()
        target.kill()
        target.start()
        target.wait_ready()
        self.await_topic("jobs", "source_away")
        for name in ("kontiki_mirror_lag_messages", "kontiki_mirror_lag_seconds"):
            self.assertEqual(series([target], name), {})


if __name__ == "__main__":
    unittest.main()
