"""The workers in Java and Go of examples/workers run the jobs that the Python library adds."""
import json
import sys
import unittest

from _programs import ROOT, STEP_SECONDS, OnKafka, ProgramTest, java, version
from downloads import go_program, java_program
from kafka import class_path

sys.path.append(str(ROOT / "tests/clients"))
import _pypi  # noqa: E402
import recipes  # noqa: E402
from _libraries.python import kontiki  # noqa: E402

LONG = 12  # seconds of a job that outlasts two locks


class Workers(ProgramTest):
    def add(self, name, *jobs):
        client = kontiki.Client([f"http://{one.http}" for one in self.servers], user="app", password="app-secret")
        self.addCleanup(client.close)
        for data in jobs:
            client.queue("reports").add(name, data)

    def render(self, titles, seconds):
        self.add("render", *({"title": title, "seconds": seconds} for title in titles))

    def runs_jobs_safely(self, *command):
        self.paste("Workers in Java and Go")
        titles = [f"report {number}" for number in range(20)]
        self.start("worker", *command)
        self.render(["long"], LONG)
        self.render(titles[:10], 0)
        self.add("misspelled", {})
        self.wait("the jobs have ended", lambda: len(self.lines("worker", "end ")) >= 11)
        self.assert_drained("reports", dead=1)
        self.assertCountEqual(self.lines("worker", "start "), ["long", *titles[:10]])

        self.render(["at the stop"], LONG)
        self.wait("the job runs", lambda: "at the stop" in self.lines("worker", "start "))
        worker = self.programs.pop("worker")
        worker.terminate()
        worker.wait(STEP_SECONDS)
        self.assertEqual(self.lines("worker")[-1], "end at the stop")
        self.assert_drained("reports", dead=1)

        self.render(titles[10:], 2)
        self.start("worker", *command)
        self.wait("a job runs", lambda: set(titles[10:]) & set(self.lines("worker", "start ")))
        self.kill_leader("reports")
        self.wait("all jobs have ended", lambda: set(titles) <= set(self.lines("worker", "end ")))
        self.assert_drained("reports", dead=1)

    def test_java(self):
        source = self.save("Worker.java", (recipes.EXAMPLES / "Worker.java").read_text())
        program = java_program(class_path(version("kafka-clients")), source)
        self.runs_jobs_safely(*java(program), "Worker")

    def test_go(self):
        module = ROOT / "tests/clients/go"
        self.assertIn(f"franz-go v{version('franz-go')}\n", (module / "go.mod").read_text())
        self.runs_jobs_safely("env", f"BROKERS={self.bootstrap}", "PASSWORD=app-secret",
                              go_program(module, {"worker.go": (recipes.EXAMPLES / "worker.go").read_text()}))


class WorkersOnKafka(OnKafka, Workers):
    def add(self, name, *jobs):
        self.write("reports", (json.dumps({"name": name, "data": data}) for data in jobs))


class PythonShareConsumer(recipes.Recipes):
    """`make test-all` runs the other workers of examples/workers. This one needs PyPI."""

    test_command = test_node = test_c = None

    def test_python(self):
        self.does_each_job_once(_pypi.python(), self.write("python", "share_worker.py"))


if __name__ == "__main__":
    unittest.main()
