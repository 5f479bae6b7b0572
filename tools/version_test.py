"""tools/version.py notices each way in which the version can go wrong."""
import shutil
import tempfile
import unittest
from pathlib import Path

import version

ROOT = Path(__file__).resolve().parent.parent


class Version(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in (*version.COPIES, "src/cli/version.h", "src/metadata/levels.h", "CHANGELOG.md"):
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, self.root / name)

    def replace(self, name, old, new):
        file = self.root / name
        file.write_text(file.read_text().replace(old, new))

    def test_a_new_number_needs_its_copies_and_its_row(self):
        old = version.version_of(self.root)
        self.replace("src/cli/version.h", old, old + "9")
        self.assertEqual(len(version.problems(self.root)), len(version.COPIES) + 1)
        for file, text in version.renewed(self.root).items():
            file.write_text(text)
        self.assertIn(f"\nappVersion: {old}9\n", (self.root / "packaging/chart/Chart.yaml").read_text())
        problem, = version.problems(self.root)
        self.assertIn("CHANGELOG.md has no section", problem)

    def test_version_1_needs_no_new_level(self):
        old = version.version_of(self.root)
        self.replace("src/cli/version.h", old, "1.0.0")
        self.replace("CHANGELOG.md", f"## {old}", "## 1.0.0")
        for file, text in version.renewed(self.root).items():
            file.write_text(text)
        self.assertEqual(version.problems(self.root), [])

    def test_a_new_level_needs_a_new_middle_part(self):
        self.replace("src/metadata/levels.h", "kLevelMax = ", "kLevelMax = 1")
        self.assertIn("needs the middle part", version.problems(self.root)[0])


if __name__ == "__main__":
    unittest.main()
