"""Runs the tutorials and the examples of the manual as they are printed, and compares their output with the page's.

KONTIKI_REWRITE=1 writes an output that differs into its page. _transcript.py describes the form of a page.
"""
import contextlib
import functools
import os
import re
import sys
import tempfile
import unittest
from pathlib import Path

from _cluster import HANG_SECONDS, KONTIKI, ProcessTest, free_ports, wait_until
from _libraries import ROOT, WITH_PYTHON_LIBRARY, link_typescript
from _transcript import CONSOLE, FILE, Shell, steps_of

sys.path.append(str(ROOT / "tests/clients"))
import _pypi  # noqa: E402

DOCS = ROOT / "docs"
REWRITE = os.environ.get("KONTIKI_REWRITE") == "1"
ADDRESS = re.compile(r"(localhost|127\.0\.0\.1):\d+")
# These commands change nothing. They show a state that the brokers reach by themselves, a moment after its cause.
OBSERVERS = ("kontiki cluster health", "kontiki dlq list", "kontiki queue list", "kontiki queue job list")


def readdressed(text, addresses):
    return ADDRESS.sub(lambda found: addresses.get(found[0], found[0]), text)


class PageTest(ProcessTest):
    @functools.cached_property
    def readers_broker(self):
        return self.one_broker("--shards", "1", "--group.initial.rebalance.delay.ms", "0")

    def open_shell(self, page):
        """The page's addresses become free ones. A page that starts no broker gets the test's."""
        home = Path(tempfile.mkdtemp(dir=self.folder))
        (home / "kontiki").symlink_to(Path(KONTIKI).resolve())
        variables = {"PATH": f"{home}:{_pypi.python().parent}:{os.environ['PATH']}", "XDG_CONFIG_HOME": str(home),
                     "KONTIKI_SHARDS": "1", "no_proxy": "*", "PYTHONPATH": WITH_PYTHON_LIBRARY["PYTHONPATH"],
                     "PYTHONDONTWRITEBYTECODE": "1"}
        if "$ kontiki server" in page:
            printed = {found[0] for found in ADDRESS.finditer(page)}
            self.real = {one: f"localhost:{port}" for one, port in zip(printed, free_ports(len(printed)))}
        else:
            broker = self.readers_broker
            self.real = {"localhost:9092": broker.kafka, "localhost:9094": broker.http}
            (home / "client.conf").write_text(f"bootstrap.servers={broker.kafka}\n")
            variables["KONTIKI_CLIENT_CONFIG"] = str(home / "client.conf")
        if "$ node " in page:
            link_typescript(home)
        for name, text in FILE.findall(page):
            (home / name).write_text(readdressed(text, self.real))
        self.shell = Shell(home, variables)
        self.addCleanup(self.shell.close)

    def output_of(self, step):
        printed = {real: one for one, real in self.real.items()}
        outputs = []

        def has_output():
            outputs.append(readdressed(self.shell.run(readdressed(step.command, self.real)), printed))
            return step.shows(outputs[-1])
        if not has_output() and step.command.startswith(OBSERVERS):
            with contextlib.suppress(AssertionError):  # the caller reports the difference
                wait_until("the state is reached", has_output, 5 if REWRITE else HANG_SECONDS, every=1)
        return step.as_shown(outputs[-1])

    def follow(self, path):
        page = path.read_text()
        self.open_shell(page)
        steps = steps_of(page)
        self.assertTrue(steps, f"{path} has a console block without a command")
        changes = []
        for step in steps:
            output = self.output_of(step)
            if step.shows(output):
                continue
            if not REWRITE:
                self.fail(f"{path}: `{step.command}` printed\n{output}but the page shows\n{step.output}"
                          "If the new output is right, run this test with KONTIKI_REWRITE=1.")
            changes.append((*step.span, output))
        for start, end, output in reversed(changes):
            page = page[:start] + output + page[end:]
        if changes:
            path.write_text(page)


class Tutorials(PageTest):
    """Each page by itself."""


for found in DOCS.rglob("*.md"):
    if CONSOLE.search(found.read_text()):
        setattr(Tutorials, f"test_{found.parent.name}_{found.stem}", lambda self, path=found: self.follow(path))

if __name__ == "__main__":
    unittest.main()
