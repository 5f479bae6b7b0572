"""The tests of docs/build/libraries.md run as they are printed, and a newcomer's slips get clear errors."""
import os
import re
import subprocess
import sys
import tempfile
import unittest

from _cluster import BROKER, HANG_SECONDS
from _libraries import ROOT, WITH_PYTHON_LIBRARY, link_typescript

SECTION = (ROOT / "docs/build/libraries.md").read_text().partition("## Test with a real broker")[2]
PYTHON_SLIPS = """
import contextlib, unittest
raises = unittest.TestCase().assertRaisesRegex
with contextlib.contextmanager(client)() as real:
    test_welcome(real)
    queue = real.queue("mail")
    added = queue.add("welcome", {})
    raises(TypeError, "result of add", queue.wait, added.id)
    raises(TypeError, "id of a job", queue.cancel, added)
    raises(TypeError, "id of a job", queue.get, None)
    raises(TypeError, "name of a queue", kontiki.Worker, real, [queue])
    raises(ValueError, "as a list", kontiki.Client, "https://a,https://b")
    worker = kontiki.Worker(real, ["mail"])
    worker.handle("welcome", lambda job: worker.stop() or job.data["to"])
    worker.run()
    raises(kontiki.JobFailed, "'to' .KeyError.", queue.wait, added)
"""
NODE_SLIPS = """
import { Client } from "kontiki";
test("slips", async () => {
  const queue = broker.client.queue("mail");
  await assert.rejects(queue.wait("id"), /result of add/);
  await assert.rejects(queue.cancel({}), /id of a job/);
  await assert.rejects(queue.get(undefined), /id of a job/);
  await assert.rejects(queue.ensure(7), /as an object/);
  assert.throws(() => new Client("https://a,https://b"), /as a list/);
});
"""


def printed(language):
    return re.search(f"```{language}\n(.*?)```", SECTION, re.S)[1]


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

    def test_typescript(self):
        link_typescript(self.folder)
        self.assertIn("pass 2", self.do("node", "--input-type=module", "-e", printed("typescript") + NODE_SLIPS))


if __name__ == "__main__":
    unittest.main()
