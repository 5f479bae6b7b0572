"""A child of a Python worker that times out or crashes ends with all programs of its session."""
import subprocess
import sys
import unittest
from pathlib import Path

from _cluster import HANG_SECONDS, ProcessTest, die_with_parent
from _libraries.python import kontiki

WORKER = """
import os, subprocess, sys, time
sys.path.insert(0, sys.argv[2])
import kontiki

def export(job):
    # The program `timeout` has a process group of its own.
    script = f"flock -w 5 {job.data}.lock sh -c 'echo alone; exec sleep 40' || echo beside"
    program = subprocess.Popen(["timeout", "60", "sh", "-c", script], stdout=subprocess.PIPE, text=True)
    seen = program.stdout.readline().strip()
    if job.attempt == 2:
        program.terminate()
        print(job.data, seen, flush=True)
        worker.stop()
    elif job.data == "crash":
        os._exit(1)
    else:
        time.sleep(60)

worker = kontiki.Worker(kontiki.Client([sys.argv[1]]), "q", processes=1, start_method="fork")
worker.handle("export", export, timeout=7)
worker.run()
"""


class PythonSessions(ProcessTest):
    def test_a_program_with_its_own_process_group_does_not_run_beside_the_retry(self):
        url = f"http://{self.one_broker().http}"
        queue = self.enterContext(kontiki.Client([url])).queue("q")
        queue.ensure(backoff_ms=0)
        for end in ("crash", "timeout"):
            queue.add("export", end)
            done = subprocess.run([sys.executable, "-B", "-c", WORKER, url, Path(kontiki.__file__).parents[1]],
                                  cwd=self.folder, text=True, stdout=subprocess.PIPE, timeout=HANG_SECONDS, check=True,
                                  preexec_fn=die_with_parent)
            self.assertEqual(done.stdout, f"{end} alone\n")


if __name__ == "__main__":
    unittest.main()
