"""The worker respects a Django project: its manage.py, connections, tenants, queues and neighbours."""
import unittest
from pathlib import Path

from _frameworks import DjangoTest

APP = """
import django, kontiki
from django.db import connection
django.setup()
app = kontiki.App()

@app.task(tries=1)
def query():
    connection.cursor().execute("select 1")
"""


class DjangoProjects(DjangoTest):
    def test_tasks(self):
        manage = Path(self.folder, "manage.py")
        manage.write_text(manage.read_text().replace("    main()", "    sys.is_set_up = True\n    main()"))
        self.configure('TASKS["default"]["QUEUES"] = ["default", "bulk"]', imports=["shop.project", "shop.work"],
                       hooks=["shop.project.Tenants"], tasks={"*": {"tries": 1}, "shop.work.flaky": {"tries": 8}},
                       prefix="shop.", rules={"default": {"unique_until": "finished"}})
        for mode in ("on_commit", "outbox"):
            self.configure(enqueue=mode)
            worker = self.manage("kontiki_worker", "--processes", "1")
            worker.logs("has started")
            self.shell("import unittest; unittest.main('shop.project_checks', argv=['checks'])").ends()
            worker.terminate()
            worker.ends()
        self.assertEqual(self.library.queue("shop.bulk").describe()["tries"], 9)

    def test_an_app_replaces_an_ended_connection(self):
        self.save("jobs.py", APP)
        self.program("-m", "kontiki", "worker", "jobs:app", "--processes", "1",
                     DJANGO_SETTINGS_MODULE="project.settings").logs("has started")
        queue = self.library.queue("default")
        for _ in range(2):
            queue.wait(queue.add("jobs.query"))
            self.assertEqual(queue.describe()["dead"], 0)
            self.cut_connections()


if __name__ == "__main__":
    unittest.main()
