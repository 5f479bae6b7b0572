"""A result of clang-tidy is reused only for the same inputs."""
import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SETTINGS = "{Checks: '-*,%s', WarningsAsErrors: '*', HeaderFilterRegex: '.*'}"


class ReusedResults(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def check(self, clone, header="int* p = 0;  // NOLINT\n", flags="", checks="modernize-use-nullptr"):
        root = self.folder / clone
        root.mkdir()
        (root / "a.h").write_text(header)
        (root / "a.cc").write_text('#include "a.h"\ntypedef int I;\n#ifdef MORE\nint* q = 0;\n#endif\n')
        (root / ".clang-tidy").write_text(SETTINGS % checks)
        entry = {"directory": str(root), "file": f"{root}/a.cc", "command": f"clang++-22 {flags} -c {root}/a.cc"}
        (root / "compile_commands.json").write_text(json.dumps([entry]))
        done = subprocess.run([sys.executable, Path(__file__).resolve().with_name("clang_tidy.py"), ".", "1", "a.cc"],
                              cwd=root, env={**os.environ, "XDG_CACHE_HOME": str(self.folder)}, capture_output=True)
        return done.returncode, b"1 of 1 files have passed" in done.stdout

    def test_each_input_counts(self):
        self.assertEqual(self.check("first"), (0, False))
        self.assertEqual(self.check("same"), (0, True))
        self.assertEqual(self.check("comment", header="int* p = 0;\n"), (1, False))
        self.assertEqual(self.check("comment_again", header="int* p = 0;\n"), (1, False))
        self.assertEqual(self.check("flag", flags="-DMORE"), (1, False))
        self.assertEqual(self.check("setting", checks="modernize-use-using"), (1, False))
        self.assertEqual(self.check("missing", header='#include "gone.h"\n'), (1, False))
