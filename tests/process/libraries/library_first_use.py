"""The test of docs/build/python.md runs as it is printed, and a newcomer's slips get clear errors."""
import os
import re
import subprocess
import sys
import tempfile
import unittest

from _cluster import BROKER, HANG_SECONDS
from _libraries import ROOT, WITH_PYTHON_LIBRARY

PYTHON_SLIPS = """
import contextlib, unittest
raises = unittest.TestCase().assertRaisesRegex
with contextlib.contextmanager(client)() as real:
    test_welcome(real)
    queue = real.queue("mail")
    added = queue.add("welcome", {})
    raises(TypeError, "result of add", queue.wait, added.offset)
    raises(TypeError, "id of a job", queue.cancel, added.offset)
    raises(TypeError, "id of a job", queue.get, None)
    raises(TypeError, "name of a queue", kontiki.Worker, real, [queue])
    raises(ValueError, "as a list", kontiki.Client, "https://a,https://b")
    worker = kontiki.Worker(real, ["mail"])
    worker.handle("welcome", lambda job: worker.stop() or job.data["to"])
    worker.run()
    raises(kontiki.JobFailed, "KeyError: 'to'", queue.wait, added)
"""


def printed(language):
    section = (ROOT / f"docs/build/{language}.md").read_text().partition("## Test with a real broker")[2]
    return re.search(f"```{language}\n(.*?)```", section, re.S)[1]


class LibraryFirstUse(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())

    def do(self, *command):
        done = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, timeout=HANG_SECONDS,
                              env={**WITH_PYTHON_LIBRARY, "KONTIKI": os.path.abspath(BROKER)})
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_python(self):
        without_pytest = re.sub(".*pytest.*", "", printed("python"))
        self.do(sys.executable, "-c", without_pytest + PYTHON_SLIPS)


if __name__ == "__main__":
    unittest.main()
