"""The TypeScript library in esbuild's bundles, under the fake timers of jest and vitest, and on Bun and Deno.

It installs these large packages from npm, so `make test` does not run it.
"""
import os
import shutil
import signal
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "process"))
from _libraries import ROOT  # noqa: E402
from _node_workers import NodeTest, Program  # noqa: E402

TOOLS = ROOT / "tests/ecosystem/node"
MODULES = TOOLS / "node_modules"
OUTCOMES = "timeout,accepted,accepted,accepted"


class NodeTools(NodeTest):
    def setUp(self):
        super().setUp()
        subprocess.run([ROOT / "tests/console/_install.sh", TOOLS], check=True)
        self.serve()
        self.project = Path(self.folder, "project")
        without_modules = shutil.ignore_patterns("node_modules")
        shutil.copytree(TOOLS, self.project, ignore=without_modules)
        shutil.copytree(ROOT / "clients/typescript", self.project / "node_modules/kontiki", ignore=without_modules)
        (self.project / "package.json").write_text('{"dependencies": {"kontiki": "*"}}')
        self.env = {**os.environ, "BROKER_URL": self.url, "OUTCOMES": OUTCOMES, "HOME": self.folder,
                    "TMPDIR": self.folder, "DENO_NO_UPDATE_CHECK": "1", "DO_NOT_TRACK": "1"}

    def do(self, *command):
        return Program(self, *command, cwd=self.project, env=self.env).ends().said()

    def test_esbuild(self):
        bundles = {"cjs": "bundle.cjs", "esm": "bundle.mjs"}
        for format, file in bundles.items():
            self.do(MODULES / ".bin/esbuild", "application.mjs", "--bundle", "--minify", "--platform=node",
                    f"--format={format}", f"--outfile={file}")
        shutil.rmtree(self.project / "node_modules")
        for file in bundles.values():
            self.assertEqual(self.do("node", file), [OUTCOMES])

    def test_jest(self):
        self.do(MODULES / ".bin/jest", "--transform={}", "--no-watchman", "jest.test")

    def test_vitest(self):
        self.do(MODULES / ".bin/vitest", "run", "--globals", "vitest.test")

    def check_runtime(self, *runtime):
        self.assertEqual(self.do(*runtime, "application.mjs"), [OUTCOMES])
        self.run_each("jobs", node=runtime, env=self.env)
        program = self.start("driven", "webServer", node=runtime, env=self.env).awaits("ready")
        program.terminate()
        self.assertIn("cleaned up", program.ends(-signal.SIGTERM).said())

    def test_bun(self):
        self.check_runtime(min(MODULES.glob("@oven/*/bin/bun")), "--no-install")

    def test_deno(self):
        self.check_runtime(min(MODULES.glob("@deno/*/deno")), "run", "--allow-all", "--cached-only")


if __name__ == "__main__":
    unittest.main()
