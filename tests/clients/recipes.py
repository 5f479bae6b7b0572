"""Runs the workers in examples/workers, and their commands in docs/build/frameworks.md, with the addresses replaced.

Each job also takes time. A worker that ends its jobs at once hides acknowledgements that arrive late or get lost,
and jobs whose locks run out while they wait inside the worker.
"""
import re
import shlex
import subprocess
import sys
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/process"))

import _librdkafka  # noqa: E402
from _cluster import HANG_SECONDS, KONTIKI, ProcessTest, die_with_parent, wait_until  # noqa: E402
from _libraries import WITH_PYTHON_LIBRARY, link_typescript  # noqa: E402

PAGE = (ROOT / "docs/build/frameworks.md").read_text()
EXAMPLES = ROOT / "examples/workers"
JOBS = [f"job-{number:02}" for number in range(20)]
# The printed work, and the same after 200 ms.
SLOW_WORK = {"javascript": ("console.log(", "await new Promise((go) => setTimeout(go, 200)) ?? console.log("),
             "python": ("print(", "__import__('time').sleep(0.2) or print("),
             "sh": ("cat", "'sleep 0.2; cat; echo' -b localhost:9092"),
             "c": (" printf(", " usleep(200000); printf(")}


class Recipes(ProcessTest):
    def write(self, language, name):
        """Starts the broker, and writes the recipe for it into a file."""
        broker = self.one_broker()
        text = re.search("```sh\n(.*?)```", PAGE, re.S)[1] if language == "sh" else (EXAMPLES / name).read_text()
        self.assertEqual(text.count(SLOW_WORK[language][0]), 1)
        text = ("#include <unistd.h>\n" if language == "c" else "") + text.replace(*SLOW_WORK[language])
        path = Path(self.folder) / name
        path.write_text(text.replace("localhost:9092", broker.kafka).replace("localhost:9094", broker.http))
        return path

    def does_each_job_once(self, *command):
        at = ("-b", self.addresses(self.brokers))
        for words in re.findall(r"^    kontiki (.*)", PAGE, re.M):
            self.kontiki(*words.split(), *at)
        self.kontiki("produce", "jobs", *at, stdin="\n".join(JOBS) + "\n")
        worker = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                                  env=WITH_PYTHON_LIBRARY, preexec_fn=die_with_parent)
        self.addCleanup(self.end_process, worker)

        def is_finished():
            assert worker.poll() is None, worker.stderr.read()
            queue = self.look_up(self.brokers, "queue", "describe", "jobs")
            self.assertLess(queue["locked"] or 0, len(JOBS) / 4, "the worker locks its backlog")
            return [queue[count] for count in ("ready", "locked", "waiting", "dead")] == [0, 0, 0, 0]
        wait_until("the group has finished all jobs", is_finished, HANG_SECONDS)
        worker.kill()
        self.assertEqual(sorted(worker.communicate()[0].split()), JOBS)

    def test_python(self):
        self.does_each_job_once("python3", self.write("python", "worker.py"))

    def test_command(self):
        self.does_each_job_once(KONTIKI, *shlex.split(self.write("sh", "worker.sh").read_text())[1:])

    def test_node(self):
        link_typescript(self.folder)
        self.does_each_job_once("node", self.write("javascript", "worker.mjs"))

    def test_c(self):
        if missing := _librdkafka.why_missing():
            self.skipTest(missing)
        source = self.write("c", "worker.c")
        _librdkafka.compile_c(source, source.with_suffix(""))
        self.does_each_job_once(source.with_suffix(""))


if __name__ == "__main__":
    unittest.main()
