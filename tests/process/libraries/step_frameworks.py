"""Steps and children in tasks, Django and NestJS, and their types. The programs of the reference run as printed."""
import re
import sys
import unittest
from pathlib import Path

from _libraries import ROOT
from _libraries.python import PythonTest
from _node_workers import HERE, MODULES, NodeTest, Program, printed

sys.path.append(str(ROOT / "tools"))
from framework_python import framework_python  # noqa: E402

PAGE = "reference/library-steps.md"
TYPES = """
from typing import Any, assert_type
import kontiki
from tasks import classify, read

async def check(job: kontiki.Job[str]) -> None:
    assert_type(job.step("a", lambda: 1), int)
    assert_type(await job.step_async("a", lambda: classify("page")), str)
    assert_type(read.call("ocr", "a|b"), list[str])
    assert_type(classify.call("tag", page="a"), str)
    assert_type(await classify.call_async("tag", "a"), str)
    assert_type(job.call_many("tags", [classify.job(page) for page in "ab"]), list[str])
    assert_type(job.call_many("tags", [{"queue": "models", "name": "classify"}]), list[Any])
    read.queue.add_many([read.job("a")])
    read.queue.add_flow([read.job("a"), [read.job("b")]])
    read.call("ocr", 1)  # type: ignore[arg-type]
    job.call("ocr", "scans", "read", unique_id="a")  # type: ignore[call-arg]
"""
WITH_A_FAKE = """
from kontiki.testing import FakeClient
from tasks import app, document
app.client = FakeClient()
added = document.add("a claim|a photo")
assert app.client.drain(app.worker()) == 4
assert document.queue.wait(added) == "claim, photo"
"""
SETTINGS = """
INSTALLED_APPS = ["kontiki.django", "shop"]
DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "db"}}
TASKS = {"default": {"BACKEND": "kontiki.django.Backend", "QUEUES": ["default", "models"],
                     "OPTIONS": {"enqueue": "immediately"}}}
"""
FURTHER_TASKS = """
from django.db import transaction
from django.dispatch import receiver
from django.tasks.signals import task_finished

@task
async def swallow():
    try:
        await kontiki.current_job().sleep_async("nap", 0)
    except BaseException:
        return "early"
    return await kontiki.django.call_async("tag", classify, "a nap")

@task
def in_transaction():
    with transaction.atomic():
        kontiki.current_job().step("row", lambda: print("has run"))

@task
def uncaught():
    kontiki.django.call("tag", in_transaction)

@receiver(task_finished)
def tell(task_result, **_):
    print(f"finished {task_result.task.name} {task_result.status!s}\\n", end="", flush=True)  # in one write
"""
ENQUEUE = """
from kontiki import JobFailed
from shop.tasks import *
for task, arguments in (document, [["a claim", "a photo"]]), (swallow, []), (uncaught, []):
    result = task.enqueue(*arguments)
    try:
        task.get_backend().client.queue("default").wait(result.id.partition(":")[2])
    except JobFailed as error:
        assert "transaction.atomic" in str(error), error
    result.refresh()
    print(result.return_value if result.status == "SUCCESSFUL" else result.errors[-1].exception_class_path)
"""


class Python(PythonTest):
    def test_tasks_call_tasks(self):
        self.save("tasks.py", printed(PAGE, "Tasks", "python"))
        self.program("-c", WITH_A_FAKE).ends()
        # The call creates the queue of its child, whose worker starts later.
        self.program("-m", "kontiki", "worker", "tasks:app", "--queues", "default", "--processes", "1")
        adding = self.program("-c", "from tasks import document as d; print(d.queue.wait(d.add('a claim|a photo')))")
        self.program("-m", "kontiki", "worker", "tasks:app", "--queues", "scans,models", "--threads", "2")
        self.assertEqual(adding.ends(), "claim, photo\n")

    def test_types(self):
        self.python = framework_python()
        self.save("tasks.py", printed(PAGE, "Tasks", "python"))
        self.save("check.py", TYPES)
        self.program("-m", "mypy", "--strict", "--follow-imports=silent", "check.py", "tasks.py",
                     MYPYPATH=str(ROOT / "clients/python"), PYTHONPATH="").ends()

    def test_django(self):
        self.python = framework_python()
        Path(self.folder, "shop").mkdir()
        self.save("shop/tasks.py", printed(PAGE, "Django", "python") + FURTHER_TASKS)
        self.save("settings.py", SETTINGS)
        worker = self.program("-m", "django", "kontiki_worker", "--settings", "settings", "--threads", "2")
        said = self.program("-m", "django", "shell", "--settings", "settings", "-v0", "-c", ENQUEUE).ends()
        self.assertRegex(said, r"\Aclaim, photo\nnap\nkontiki\S*\.ChildFailed\n\Z")
        log = worker.log.read_text()
        self.assertNotIn("has run\n", log)
        self.assertCountEqual(re.findall(r"^finished (.*)", log, re.M), [
            *["classify SUCCESSFUL"] * 3, "document SUCCESSFUL", "swallow SUCCESSFUL", "in_transaction FAILED",
            "uncaught FAILED"])

    def test_the_fake_of_the_manual(self):
        self.save("test.py", printed("build/testing.md", "Steps and children", "python"))
        self.program("test.py").ends()


class TypeScript(NodeTest):
    def setUp(self):
        super().setUp()
        self.serve()
        self.link_with_peers()

    def test_nestjs(self):
        self.save("nest.mjs", (HERE / "step_nest.mjs").read_text())
        self.assertEqual(Program(self, "node", "nest.mjs", self.url).ends().said(), ["14", "14"])

    def test_types(self):
        self.save("types.mts", (HERE / "step_types.mts").read_text())
        self.save("page.mts", printed(PAGE, "Types in TypeScript"))
        self.save("models.mts", (ROOT / "examples/pipeline/models.mts").read_text())
        Program(self, MODULES / ".bin/tsc", "--strict", "--skipLibCheck", "--noEmit", "--lib", "es2025", "--types",
                "node", "--module", "nodenext", "types.mts", "page.mts", "models.mts").ends()
        self.assertEqual(Program(self, "node", "page.mts").ends().said(), ["12"])


if __name__ == "__main__":
    unittest.main()
