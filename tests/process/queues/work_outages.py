"""`kontiki queue work` names each outage, and each verdict that it gives up."""
import time
import unittest

from _cluster import HANG_SECONDS, wait_until
from _work import HELD, WorkTest

GIVEN_UP = "cannot acknowledge offset 0 in partition 0 of topic 'jobs', so the message may be delivered again. "


class Outages(WorkTest):
    def start_job(self, command=HELD):
        self.do("produce jobs", stdin="a\n")
        worker = self.spawn("queue work jobs --exec", command)
        self.lines("begun", 1)
        return worker

    def end_command(self, worker):
        (self.home / "go").touch()
        self.assertEqual(worker.stdout.readline(), "a\n")

    def test_a_second_outage_during_one_job_is_named_too(self):
        (broker,) = self.start(1, queue="jobs --lock 3s --backoff 0")
        worker = self.start_job()
        broker.kill()
        self.await_line(worker, "still waiting")
        broker.start()
        broker.wait_ready()
        # After two locks, only renewals that are answered keep the job locked.
        time.sleep(6)
        wait_until("the lock is renewed", lambda: self.ask("queue list")[0]["locked"] == 1)
        broker.kill()
        self.await_line(worker, "still waiting")

    def test_an_outage_during_the_next_job_is_named_too(self):
        (broker,) = self.start(1, queue="jobs --lock 16s")
        worker = self.start_job(HELD + "; rm go")
        self.do("produce jobs", stdin="b\n")
        broker.pause()
        self.await_line(worker, "still waiting")
        self.end_command(worker)
        broker.resume()
        self.lines("begun", 2)
        broker.kill()
        self.await_line(worker, "still waiting")

    def test_a_stopping_worker_names_the_refused_login_of_its_last_verdict(self):
        self.use_secured_broker()
        self.do("queue create jobs")
        self.do("user add bob", stdin="pw\n")
        self.do("acl allow bob read write --topic jobs --group jobs")
        self.log_in("bob", "pw")
        worker = self.start_job()
        self.log_in("admin", "secret")
        self.do("user delete bob")
        worker.terminate()
        self.end_command(worker)
        self.assertIn(GIVEN_UP + "SASL authentication error", worker.communicate(timeout=HANG_SECONDS)[1])

    def test_a_second_signal_names_the_verdict_that_it_drops(self):
        (broker,) = self.start(1)
        worker = self.start_job()
        broker.kill()
        worker.terminate()
        self.await_line(worker, "waiting for 1 running job")
        self.end_command(worker)
        worker.terminate()
        self.await_line(worker, GIVEN_UP)


if __name__ == "__main__":
    unittest.main()
