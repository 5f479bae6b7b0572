"""The rig of the tests with Node's frameworks. They install the packed library outside the checkout."""
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / folder) for folder in ("tests/process", "tools", "bench")]
from _node_workers import NodeTest  # noqa: E402


class ProjectTest(NodeTest):
    project = ROOT / "tests/ecosystem/applications"

    def setUp(self):
        super().setUp()
        shutil.copytree(self.project, self.folder, dirs_exist_ok=True, ignore=shutil.ignore_patterns("node_modules"))
        subprocess.run([ROOT / "tools/libraries.sh", "pack", self.folder], check=True, stdout=subprocess.DEVNULL)
        subprocess.run(["npm", "install", "--prefer-offline", "--ignore-scripts", "--no-audit", "--no-fund",
                        "--loglevel=error", *Path(self.folder).glob("*.tgz")], cwd=self.folder, check=True)
        self.serve()
