"""How a program with a TypeScript worker ends."""
import signal
import subprocess
import time
import unittest
from pathlib import Path

from _node_workers import NodeTest


class NodeSignals(NodeTest):
    def job(self, queue, offset=0):
        job = self.http.get(f"/api/queues/{queue}/job?partition=0&offset={offset}")
        return job["outcome"] or (job["state"], job["delivery_count"])

    def check_an_endless_loop_fails_its_job_and_ends_the_process(self):
        self.assertIn("event loop is blocked", self.start("driven", "endlessLoop").ends(-signal.SIGKILL).log())
        self.assertEqual([self.job("endlessLoop", offset) for offset in (0, 1)], [("ready", 1), ("ready", 0)])

    def check_a_web_server_ends_after_its_cleanup(self):
        program = self.start("driven", "webServer").awaits("ready")
        program.terminate()
        self.assertIn("cleaned up", program.ends(-signal.SIGTERM).said())

    def check_a_program_with_a_listener_ends_by_itself(self):
        program = self.start("driven", "ownListener").awaits("ready")
        program.terminate()
        program.ends(0)

    def check_a_second_ctrl_c_gives_the_job_back(self):
        program = self.start("driven", "longJob").awaits("ready")
        program.send_signal(signal.SIGINT)
        program.awaits("Press Ctrl-C again")
        time.sleep(0.6)  # a quicker one counts as npm's copy of the first
        program.send_signal(signal.SIGINT)
        program.ends(-signal.SIGINT)
        self.assertEqual(self.job("longJob"), ("ready", 0))

    def check_no_job_starts_after_sigterm(self):
        self.assertEqual(self.start("driven", "slowHandlers").ends().said(), ["start"])
        self.assertEqual(self.http.get("/api/queues/slowHandlers")["ready"], 19)

    def check_a_log_without_a_reader_ends_no_job(self):
        program = self.start("driven", "closedLog", stderr=subprocess.PIPE).awaits("ready")
        program.stderr.close()
        program.terminate()
        Path(self.folder, "go").touch()
        program.ends()
        self.assertEqual(self.job("closedLog"), "accepted")

    def test_each_end(self):
        self.serve()
        self.together({name: getattr(self, name) for name in vars(NodeSignals) if name.startswith("check_")})


if __name__ == "__main__":
    unittest.main()
