"""pip installs the Python library from a local git URL, by the commands that the manual prints."""
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from _libraries import ROOT

MANUAL = ROOT / "docs/build/libraries.md"


class PythonFromGit(unittest.TestCase):
    def test_the_printed_commands_take_the_printed_url(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        source = folder / "source"
        shutil.copytree(ROOT / "clients/python", source / "clients/python")
        shutil.copy(ROOT / "clients/pyproject.toml", source / "clients")
        for words in ("init", "add .", "-c user.name=test -c user.email=test@example.org commit --no-gpg-sign -m test"):
            subprocess.run(["git", "-C", source, *words.split()], check=True, capture_output=True)
        url = re.search("The URL of a local checkout is `(.*?)`", MANUAL.read_text())[1].replace("/SOURCE", str(source))

        for page in (MANUAL, ROOT / "clients/python/README.md"):
            with self.subTest(page.name):
                printed = re.search("pip install '(.*REPOSITORY_URL.*)'", page.read_text())[1]
                subprocess.run([sys.executable, "-m", "pip", "install", "-q", "-t", folder / page.stem,
                                printed.replace("REPOSITORY_URL", url)], check=True, timeout=300)
                self.assertTrue((folder / page.stem / "kontiki/py.typed").exists())


if __name__ == "__main__":
    unittest.main()
