"""The libraries of the release before work with today's broker.

They play the situations that they were released with, and run the programs of their manual. All of it comes from git.
"""
import os
import re
import subprocess
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
RELEASE = "44df9351"
FILES = ("clients", "docs", "examples", "tools", "tests/process", "tests/clients/_pypi.py", "tests/console/_install.sh")
AT_ONCE = 3
# The release's scripts, each with parts of the names of its chosen tests. The longest come first.
SCRIPTS = (
    ("libraries/libraries.py", "an_open_cluster"),
    ("libraries/libraries.py", "a_secured_cluster"),
    ("libraries/node_manual.py", "the_page_of_the_library", "attempts_bound_the_failures"),
    ("libraries/node_types.py", "types_and_pages"),
    ("libraries/python_tasks.py", "the_command_runs_the_page", "the_page_about_hooks"),
    ("libraries/python_client.py", "the_recipe_"),
    ("libraries/python_flows.py", "the_recipes_"),
    ("libraries/result_manual.py", "typescript"),
    ("queues/workers_through_stops.py", "python_worker_of_the_manual", "node_worker_of_the_manual"),
)
# The changelog's upgrade steps, as changes to the release's situations: a file of _libraries, its old text and the new.
UPGRADE_STEPS = (
    ("scene.py", '"keep_ms": None}', '"keep_ms": None, "results_ms": 0}'),
    ("adding.py", "scene.create()\n    for text, options", 'scene.create(unique_until="off")\n    for text, options'),
    ("adding.py", "no_mistake(scene):\n    scene.create()", 'no_mistake(scene):\n    scene.create(unique_until="off")'),
    ("adding.py", '("unique_until", {', '("queue.unique.until", {'),  # the wording of the broker's refusal
    ("options.py", '("many", 3)', '("many", 9)'),
)


def tutorials_in(folder):
    """The tests of the pages whose commands run a program with a library."""
    texts = {page: page.read_text() for page in sorted(folder.glob("docs/*/*.md"))}
    return [f"test_{page.parent.name}_{page.stem}" for page, text in texts.items()
            if re.search(r"^\$ .*\b(python3?|node) ", text, re.M) and re.search('import kontiki|from "kontiki"', text)]


class ReleasedLibraries(unittest.TestCase):
    def test_situations_and_manual(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kontiki-test-")))
        packed = subprocess.run(["git", "-C", ROOT, "archive", RELEASE, *FILES], stdout=subprocess.PIPE, check=False)
        self.assertEqual(packed.returncode, 0, f"this clone lacks {RELEASE}; run: git fetch --unshallow")
        subprocess.run(["tar", "-x", "-C", folder], input=packed.stdout, check=True)
        for name, old, new in UPGRADE_STEPS:
            file = folder / "tests/process/_libraries" / name
            self.assertEqual(file.read_text().count(old), 1, old)
            file.write_text(file.read_text().replace(old, new))
        # The release's own helpers choose its libraries. Today's helpers would choose today's.
        variables = {**os.environ, "PYTHONPATH": f"{folder}/tests/process", "KONTIKI_REWRITE": "0"}

        def run(script, *tests):
            command = ["python3", "-B", folder / "tests/process" / script, *(f"-k{one}" for one in tests)]
            return subprocess.run(command, env=variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                  check=False)

        rows = [SCRIPTS[0], ("manual/tutorials.py", *tutorials_in(folder)), *SCRIPTS[1:]]
        with ThreadPoolExecutor(AT_ONCE) as pool:
            for (script, *tests), ended in zip(rows, pool.map(lambda row: run(*row), rows)):
                with self.subTest(script, tests=tests):
                    self.assertEqual(ended.returncode, 0, ended.stdout)
                    ran = re.search(r"^Ran (\d+) tests? in .*\n\nOK$", ended.stdout, re.M)
                    self.assertTrue(ran and int(ran[1]) >= len(tests) > 0, ended.stdout)
                    print(script, ran[0].partition("\n")[0])


if __name__ == "__main__":
    unittest.main()
