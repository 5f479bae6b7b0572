"""The Debian package needs no library of the machine that built it, although that may have a newer GCC."""
import re
import unittest

from _packages import PackageTest


class Runtime(PackageTest):
    def test_each_library_of_the_installed_broker_is_of_a_package(self):
        self.install()
        # Without its cache, the loader knows only Debian's folders and those that the program names.
        (self.root / "etc/ld.so.cache").unlink()
        self.assertRegex(self.inside("kontiki", "--version"), "^kontiki ")
        libraries = re.findall(r" => (/\S+) ", self.inside("ldd", "/usr/bin/kontiki"))
        self.assertEqual(len([one for one in libraries if "/libstdc++." in one]), 1, libraries)
        for library in libraries:
            self.inside("sh", "-c", 'file=$(realpath "$0"); dpkg -S "$file" || dpkg -S "${file#/usr}"', library)


if __name__ == "__main__":
    unittest.main()
