"""A queue's name means the whole queue, and a job keeps its result through a restore."""
import json
import unittest

from _cluster import wait_until
from _commands import NOT_DELIVERED, NOT_FOUND, CommandTest
from _http import Http
from _unfinished import await_finished


class QueueTest(CommandTest):
    def start(self):
        brokers = self.use(*self.cluster(len(self.brokers) + 1))
        self.http = Http(brokers[0])
        self.saved = self.home / "saved"

    def add(self, name):
        """The offset with which the queue answers."""
        job = {"value": name, "id": name, "unique_id": name}
        return self.http.post("/queues/jobs/add", {"jobs": [job]})["jobs"][0]["offset"]

    def finish(self, *names):
        for name in names:
            self.add(name)
            job, = self.http.post("/queues/jobs/jobs/take?max=1&wait=30s")["messages"]
            self.http.post("/queues/jobs/jobs/accept",
                           {"receipts": [{"receipt": job["receipt"], "result": f"of-{name}"}]})
            await_finished(self.brokers[-1], "jobs", job["offset"])

    def result(self, query):
        return self.http.get(f"/api/queues/jobs/job?{query}")["result"]


class Parts(QueueTest):
    def setUp(self):
        super().setUp()
        self.start()
        self.do("queue create jobs --results 1d --unique-for 12h")
        self.finish("good")
        self.add("bad")
        self.do("consume jobs --share jobs -n 1 --exec", "exit 65")

    def assert_whole(self):
        self.assertEqual((self.result("id=good"), self.ask("queue describe jobs")["dead"]), ("of-good", 1))

    def test_a_backup_takes_the_letters_and_results_along(self):
        self.assertEqual(self.ask(f"backup {self.saved} --records -t jobs")["topics"], 3)
        self.do("queue delete jobs --force")
        self.do(f"restore {self.saved}")
        self.assert_whole()

    def test_a_restore_takes_them_along(self):
        self.do("produce other", stdin="other\n")
        self.do(f"backup {self.saved} --records")
        self.start()
        self.assertEqual(self.ask(f"restore {self.saved} -t jobs")["topics"], 3)
        self.assert_whole()
        self.fails("topic describe other", NOT_FOUND, "other")

    def test_a_part_that_is_restored_already_stays(self):
        self.do(f"backup {self.saved} --records")
        self.start()
        self.do(f"restore {self.saved} -t dlq.jobs")
        self.fails(f"restore {self.saved} -t jobs", 0, "'dlq.jobs' is left out: the cluster has it already")
        self.assert_whole()

    def test_a_restore_names_the_parts_that_the_backup_lacks(self):
        self.assertEqual(self.ask(f"backup {self.saved} --records -t jobs --only-named")["topics"], 1)
        self.start()
        self.fails(f"restore {self.saved} -t jobs", 0, "'results.jobs' is left out: the backup does not have it")


class Permissions(CommandTest):
    def test_a_backup_is_incomplete_without_the_parts_that_its_user_may_not_read(self):
        self.use_secured_broker()
        self.do("queue create jobs --results 1d")
        self.do("produce dlq.jobs", stdin="letter\n")
        self.do("user add backup", stdin="nightly\n")
        self.do("acl allow backup read,describe-configs --topic jobs")
        self.do("acl allow backup describe,describe-configs --topic dlq.jobs --group * --cluster")
        self.log_in("backup", "nightly")
        code, out, err = self.attempt(f"backup {self.home}/saved --records -t jobs --json")
        self.assertEqual((code, json.loads(out)["topics"]), (NOT_DELIVERED, 1), err)
        for part in "dlq.jobs", "results.jobs":
            self.assertIn(f"'{part}' is left out", err)
        self.do(f"backup {self.home}/named -t jobs --only-named")


class Identity(QueueTest):
    def check_without_jobs(self, *kept):
        """Retention takes minutes to delete finished jobs. So the test takes them out of a backup."""
        names = ["a", "b", "c", "d", "e"]
        self.start()
        self.do("queue create jobs --unique-for 12h --results 1d")
        self.finish("a")
        self.do("produce jobs", stdin="without an id\n")
        self.do("consume jobs --at-most-once --share jobs -n 1")
        self.finish(*names[1:])
        offsets = {name: self.add(name) for name in names}
        self.do(f"backup {self.saved} --records")
        self.keep_jobs(kept)
        for source, again in ("saved", "again"), ("again", "third"):
            self.start()
            self.do(f"restore {self.home / source}")
            for name in names:
                offset = self.add(name)
                self.assertEqual(self.result(f"partition=0&offset={offset}"), f"of-{name}")
                self.assertEqual(self.result(f"partition=0&offset={offsets[name]}"), f"of-{name}")
                if name not in kept:
                    self.assertEqual(offset, offsets[name])
            self.do(f"backup {self.home / again} --records")

    def keep_jobs(self, kept):
        file = self.saved / "records/jobs.jsonl"
        lines = [line for line in file.read_bytes().splitlines() if json.loads(line)["value"] in kept]
        file.write_bytes(b"".join(line + b"\n" for line in lines))
        manifest = json.loads((self.saved / "cluster.json").read_text())
        queue, = (one for one in manifest["topics"] if one["topic"] == "jobs")
        queue.update(records=len(lines), crc32c=crc32c(b"".join(lines)))
        (self.saved / "cluster.json").write_text(json.dumps(manifest))

    def test_ids_before_and_behind_the_saved_jobs(self):
        self.check_without_jobs("c", "d")

    def test_ids_between_jobs_that_move(self):
        self.check_without_jobs("b", "d")

    def test_moved_jobs_answer_at_their_first_offsets(self):
        self.start()
        self.do("queue create jobs --results 1d --unique-for 12h")
        for name in "dead", "hole", "good", "cancelled":
            self.add(name)
        job, = self.http.post("/queues/jobs/jobs/take?max=1&wait=30s")["messages"]
        self.http.post("/queues/jobs/jobs/reject", {"receipts": [job["receipt"]]})
        self.do(f"backup {self.saved} --records")
        self.keep_jobs(["dead", "good", "cancelled"])
        self.do(f"restore {self.saved} -t jobs --as old")
        self.do(f"backup {self.home}/again --records -t old")
        self.do(f"restore {self.home}/again -t old --as older")
        for queue in "old", "older":
            def job_at(offset):
                return self.http.get(f"/api/queues/{queue}/job?partition=0&offset={offset}")
            self.assertGreater(job_at(2)["offset"], 1 << 30)
            self.do(f"queue job cancel {queue} --offset 3")
            self.assertEqual(job_at(3)["outcome"], "cancelled")
            self.do(f"queue work {queue} --result -e --exec", "grep good || exit 65")
            wait_until("the result is stored", lambda: self.values(f"results.{queue}"))
            self.do(f"queue purge {queue}")
            self.assertEqual((job_at(0)["state"], job_at(2)["result"].strip()), ("dead", "good"))
            self.assertEqual(self.http.ask("GET", f"/api/queues/{queue}/job?partition=0&offset=1")[0], 404)

    def test_ids_of_an_empty_queue(self):
        self.check_without_jobs()


def crc32c(data):
    crc = 0xffffffff
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82f63b78 * (crc & 1)
    return crc ^ 0xffffffff


if __name__ == "__main__":
    unittest.main()
