"""In `kontiki queue work`, a bad job harms no other job, and the worker never stands still."""
import ctypes
import os
import signal
import socket
import threading
import unittest
from queue import Queue
from types import SimpleNamespace

from _cluster import HANG_SECONDS, free_ports, wait_until
from _commands import INPUT_OUTPUT
from _slow_link import SlowLink
from _work import HELD, WorkTest, is_running

PTRACE_SEIZE = 0x4206


class HoldingLink(SlowLink):
    """Holds back the answer that has the job `held-job`."""

    def __init__(self) -> None:
        self.holds, self.may_pass = threading.Event(), threading.Event()
        super().__init__(free_ports(1)[0])

    def deliver(self, pieces: Queue, sink: socket.socket) -> None:
        def get() -> tuple[float, bytes] | None:
            piece = pieces.get()
            if piece and b"held-job" in piece[1]:
                self.holds.set()
                self.may_pass.wait()
            return piece
        super().deliver(SimpleNamespace(get=get), sink)


class BadJobs(WorkTest):
    def test_a_crash_fails_only_its_job_and_leaves_no_process(self) -> None:
        self.start(1, queue="jobs --tries 1")
        self.do("produce jobs", stdin=f"{HELD}; echo sound\nulimit -c 0; sleep 300 & echo $! >pids; kill -SEGV $$\n")
        worker = self.spawn("queue work jobs -j 2 -e --exec", 'sh -c "$(cat)"')
        self.await_line(worker, "offset 1 of partition 0: the command exited with 139 (SIGSEGV); that was its last try")
        wait_until("its child has ended", lambda: not is_running(self.lines("pids", 1)[0]))
        self.assertEqual(self.finish(worker), "sound\n")
        (reason,) = self.reasons("dlq.jobs")
        self.assertIn("SIGSEGV", reason)

    def test_an_output_without_a_reader_costs_no_try(self) -> None:
        self.start(1, queue="jobs --tries 1")
        self.do("produce jobs", stdin="a\n")
        for number, command in enumerate(("cat", "/usr/bin/python3 -c 'print(1)'")):
            worker = self.spawn("queue work jobs -e --exec", f"until [ -e {number} ]; do sleep 0.05; done; {command}")
            worker.stdout.close()
            (self.home / str(number)).touch()
            self.assertEqual(worker.wait(HANG_SECONDS), INPUT_OUTPUT)
        self.assertEqual(self.do("queue work jobs -e --exec cat"), "a\n")

    def test_a_timeout_ends_the_whole_group_before_the_next_try(self) -> None:
        self.start(1, queue="jobs --tries 2 --backoff 0")
        self.do("produce jobs", stdin="a\n")
        first = "(trap '' TERM; exec flock lock sleep 300 2>/dev/null) & wait"
        worker = self.spawn("queue work jobs -j 2 -e --job-timeout 2s --exec",
                            f"if [ $KONTIKI_DELIVERY = 1 ]; then {first}; else flock -n lock cat; fi")
        self.assertEqual(self.finish(worker), "a\n")

    def test_a_program_that_stays_missing_fails_its_job(self) -> None:
        self.start(1, queue="jobs --tries 1")
        self.do("produce jobs", stdin="true\n./misspelled\n")
        code, _, err = self.attempt("queue work jobs -e --missing-command-wait 1s --exec sh")
        self.assertEqual(code, 0, err)
        self.assertRegex(err, r"(?s)exited with 127\n.*--missing-command-wait is over")
        (reason,) = self.reasons("dlq.jobs")
        self.assertIn("./misspelled", reason)

    def test_a_worker_whose_commands_are_all_stuck_ends(self) -> None:
        self.start(1)
        self.do("produce jobs", stdin="a\n")
        worker = self.spawn("queue work jobs --lock 3s --exec", "echo $$ >pids; exec sleep 300")
        pid = int(self.lines("pids", 1)[0])
        # A parent learns of the end of a traced process only after its tracer.
        if ctypes.CDLL(None).ptrace(PTRACE_SEIZE, pid, None, None) != 0:
            self.skipTest("needs the permission to trace a process")
        self.addCleanup(os.waitpid, pid, os.WNOHANG)
        self.do("queue purge jobs")
        _, err = worker.communicate(timeout=HANG_SECONDS)
        self.assertEqual(worker.returncode, INPUT_OUTPUT, err)
        self.assertIn("cannot end the command of offset 0", err)


class Starts(WorkTest):
    def hold_a_job(self) -> None:
        """The worker's take has got the job, and its lock ends before the answer arrives."""
        self.link = HoldingLink()
        self.addCleanup(self.link.close)
        (broker,) = self.use(self.one_broker(*self.link.broker_options()))
        self.do("queue create jobs --backoff 0")
        self.do("produce jobs", stdin="held-job\n")
        self.at = ("-b", self.link.address)
        self.worker = self.spawn("queue work jobs -n 1 --lock 1s --exec cat")
        self.use(broker)
        self.assertTrue(self.link.holds.wait(HANG_SECONDS))
        wait_until("the lock ends", lambda: self.ask("queue job show jobs --offset 0")["state"] == "ready")

    def test_a_late_job_that_another_worker_has_done_does_not_start(self) -> None:
        self.hold_a_job()
        self.assertEqual(self.do("queue work jobs -n 1 --exec cat"), "held-job\n")
        self.link.may_pass.set()
        self.do("produce jobs", stdin="next\n")
        self.assertEqual(self.finish(self.worker), "next\n")

    def test_a_late_job_that_is_still_free_starts(self) -> None:
        self.hold_a_job()
        self.link.may_pass.set()
        self.assertEqual(self.finish(self.worker), "held-job\n")

    def test_a_silent_first_address_does_not_stop_the_worker(self) -> None:
        self.start(1)
        self.do("produce jobs", stdin="a\n")
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.at = ("-b", f"127.0.0.1:{silent.getsockname()[1]},{self.at[1]}")
        self.assertEqual(self.attempt("queue work jobs -n 1 --exec cat"), (0, "a\n", ""))


class Stops(WorkTest):
    def interrupt_twice(self, is_broker_frozen: bool) -> None:
        (broker,) = self.start(1, queue="jobs --tries 1 --lock 1h")
        self.do("produce jobs", stdin="a\nb\n")
        worker = self.spawn("queue work jobs --exec", "sleep 300 & echo $! >pids; wait")
        self.await_line(worker, "the worker has started on 'jobs', with --jobs 1")
        (pid,) = self.lines("pids", 1)
        if is_broker_frozen:
            broker.pause()
        worker.send_signal(signal.SIGINT)
        self.await_line(worker, "waiting for 1 running job")
        worker.send_signal(signal.SIGINT)
        self.await_line(worker, "the worker has stopped")
        self.assertEqual(worker.wait(HANG_SECONDS), -signal.SIGINT)
        wait_until("the command has ended", lambda: not is_running(pid))
        broker.resume()

    def test_a_second_signal_gives_the_job_back(self) -> None:
        self.interrupt_twice(is_broker_frozen=False)
        self.assertEqual(self.do("queue work jobs -e --exec", "echo $(cat)$KONTIKI_DELIVERY"), "a1\nb1\n")

    def test_a_second_signal_waits_for_no_frozen_broker(self) -> None:
        self.interrupt_twice(is_broker_frozen=True)


if __name__ == "__main__":
    unittest.main()
