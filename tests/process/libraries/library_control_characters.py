"""The logs of both libraries pass no control character of users' text to a terminal."""
import subprocess
import sys
import unittest

from _cluster import HANG_SECONDS
from _libraries import link_typescript
from _libraries.python import PythonTest

TEXT = "<\x1b[31m\x07\r\x7f\x9b2J>"
CONTROLS = r"[\x00-\x08\x0b-\x1f\x7f-\x9f]"

PYTHON = """
import kontiki

def fail(job):
    raise ValueError(job.data) from KeyError(job.name)

def listen(job, error, is_dead):
    raise error

worker = kontiki.Worker(kontiki.Client("http://localhost:9094"), "q", burst=True)
worker.handle("*", fail)
worker.on("failed", listen)
worker.run()
"""
NODE = """
import { Client, Worker } from "kontiki";

const client = new Client("http://localhost:9094");
const worker = new Worker(client, "q", { burst: true }).handle("*", (job) => {
    throw new Error(job.data, { cause: new Error(job.name) });
});
worker.on("failed", (job, error) => Promise.reject(error));
await worker.run();
await client.close();
"""


class ControlCharacters(PythonTest):
    def log_of(self, program, file, text):
        queue = self.library.queue("q")
        queue.ensure(tries=1, batches=True)
        queue.add(TEXT, f"{TEXT}\n{TEXT}", id=TEXT)
        self.save(file, text)
        log = subprocess.run([program, file, TEXT], cwd=self.folder, env=self.variables, capture_output=True,
                             timeout=HANG_SECONDS, check=True).stderr.decode()
        self.assertNotRegex(log, CONTROLS)
        self.assertRegex(log, "(?s)listener.*has failed")
        # The stored error is exact.
        self.assertIn("\x1b[31m", next(iter(queue.jobs("dead")))["last_error"])
        return log

    def test_python(self):
        self.assertRegex(self.log_of(sys.executable, "worker.py", PYTHON), r"\n  File .*\n.*\nValueError: <\\x1b\[31m")

    def test_node(self):
        link_typescript(self.folder)
        self.assertRegex(self.log_of("node", "worker.mjs", NODE), r"is dead after try 1: .*<\\x1B\[31m")


if __name__ == "__main__":
    unittest.main()
