"""Binary, package and metric show one version, apt sees an upgrade, and the symbols of a package are kept."""
import os
import re
import sys
import unittest
from pathlib import Path

from _packages import PACKAGING, TESTS, run
from _cluster import KONTIKI, ProcessTest

sys.path.insert(0, str(TESTS.parent / "tools"))

from version import version_of  # noqa: E402  (its folder has to be known first)

VERSION = version_of(TESTS.parent)
LATE_RELEASED_PACKAGE = "0.1.0+99991231235959.ffffffffff~debian13"


class Versions(ProcessTest):
    def test_the_binary_and_its_metric_show_the_version(self):
        self.assertEqual(run(KONTIKI, "--version").split()[1], VERSION)
        self.assertIn(f'kontiki_build_info{{version="{VERSION}"}} 1', self.one_broker().get("/metrics")[1])

    def test_the_package_is_an_upgrade_and_its_symbols_are_kept(self):
        quickly = {**os.environ, "DPKG_DEB_COMPRESSOR_LEVEL": "0"}
        package = run(PACKAGING / "deb.sh", KONTIKI, self.folder, env=quickly).strip()
        packed = run("dpkg-deb", "--field", package, "Version").strip()
        self.assertRegex(packed, f"^{re.escape(VERSION)}[+~]")
        run("dpkg", "--compare-versions", packed, "gt", LATE_RELEASED_PACKAGE)

        run("dpkg-deb", "--extract", package, Path(self.folder) / "root")
        build_id = re.search(r"Build ID: (\w+)", run("readelf", "-n", Path(self.folder) / "root/usr/bin/kontiki",
                                                     env={**os.environ, "LC_ALL": "C"}))[1]
        symbols = Path(self.folder) / "symbols/.build-id" / build_id[:2] / f"{build_id[2:]}.debug"
        self.assertIn(" main\n", run("nm", symbols))


if __name__ == "__main__":
    unittest.main()
