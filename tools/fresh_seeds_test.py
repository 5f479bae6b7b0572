"""A seed that has failed in CI runs again after the next commit."""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

SCRIPT = Path(__file__).resolve().parent.parent / "tests/sim/fresh_seeds.sh"


class FreshSeeds(unittest.TestCase):
    def commit_and_run(self, failing):
        """The exit code, and the seeds that ran. `failing` is a pattern of the shell."""
        with open(self.root / "changes", "a") as changes:
            changes.write("one more\n")
        (self.root / "simulator").write_text(f"#!/bin/sh\necho $3\ncase $3 in {failing}) exit 1; esac\n")
        (self.root / "simulator").chmod(0o755)
        for words in ("init -q", "add .", "-c user.name=a -c user.email=a@example.org commit --no-gpg-sign -qm a"):
            subprocess.run(["git", *words.split()], cwd=self.root, check=True)
        done = subprocess.run([self.root / SCRIPT.name, self.root / "simulator"], capture_output=True, text=True,
                              env={**os.environ, "XDG_STATE_HOME": str(self.root / ".git/state")}, check=False)
        return done.returncode, [line for line in done.stdout.splitlines() if line.isdigit()]

    def test_a_failed_seed_runs_until_it_passes(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copy(SCRIPT, self.root)
        code, seeds = self.commit_and_run("*007")
        self.assertEqual((bool(code), len(seeds)), (True, 60))
        failed, = (seed for seed in seeds if seed.endswith("007"))

        code, seeds = self.commit_and_run(failed)
        self.assertEqual((bool(code), len(seeds)), (True, 61))

        for count in 61, 60:
            code, seeds = self.commit_and_run("none")
            self.assertEqual((code, len(seeds)), (0, count))
