"""The annotations of a task may name a class that exists only for a type checker."""
import sys
import unittest
from pathlib import Path

from _libraries import ROOT
from _libraries.python import PythonTest

sys.path.append(str(ROOT / "tools"))
from framework_python import framework_python  # noqa: E402

APP = """
import unittest
import kontiki
app = kontiki.App()

@app.task
def double(amount: OnlyForTypes) -> shop.Money:
    worker.stop()
    return 2 * amount

unittest.TestCase().assertRaisesRegex(TypeError, "wrong arguments", double.add)
added = double.add(4)
worker = app.worker()
worker.run()
assert double.queue.wait(added) == 8
"""
SETTINGS = """
INSTALLED_APPS = ["kontiki.django", "shop"]
TASKS = {"default": {"BACKEND": "kontiki.django.Backend",
                     "OPTIONS": {"enqueue": "immediately", "tasks": {"shop.tasks.sweep": {"cron": "@yearly"}}}}}
"""
TASKS = """
from django.tasks import task

@task
def sweep(older_than: OnlyForTypes = None):
    pass
"""


class PythonAnnotations(PythonTest):
    def test_a_task_of_an_app(self):
        self.save("tasks.py", APP)
        self.program("tasks.py").ends()

    def test_a_scheduled_task_of_django(self):
        self.python = framework_python()
        Path(self.folder, "shop").mkdir()
        self.save("shop/tasks.py", TASKS)
        self.save("settings.py", SETTINGS)
        self.program("-m", "django", "kontiki_worker", "--settings", "settings", "--threads", "1", "--burst").ends()


if __name__ == "__main__":
    unittest.main()
