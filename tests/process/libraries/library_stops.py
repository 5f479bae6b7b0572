"""Running jobs get their grace without a fork server, and a process that outlives its worker says why."""
import os
import signal
import unittest
from pathlib import Path

from _cluster import HANG_SECONDS
from _libraries.scene import play, same
from _node_workers import NodeTest

NOTICE = r"has stopped\.\n.*The process still runs, because .* It ends in 3\d\d\d s\. Press Ctrl-C to end it now\.\n"


def jobs_outlive_the_fork_server(scene):
    scene.create(tries=1)
    scene.add("hold", sound=None, killed=None)
    worker = scene.worker(concurrency=3, grace=3600)
    worker.awaits("start", 2)
    child = worker.awaits("start", id="killed")["pid"]
    fork_server = int(Path(f"/proc/{child}/stat").read_text().rpartition(")")[2].split()[1])
    os.kill(fork_server, signal.SIGTERM)
    worker.process.terminate()
    worker.logs("is stopping")
    os.kill(child, signal.SIGKILL)
    assert "lost with the fork server" in scene.job("killed", state="dead")["last_error"]
    scene.open("sound")
    same(worker.ends(), {})
    same(scene.job("sound")["outcome"], "accepted")


def a_lingering_program_says_why_and_ends_at_ctrl_c(scene):
    scene.create()
    worker = scene.worker(has_server=True, grace=3600)
    worker.logs("has started")
    worker.process.send_signal(signal.SIGINT)
    worker.logs("to end it now")
    worker.process.send_signal(signal.SIGINT)
    worker.process.wait(HANG_SECONDS)
    scene.test.assertRegex(scene.outputs(), NOTICE)


class LibraryStops(NodeTest):
    def test_python(self):
        signal.signal(signal.SIGINT, signal.default_int_handler)  # a shell's background job passes on SIG_IGN
        self.serve()
        self.urls = [self.url]
        play(self, [(jobs_outlive_the_fork_server, "forkserver"),
                    (a_lingering_program_says_why_and_ends_at_ctrl_c, "threads")], at_once=2)

    def test_a_lingering_node_program_says_why_and_ends_at_ctrl_c(self):
        self.serve()
        program = self.start("driven", "webServer", "3600000").awaits("ready")
        program.send_signal(signal.SIGINT)
        program.awaits("to end it now").send_signal(signal.SIGINT)
        self.assertRegex(program.ends(-signal.SIGINT).log(), NOTICE)


if __name__ == "__main__":
    unittest.main()
