"""A job is finished in a backup, a mirror or a recovered cluster only with its result."""
import unittest

from _commands import REFUSED
from _gate import GateTest, at_first_fetch
from _http import Http
from _results import ResultTest


class ResultCopies(ResultTest, GateTest):
    def restore(self, name="saved"):
        for broker in self.brokers:
            broker.kill()
        self.http = Http(self.use(*self.cluster(len(self.brokers) + 1))[0])
        self.do(f"restore {self.home / name} -r 1")

    def test_a_restore_that_renumbers_jobs_keeps_each_result_with_its_job(self):
        self.start()
        self.finish("gone")
        self.stored(1)
        self.do("queue purge q")
        self.finish("a")
        self.begin_transaction("t", "q", "aborted").abort_transaction()
        self.finish("b", "c")
        self.add("open")
        self.stored(4)
        ended_ms = self.job("b")["ended_ms"]
        for name in ("saved", "again"):
            self.do(f"backup {self.home / name} --records")
            self.restore(name)
            self.assert_results("gone", *"abc")
        self.assertEqual((self.job("b")["ended_ms"], self.job("b")["value"]), (ended_ms, "b"))
        self.assertNotEqual(self.job("b")["offset"], 4)
        self.accept(self.take())
        self.stored(5)
        self.assert_results("open", "gone")

    def test_a_job_that_ends_during_a_slow_backup_has_its_result_or_runs_again(self):
        self.http = Http(self.start_gated())
        self.do("queue create q --results 1h")
        self.add("removed", "kept")

        def work():
            self.accept(self.take(2))
            self.stored(2)
            self.do("topic trim --force q --before-offset 1 --yes")
        code, _, err = self.gated(f"backup {self.home / 'saved'} --records", at_first_fetch(work))
        self.assertEqual(code, 0, err)
        self.restore()
        self.assert_results("removed")
        self.assertEqual((self.job("kept")["state"], self.job("kept")["result"]), ("ready", None))
        self.accept(self.take(), lambda _: "second")
        self.stored(3)
        self.assertEqual(self.job("kept")["result"], "second")

    def test_a_job_whose_result_is_on_its_way_is_saved_with_its_last_try_left(self):
        self.start_without_results_leader("--tries 1")
        self.finish("planned")
        self.finish("waiting")
        self.do(f"backup {self.home / 'saved'} --records --topic q --only-named")
        self.restore()
        self.accept(self.take(2))
        self.assert_results("planned", "waiting")

    def test_a_mirror_finishes_jobs_only_with_their_results(self):
        source = self.http = Http(self.start_source()[0])
        target = Http(self.start_target(3)[0])
        with self.source():
            self.do("queue create q --results 1h")
        self.finish("a")
        self.do("topic create results.q")  # the mirror cannot make its copy
        self.create_mirror()
        self.await_status("the results are late", lambda status: "'results.q' is behind" in str(status))
        self.http = target
        self.eventually("the job is copied", lambda: self.http.values("q"))
        self.assertEqual(self.job("a")["state"], "ready")
        self.do("topic delete results.q")
        self.eventually("the job is finished", lambda: self.job("a")["state"] == "finished")
        self.assert_results("a")
        self.http = source
        self.finish("b")
        self.add("c")
        self.await_copy("q")
        self.fails("mirror promote old --topics q|dlq.q --yes", REFUSED, "results.q")
        self.do("mirror promote old --yes")
        self.http = target
        self.accept(self.take())
        self.assertEqual(self.stored(3), [("a", "A"), ("b", "B"), ("c", "C")])
        self.assert_results(*"abc")
        self.do(f"backup {self.home / 'saved'} --records")
        self.restore()
        self.assert_results(*"abc")

    def test_one_recovered_broker_has_the_results_and_takes_new_ones(self):
        self.start()
        self.finish("a")
        self.add("b")
        self.stored(1)
        self.do("cluster health --wait")
        for broker in reversed(self.brokers):
            broker.stop()
        survivor, = self.use(self.brokers[0])
        report = str(self.home / "report")
        self.kontiki("recover", "--data", str(survivor.data), "--write-report", report)
        self.kontiki("recover", "--data", str(survivor.data), "--report", report, "--abandon", "--yes")
        survivor.start()
        survivor.wait_ready()
        self.accept(self.take())
        self.finish("c")
        self.assertEqual(self.stored(3), [("a", "A"), ("b", "B"), ("c", "C")])
        self.assert_results(*"abc")


if __name__ == "__main__":
    unittest.main()
