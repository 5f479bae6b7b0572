"""The Python library of this tree, for tests that call it themselves, and the manual's programs for it.

Debian's Python is too old for the library. So a script that imports this module starts again with `python3`.
One that needs Debian's clients uses remote.py.
"""
import importlib
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from _cluster import HANG_SECONDS, ProcessTest, die_with_parent

from . import ROOT, WITH_PYTHON_LIBRARY
from .scene import until

if not os.path.samefile(sys.executable, shutil.which("python3")) and sys.version_info < (3, 15):
    os.execvp("python3", ["python3", *sys.orig_argv[1:]])

sys.path.insert(0, WITH_PYTHON_LIBRARY["PYTHONPATH"])
kontiki = importlib.import_module("kontiki")
FakeClient = importlib.import_module("kontiki.testing").FakeClient


def recipe(page, word):
    blocks = re.findall("```python\n(.*?)```", (ROOT / "docs/build" / page).read_text(), re.S)
    return next(block for block in blocks if word in block)


class Program(subprocess.Popen):
    def __init__(self, command, folder, variables):
        with tempfile.NamedTemporaryFile(dir=folder, suffix=".out", delete=False) as log:
            self.log = Path(log.name)
            super().__init__(command, cwd=folder, env=variables, stdout=log, stderr=log, preexec_fn=die_with_parent)

    def logs(self, text):
        until(f"the log has {text!r}", lambda: text in self.log.read_text() or self.poll() is not None)
        assert text in self.log.read_text(), f"the program has ended without {text!r}"

    def ends(self, code=0):
        assert self.wait(3 * HANG_SECONDS) == code, f"{self.returncode}: {self.log.read_text()[-6000:]}"
        return self.log.read_text()


class PythonTest(ProcessTest):
    """One broker, a client, and Python programs in the test's folder."""

    python, variables = sys.executable, WITH_PYTHON_LIBRARY

    def setUp(self):
        super().setUp()
        [self.broker] = self.cluster(1)
        self.url = f"http://{self.broker.http}"
        self.library = self.enterContext(kontiki.Client(self.url))

    def save(self, name, text, mode="w"):
        with Path(self.folder, name).open(mode) as file:
            file.write(text.replace("http://localhost:9094", self.url))

    def program(self, *words, **variables):
        program = Program([self.python, *words], self.folder, {**self.variables, "KONTIKI_URL": self.url, **variables})
        self.addCleanup(lambda: self.has_failed() and print(*words, program.log.read_text()[-2000:], file=sys.stderr))
        self.addCleanup(self.enterContext(program).kill)
        return program
