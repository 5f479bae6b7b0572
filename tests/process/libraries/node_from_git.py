"""npm installs the TypeScript library from a git URL, by the package.json in the root of the tree."""
import json
import shutil
import subprocess
import unittest
from pathlib import Path

from _libraries import ROOT
from _node_workers import MODULES, NodeTest, Program

USER = """
import { createRequire } from "node:module";
import { Worker } from "kontiki";
import { FakeClient } from "kontiki/testing";

const client = new FakeClient();
const { id } = await client.queue("typed").add("double", 21);
await client.drain(new Worker(client, "typed").handle<number>("double", (job) => 2 * job.data));
console.log(await client.queue("typed").wait(id), createRequire(import.meta.url)("kontiki").Worker === Worker);
"""


class NodeFromGit(NodeTest):
    def test_both_files_describe_one_package(self):
        inner = (ROOT / "clients/typescript/package.json").read_text()
        inner = json.loads(inner.replace('dist/', 'clients/typescript/dist/'))
        outer = json.loads((ROOT / "package.json").read_text())
        for field in {*inner, *outer} - {"description", "private", "type", "files", "scripts", "prettier",
                                         "devDependencies"}:
            self.assertEqual(outer.get(field), inner.get(field), field)

    def test_the_installed_library_works(self):
        source = Path(self.folder, "source")
        shutil.copytree(ROOT / "clients/typescript", source / "clients/typescript",
                        ignore=shutil.ignore_patterns("node_modules", "dist"))
        for name in ("package.json", ".gitignore", "LICENSE"):
            shutil.copy(ROOT / name, source)
        for words in ("init", "add .", "-c user.name=test -c user.email=test@example.org commit --no-gpg-sign -m test"):
            subprocess.run(["git", "-C", source, *words.split()], check=True, capture_output=True)
        Path(self.folder, "package.json").write_text("{}")
        subprocess.run(["npm", "install", "--prefer-offline", "--no-audit", "--no-fund", "--omit=dev",
                        f"git+file://{source}"], cwd=self.folder, check=True, timeout=600)

        self.serve()
        self.save("user.mts", USER)
        Program(self, MODULES / ".bin/tsc", "--strict", "--skipLibCheck", "--module", "nodenext", "--target", "es2025",
                "--typeRoots", MODULES / "@types", "--types", "node", "user.mts").ends()
        self.assertEqual(Program(self, "node", "user.mjs").ends().said(), ["42 true"])
        shutil.copy(ROOT / "clients/typescript/examples/mail.mjs", self.folder)
        self.assertIn("Welcome, ada@example.org (try 1)", Program(self, "node", "mail.mjs", self.url).ends().said())


if __name__ == "__main__":
    unittest.main()
