"""Runs the programs of this folder with the TypeScript library. Each is a function that a module exports."""
import re
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from _cluster import HANG_SECONDS, ProcessTest, wait_until
from _http import Http
from _libraries import ROOT, compile_typescript, link_typescript

HERE = Path(__file__).resolve().parent
MODULES = ROOT / "clients/typescript/node_modules"


def printed(page, heading, language="typescript"):
    section = (ROOT / "docs" / page).read_text().partition(f"# {heading}\n")[2]
    return re.search(f"```{language}\n(.*?)```", section, re.S)[1]


class Program(subprocess.Popen):
    def __init__(self, test, *command, **options):
        folder = Path(tempfile.mkdtemp(dir=test.folder))
        self.out, self.err = folder / "out", folder / "err"
        with open(self.out, "w") as out, open(self.err, "w") as err:
            super().__init__(["setpriv", "--pdeathsig", "KILL", *command],
                             **{"stdout": out, "stderr": err, "cwd": test.folder, **options})
        test.enterContext(self)
        test.addCleanup(self.kill)

    def said(self):
        return self.out.read_text().splitlines()

    def log(self):
        return self.err.read_text()

    def awaits(self, text):
        def has_it():
            has_ended = self.poll() is not None
            is_there = text in self.out.read_text() + self.log()
            assert is_there or not has_ended, f"the program has ended without {text!r}:\n{self.log()}"
            return is_there
        wait_until(f"the program says {text!r}", has_it, HANG_SECONDS, every=0.05)
        return self

    def ends(self, code=0):
        try:
            assert self.wait(2 * HANG_SECONDS) == code, f"the exit code is {self.returncode}"
        except (AssertionError, subprocess.TimeoutExpired) as error:
            error.add_note(self.out.read_text() + self.log())
            raise
        return self


class NodeTest(ProcessTest):
    def setUp(self):
        super().setUp()
        compile_typescript()

    def serve(self, *options):
        broker = self.one_broker(*options)
        self.http, self.url = Http(broker), f"http://{broker.http}"

    def link_with_peers(self):
        link_typescript(self.folder)
        for scope in ("@nestjs", "@opentelemetry", "@types"):
            Path(self.folder, "node_modules", scope).symlink_to(MODULES / scope)

    def save(self, name, text):
        Path(self.folder, name).write_text(text.replace("http://localhost:9094", self.url))

    def start(self, module, name, *arguments, node=("node",), **options):
        """The program's queue has the program's name."""
        return Program(self, *node, HERE / "main.mjs", module, name, self.url, *arguments, **options)

    def together(self, checks):
        """Most checks wait for the worker's own timers."""
        with ThreadPoolExecutor(4) as pool:
            for name, outcome in {name: pool.submit(check) for name, check in checks.items()}.items():
                with self.subTest(name):
                    outcome.result()

    def run_each(self, module, **options):
        """For programs that assert by themselves."""
        names = re.findall(r"^export async function (\w+)", (HERE / f"{module}.mjs").read_text(), re.M)
        self.assertTrue(names)
        self.together({name: lambda name=name: self.start(module, name, **options).ends() for name in names})
