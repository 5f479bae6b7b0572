"""The packages of `make libraries` install outside the tree. Their examples run there, on their own fixtures."""
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from _cluster import BROKER
from _libraries import ROOT

WELCOMES = ["Welcome, ada@example.org (try 1)", "Welcome, busy@example.org (try 2)",
            "Welcome, grace@example.org (try 1)"]
PYTHON_TEST = """
import subprocess, sys
from kontiki.testing import start_broker
with start_broker(args=sys.argv[1:]) as broker:
    broker.client.queue("first").ensure()
    subprocess.run([sys.executable, "mail.py", broker.url], check=True)
"""
NODE_TEST = """
require("kontiki/testing").startBroker({ args: process.argv.slice(1) }).then(async (broker) => {
  require("assert")(broker.client instanceof (await import("kontiki")).Client);
  await broker.client.queue("first").ensure();
  require("child_process").execFileSync("node", ["mail.mjs", broker.url], { stdio: "inherit" });
  await broker.stop();
});
"""


class LibraryPackages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.packages = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        subprocess.run([ROOT / "tools/libraries.sh", "pack", cls.packages], check=True)

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def do(self, *command, code=0, program=os.path.abspath(BROKER)):
        # A fixture must keep the user's settings from its broker, which would refuse this one.
        variables = {"KONTIKI": program, "KONTIKI_NODE_ID": "none", "TMPDIR": self.folder, "PYTHONPATH": "installed"}
        done = subprocess.run(command, cwd=self.folder, env={**os.environ, **variables}, capture_output=True, text=True,
                              timeout=300)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stderr if code else done.stdout

    def pip_install(self, source):
        self.do(sys.executable, "-m", "pip", "install", "-t", "installed", source)
        self.assertTrue((self.folder / "installed/kontiki/py.typed").exists())

    def runs_on_the_fixture(self, example, *test):
        shutil.copy(ROOT / "clients" / example, self.folder)
        self.assertEqual(sorted(re.findall("Welcome.*", self.do(*test))), WELCOMES)
        self.assertIn("--no-such-flag", self.do(*test, "--no-such-flag", code=1))
        self.assertIn("Install Kontiki", self.do(*test, code=1, program="./missing"))
        self.assertEqual(list(self.folder.glob("kontiki-*")), [])

    def test_the_wheel(self):
        self.pip_install(*self.packages.glob("kontiki_queue-*.whl"))
        self.runs_on_the_fixture("python/examples/mail.py", sys.executable, "-c", PYTHON_TEST)

    def test_python_from_git(self):
        shutil.copytree(ROOT / "clients/python", self.folder / "source/clients/python")
        shutil.copy(ROOT / "clients/pyproject.toml", self.folder / "source/clients")
        for words in ("init", "add .", "-c user.name=test -c user.email=test@example.org commit --no-gpg-sign -m test"):
            self.do("git", "-C", "source", *words.split())
        for name, folder in (("kontiki-queue", "clients"), ("kontiki", "clients/python")):
            self.pip_install(f"{name} @ git+file://localhost{self.folder}/source#subdirectory={folder}")
            self.do(sys.executable, "-c", "from kontiki import Worker")
            shutil.rmtree(self.folder / "installed")

    def test_the_npm_archive(self):
        (self.folder / "package.json").write_text("{}")
        self.do("npm", "install", "--offline", "--no-audit", "--no-fund", *self.packages.glob("*.tgz"))
        self.runs_on_the_fixture("typescript/examples/mail.mjs", "node", "-e", NODE_TEST, "--")
        readme = (self.folder / "node_modules/kontiki/README.md").read_text()
        (self.folder / "readme.mts").write_text(re.search("```typescript\n(.*?)```", readme, re.S)[1])
        self.do(ROOT / "clients/typescript/node_modules/.bin/tsc", "--strict", "--noEmit", "--skipDefaultLibCheck",
                "--module", "node16", "readme.mts")


if __name__ == "__main__":
    unittest.main()
