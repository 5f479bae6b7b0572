"""A part that has passed stays valid until its subject changes."""
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from release_check import PARTS

SCRIPT = Path(__file__).resolve().with_name("release_check.py")
ROOT = SCRIPT.parent.parent
MAKEFILE = "release-check-%:\n\t@echo ran $* $(PIECE) of $(PIECES); test $* != chaos\n"


class ReleaseCheck(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, text in {"Makefile": MAKEFILE, "tests/passed.txt": "# about\n", "src/raft/a": ""}.items():
            self.write(name, text)
        for words in ("init -q", "add .", "-c user.name=a -c user.email=a@example.org commit --no-gpg-sign -qm a"):
            subprocess.run(["git", *words.split()], cwd=self.root, check=True)

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def check(self, *words):
        return subprocess.run([sys.executable, SCRIPT, *words], cwd=self.root, capture_output=True, text=True,
                              env={**os.environ, "MAKEFLAGS": ""})

    def is_due(self, piece):
        return piece in self.check("due").stdout.split()

    def test_only_a_change_of_the_subject_makes_a_part_due_again(self):
        self.assertTrue(self.is_due("explore"))
        self.check("run", "explore")
        self.write("src/http/b", "new")
        self.assertFalse(self.is_due("explore"))
        self.write("src/raft/b", "new")
        self.assertTrue(self.is_due("explore"))

    def test_a_failure_and_a_pass_with_uncommitted_changes_do_not_count(self):
        self.assertNotEqual(self.check("run", "chaos").returncode, 0)
        self.write("src/raft/a", "changed")
        self.assertEqual(self.check("run", "explore").returncode, 0)
        self.assertEqual((self.root / "tests/passed.txt").read_text(), "# about\n")

    def test_the_results_that_a_part_writes_do_not_make_it_due(self):
        self.write("tests/clients/results.json", "{}")
        self.check("run", "clients-2")
        self.assertFalse(self.is_due("clients-2"))

    def test_a_name_stands_for_its_pieces(self):
        self.assertEqual(re.findall("^ran (.*)", self.check("run", "address", "long-2").stdout, re.MULTILINE),
                         ["address-unit 1 of 1", "address-broker 1 of 1", f"long 2 of {PARTS['long'].pieces}"])
        self.assertIn("The parts are: seeds", self.check("run", "nonsense").stderr)

    def test_each_subject_exists_and_each_part_has_its_row(self):
        page = (ROOT / "docs/develop/testing.md").read_text()
        for name, part in PARTS.items():
            self.assertIn(f"\n| `{name}` |", page)
            for path in part.subject.split():
                self.assertTrue("*" in path or (ROOT / path).exists(), f"{name}: {path}")
