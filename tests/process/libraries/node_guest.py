"""The TypeScript library shares its process with other workers, fake timers, preloads and copies of itself."""
import os
import unittest
from pathlib import Path

from _node_workers import NodeTest


class NodeGuest(NodeTest):
    def test_neighbours(self):
        self.serve()
        self.run_each("guest")

    def test_preloads_run_once(self):
        self.serve()
        names = ["a b.cjs", "c.mjs", "d.cjs"]
        for name in names:
            Path(self.folder, name).write_text(f"console.log('{name}');")
        options = '--require "./a b.cjs" --no-deprecation --use-openssl-ca --import=./c.mjs'
        program = self.start("driven", "oneJob", node=("node", "-r", "./d.cjs"),
                             env={**os.environ, "NODE_OPTIONS": options})
        self.assertEqual(sorted(program.ends().said()), names)


if __name__ == "__main__":
    unittest.main()
