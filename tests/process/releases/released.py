"""Data folders that released versions wrote open, whole, and go on: see tests/released/write.py."""
import json
import sys
import tarfile
import unittest
from pathlib import Path

from _cluster import ProcessTest

FOLDERS = Path(__file__).resolve().parents[2] / "released"
sys.path.insert(0, str(FOLDERS))

from write import contents  # noqa: E402  (its folder has to be known first)


class Released(ProcessTest):
    def open(self, archive):
        """A broker with the folder of the archive, and what it held."""
        broker, = self.make_brokers(1, options=("--offsets.retention.minutes", "52560000"))  # the commits are old by now
        folder = Path(self.folder) / archive.stem
        with tarfile.open(archive) as packed:
            packed.extractall(folder)
        broker.data = folder / "data"
        broker.start()
        broker.wait_ready()
        return broker, json.loads((folder / "contents.json").read_text())

    def test_each_opens_whole_and_goes_on(self):
        archives = sorted(FOLDERS.glob("*.tar.xz"))
        self.assertGreaterEqual(len(archives), 2)
        for archive in archives:
            with self.subTest(archive.name):
                broker, held = self.open(archive)
                self.assertEqual(contents(self, broker), held)
                self.kontiki("produce", "plain", "-p", "0", "-b", broker.kafka, stdin="one more\n")
                self.assertEqual(broker.stop(), 0)
                broker.start()
                broker.wait_ready()
                found = contents(self, broker)
                added = [one for one in found["plain"] if one not in held["plain"]]
                self.assertEqual([one["value"] for one in added], ["one more"])
                self.assertEqual({**found, "plain": held["plain"]}, held)
                broker.kill()


if __name__ == "__main__":
    unittest.main()
