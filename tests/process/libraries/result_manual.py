"""The TypeScript program of docs/build/results.md runs as it is printed. tutorials.py runs the rest of the page."""
import unittest

from _libraries import link_typescript
from _node_workers import NodeTest, Program
from node_manual import printed


class ResultManual(NodeTest):
    def test_typescript(self):
        link_typescript(self.folder)
        self.serve()
        text = printed("build/results.md", "Results and progress").replace("http://localhost:9094", self.url)
        program = Program(self, "node", "--input-type=module", "-e", text)
        self.assertEqual(program.ends().said(), ["/exports/17.csv"])


if __name__ == "__main__":
    unittest.main()
