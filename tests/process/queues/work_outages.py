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

    def await_lock_beyond(self, time_ms):
        def later_end():
            ends_ms = self.ask("queue job show jobs --offset 0")["lock_ends_ms"]
            return ends_ms if ends_ms is not None and ends_ms > time_ms else None
        return wait_until("the lock is renewed", later_end)

    def test_a_second_outage_during_one_job_is_named_too(self):
        (broker,) = self.start(1, queue="jobs --lock 3s --backoff 0")
        worker = self.start_job()
        broker.kill()
        self.await_line(worker, "still waiting")
        broker.start()
        broker.wait_ready()
        # The worker sends a further renewal only when it has the answer to the last one.
        lock_ends_ms = time.time() * 1000 + 3000
        for _ in range(2):
            lock_ends_ms = self.await_lock_beyond(lock_ends_ms + 500)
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
