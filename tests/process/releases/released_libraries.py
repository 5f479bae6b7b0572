"""The libraries of a release work with today's broker. They play the situations that they were released with."""
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
FILES = ("clients", "tests/process", "tests/console/_install.sh", "tools/libraries.sh")


class ReleasedLibraries(unittest.TestCase):
    def play(self, release, script="libraries.py"):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="kontiki-test-"))
        packed = subprocess.run(["git", "-C", ROOT, "archive", release, *FILES], stdout=subprocess.PIPE, check=False)
        self.assertEqual(packed.returncode, 0, f"this clone lacks {release}; run: git fetch --unshallow")
        subprocess.run(["tar", "-x", "-C", folder], input=packed.stdout, check=True)
        # The release's own helpers choose its libraries. Today's helpers would choose today's.
        variables = {**os.environ, "PYTHONPATH": f"{folder}/tests/process"}
        subprocess.run([sys.executable, "-B", f"{folder}/tests/process/{script}"], env=variables, check=True)

    def test_ad3dc72(self):
        self.play("ad3dc72")

    def test_3eab2f77(self):
        self.play("3eab2f77")

    def test_898ab7b0(self):
        self.play("898ab7b0", "libraries/libraries.py")


if __name__ == "__main__":
    unittest.main()
