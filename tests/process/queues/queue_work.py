"""The worker of `kontiki queue work` and `kontiki consume --share`: its commands, its locks and its groups."""
import os
import signal
import subprocess
import unittest

from _cluster import KONTIKI, die_with_parent, wait_until
from _commands import NOT_FOUND, REFUSED, USAGE
from _work import HELD, WorkTest, is_running


class Commands(WorkTest):
    def test_several_run_at_once_and_ctrl_c_lets_them_finish(self):
        self.start(1)
        self.do("produce jobs", stdin="a\nb\nc\nd\n")
        worker = subprocess.Popen([KONTIKI, "queue", "work", "jobs", "-j", "3", "--exec", HELD, *self.at], text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.PIPE, cwd=self.folder,
                                  start_new_session=True, preexec_fn=die_with_parent)
        self.addCleanup(self.end_process, worker)
        self.lines("begun", 3)
        os.killpg(worker.pid, signal.SIGINT)  # as a terminal does
        self.await_line(worker, "waiting for 3 running jobs")
        self.assertEqual(sorted(self.finish(worker).split()), ["a", "b", "c"])
        self.assertEqual(self.do("queue work jobs -e --exec", "cat; echo $KONTIKI_DELIVERY"), "d\n1\n")

    def test_a_killed_worker_takes_its_grandchildren_along_and_frees_its_job(self):
        self.start(1, queue="jobs --lock 1h --backoff 0")
        self.do("produce jobs", stdin="a\n")
        worker = self.spawn("queue work jobs --exec", "sleep 300 & echo $$ $! >pids; wait")
        pids = self.lines("pids", 2)
        worker.kill()
        wait_until("the command has ended", lambda: not any(map(is_running, pids)))
        self.assertEqual(self.do("queue work jobs -e --exec", "echo $KONTIKI_DELIVERY"), "2\n")

    def test_a_lost_lock_ends_the_command(self):
        self.start(1)
        self.do("produce jobs", stdin="a\n")
        worker = self.spawn("queue work jobs --lock 1s --exec", "sleep 300 & echo $! >pids; wait")
        pids = self.lines("pids", 1)
        self.do("queue purge jobs")
        self.await_line(worker, "ended the command of offset 0")
        wait_until("the command has ended", lambda: not is_running(pids[0]))

    def test_a_lock_of_zero_still_keeps_a_running_job(self):
        self.start(1, queue="jobs --set queue.lock.ms=0")
        self.do("produce jobs", stdin="a\n")
        self.assertEqual(self.do("queue work jobs -j 2 -n 2 -e --exec", "sleep 1; echo $KONTIKI_DELIVERY"), "1\n")

    def test_the_last_line_and_a_timeout_are_reasons(self):
        self.start(1, queue="jobs --tries 1")
        self.do("produce jobs", stdin="echo a >&2; echo no such user >&2; exit 65\nexit 3\nsleep 300\n")
        code, _, err = self.attempt("queue work jobs -e --job-timeout 2s --exec sh")
        self.assertEqual(code, 0, err)
        self.assertIn("a\nno such user\nkontiki: rejected offset 0", err)
        self.assertEqual(self.reasons("dlq.jobs"),
                         ["no such user", "the command exited with 3", "the command ran longer than --job-timeout"])

    def test_a_missing_command_costs_no_try(self):
        self.start(1, queue="jobs --tries 1")
        self.do("produce jobs", stdin="a\nb\n")
        self.fails("queue work jobs --exec ./missing", USAGE, "cannot run the command")
        script = self.home / "work"
        script.write_text('#!/bin/sh\nchmod -x "$0"; echo "$(cat)$KONTIKI_DELIVERY"\n')
        script.chmod(0o755)
        worker = self.spawn("queue work jobs -e --exec ./work")
        self.await_line(worker, "exited with 126")
        script.chmod(0o755)
        self.assertEqual(self.finish(worker).split(), ["b1", "a1"])  # the first worker gave a back

    def test_queues_are_served_in_their_order_or_by_weight(self):
        self.start(1)
        self.do("queue create urgent")
        for queue in "jobs", "urgent":
            self.do(f"produce {queue}", stdin=f"{queue}\n" * 200)
        self.assertEqual(set(self.do("queue work urgent jobs -n 20 --exec cat").split()), {"urgent"})
        served = self.do("queue work urgent,jobs:3 -n 120 --exec cat").split()
        self.assertTrue(0 < served.count("urgent") < 60, served)
        self.fails("queue work jobs:0 --exec cat", USAGE, "weight from 1")
        self.fails("queue work jobs --lock 10ms --exec cat", USAGE, "from 1s to 12h")
        self.fails("queue work dlq.jobs --exec cat", NOT_FOUND, "queue")


