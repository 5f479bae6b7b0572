"""The Go library's own tests and examples, with the race detector. They start their broker by kontikitest."""
import os
import subprocess
import unittest

from _cluster import KONTIKI
from _libraries import RACE_OPTIONS, ROOT, compile_go


def go_test(module):
    # Most tests wait, so more of them may run at once than the machine has cores.
    subprocess.run(["go", "test", "-race", "-vet=off", "-count=1", "-parallel=8", "./..."], cwd=ROOT / module,
                   env=os.environ | RACE_OPTIONS | {"KONTIKI": os.path.abspath(KONTIKI)}, check=True)


class GoLibrary(unittest.TestCase):
    def test_the_library(self):
        compile_go()  # so the scripts that start together compile the standard library only once
        go_test("clients/go")

    def test_the_hook_for_opentelemetry(self):
        compile_go()
        go_test("clients/go/examples/tracing")


if __name__ == "__main__":
    unittest.main()
