"""The gateway keeps the settings and partitions of topics. Each change still counts for the next request."""
import signal
import unittest
from pathlib import Path

from _cluster import wait_until
from _commands import CommandTest
from _http import Http


class KeptSettings(CommandTest):
    def test_an_add_obeys_the_newest_bound(self):
        def status_of_add(size):
            return http.ask("POST", "/queues/mail/add", {"jobs": [{"value": "x" * size}]})[0]
        config = Path(self.folder) / "kontiki.yaml"
        config.write_text("message.max.bytes: 2000")
        broker, = self.use(self.one_broker("--shards", "1", "--config", str(config)))
        http = Http(broker)
        self.do("queue create mail")
        self.assertEqual(status_of_add(3000), 413)

        config.write_text("message.max.bytes: 4000")
        broker.process.send_signal(signal.SIGHUP)
        wait_until("the file is read", lambda: "message.max.bytes is now 4000" in broker.log_text())
        self.assertEqual((status_of_add(3000), status_of_add(5000)), (200, 413))

        self.do("topic alter mail --set max.message.bytes=6000")
        self.assertEqual(status_of_add(5000), 200)

        self.do("queue delete mail --yes --force")
        self.assertEqual(status_of_add(1), 404)
        self.do("queue create mail")
        self.assertEqual((status_of_add(3000), status_of_add(5000)), (200, 413))

    def test_a_job_of_a_new_partition_is_found_and_accepted_at_other_brokers(self):
        taker, finder, judge = map(Http, self.use(*self.cluster(1, 2, 3, options=("--shards", "1"))))
        self.do("queue create mail")
        for partition in range(4):
            if partition > 0:
                self.do(f"queue alter mail --partitions {partition + 1}")
            self.do(f"produce mail -p {partition} -H x-opt-delivery-id=job-{partition}", stdin="v\n")
            job, = wait_until("the job is taken", lambda: taker.post("/queues/mail/mail/take?wait=0s")["messages"])
            self.assertEqual(finder.get(f"/api/queues/mail/job?id=job-{partition}")["state"], "locked")
            judge.post("/queues/mail/mail/accept", {"receipts": [job["receipt"]]})
        self.assertEqual(self.ask("queue job show mail job-3")["state"], "finished")


if __name__ == "__main__":
    unittest.main()