class Locks(WorkTest):
    def assert_keeps_its_job(self, worker, broker):
        """Another worker waits for the job for longer than a lock lasts."""
        self.use(broker)
        rival = self.spawn("queue work jobs --exec", HELD)
        with self.assertRaises(subprocess.TimeoutExpired):
            rival.wait(timeout=6)
        self.assertEqual(self.lines("begun", 1), ["1"])
        self.assertEqual(self.finish(worker), "a\n")

    def test_renewals_follow_a_leader_that_hangs(self):
        brokers = self.start(1, 2, 3, queue="jobs --lock 4s --backoff 0")
        self.do("produce jobs", stdin="a\n")
        leader = self.leader_of(brokers, "jobs")
        others = [one for one in brokers if one is not leader]
        self.use(leader, *others)
        worker = self.spawn("queue work jobs -n 1 --exec", HELD)
        self.lines("begun", 1)
        leader.pause()
        wait_until("another broker leads", lambda: self.leader_of(others, "jobs") in others)
        self.assert_keeps_its_job(worker, others[0])

    def test_renewals_go_on_after_an_outage(self):
        (broker,) = self.start(1, queue="jobs --lock 3s --backoff 0")
        self.do("produce jobs", stdin="a\n")
        worker = self.spawn("queue work jobs -j 2 -n 2 --exec", HELD)
        self.lines("begun", 1)
        broker.kill()
        self.await_line(worker, "still waiting")
        broker.start()
        broker.wait_ready()
        worker.terminate()
        self.assert_keeps_its_job(worker, broker)


class Groups(WorkTest):
    def test_a_new_group_runs_committed_jobs_and_has_dead_letters(self):
        self.start(1)
        self.begin_transaction("x", "t", "aborted").abort_transaction()
        self.begin_transaction("x", "t", "committed").commit_transaction()
        self.assertEqual(set(self.do("consume t --share g -e --exec", "cat; echo away >&2; exit 1").split()),
                         {"committed"})
        self.assertEqual((self.values("dlq.g"), self.reasons("dlq.g")), (["committed"], ["away"]))

    def test_a_user_without_the_rights_for_that_is_refused(self):
        self.use_secured_broker()
        self.do("produce t", stdin="a\n")
        self.do("group alter g --set share.auto.offset.reset=earliest")
        self.do("user add bob", stdin="builder\n")
        self.do("acl allow bob read describe-configs --topic t --group g")
        self.log_in("bob", "builder")
        self.fails("consume t --share g -e --exec cat", REFUSED, "kontiki group create g --topic t")
        self.log_in("admin", "secret")
        self.do("group create g --topic t")
        self.log_in("bob", "builder")
        self.assertEqual(self.do("consume t --share g -e --exec cat"), "a\n")

    def test_from_holds_for_a_further_topic_or_is_refused(self):
        self.start(1)
        for topic in "mail", "sms", "fax":
            self.do(f"produce {topic}", stdin="old\n")
        self.assertEqual(self.values("mail --share g --from end"), [])
        self.assertEqual(self.values("sms --share g --from beginning"), ["old"])
        self.spawn("consume mail --at-most-once --share g")
        wait_until("the group has a member", lambda: self.ask("group describe g")[0]["members"])
        self.fails("consume fax --at-most-once --share g --from beginning -e", REFUSED, "--from cannot move it")

    def test_a_missing_dead_letter_topic_is_named(self):
        self.start(1)
        self.do("produce t", stdin="a\n")
        self.assertEqual(self.values("t --share g"), ["a"])
        self.do("topic delete dlq.g --force")
        self.do("produce t", stdin="b\n")
        worker = self.spawn("consume t --share g -e --exec", "exit 65")
        self.await_line(worker, "the dead-letter topic 'dlq.g' does not exist")
        self.do("topic create dlq.g -c errors.deadletterqueue.group.enable=true")
        self.finish(worker)


if __name__ == "__main__":
    unittest.main()
