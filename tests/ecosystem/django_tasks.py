"""The example of docs/build/django.md, and the backend's features with and without the outbox."""
import json
import unittest
from urllib.request import urlopen

from _frameworks import DjangoTest, recipe, until
from _http import Http

URLS = """
from shop import views
urlpatterns += [path("sign-up", views.sign_up), path("status/<task_id>", views.status)]
"""
TASKS = {"*": {"tries": 1}, "shop.work.flaky": {"tries": 2, "backoff": 0}, "shop.work.hang": {"timeout": 2}}


class DjangoTasks(DjangoTest):
    def test_the_page(self):
        def sign_up(name):
            id = json.load(urlopen(f"{url}/sign-up", f"name={name}".encode()))["task"]
            self.assertEqual(until("it ends", lambda: json.load(urlopen(f"{url}/status/{id}"))["text"]),
                             f"Welcome, {name}")
            self.assertEqual(queue.get(id.partition(":")[2])["delivery_count"], 1)

        self.save("project/urls.py", URLS, "a")
        queue = self.library.queue("default")
        worker = self.manage("kontiki_worker", "--processes", "1")
        _, url = self.serve("manage.py", "runserver", "--noreload")
        sign_up("ada")
        self.cut_connections()
        sign_up("bob")
        queue.add("os.getpid")
        worker.logs("no handler for the name 'os.getpid'")
        worker.terminate()
        worker.ends()

        self.configure(recipe("django.md", '"cron"'))
        worker = self.manage("kontiki_worker", "--threads", "2")
        worker.logs("has started")
        Http(self.broker).post("/api/schedules/task.default.shop.tasks.count_users/run")
        worker.logs("('shop.tasks.count_users') of the queue 'default' has succeeded")
        self.manage("makemigrations", "--check").ends()
        self.configure(tasks={"shop.tasks.welcom": {}})
        self.assertIn("unknown task 'shop.tasks.welcom'", self.manage("kontiki_worker").ends(1))

    def test_a_commit_relays_its_tasks_and_an_outage_loses_none(self):
        def written():
            return self.library.queue("default").describe()["written"]

        self.configure(imports=["shop.work"])
        self.shell("from shop.work import *; transaction.atomic(sign_up)('a', 3); echo.enqueue(1)").ends()
        self.assertEqual((written(), self.sql("select id from kontiki_outbox")), (3, []))
        self.broker.kill()
        log = self.shell("from shop.work import *; sign_up('b', 3)").ends()
        self.assertEqual(log.count("stay in the outbox"), 1, "only the first commit waits for a broker")
        self.broker.start()
        self.broker.wait_ready()
        self.manage("kontiki_worker", "--threads", "1")
        until("the rows are relayed", lambda: not self.sql("select id from kontiki_outbox"))
        self.assertEqual(written(), 5)

    def test_a_check_names_what_the_outbox_lacks(self):
        self.configure('INSTALLED_APPS.remove("kontiki.django"); import django.tasks\n'
                       'DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "db"}}')
        self.assertRegex(self.manage("check").ends(1), '(?s)to INSTALLED_APPS.*"transaction_mode": "IMMEDIATE"')
        self.configure('INSTALLED_APPS += ["kontiki.django"]\n' + recipe("django.md", "transaction_mode"))
        self.manage("check").ends()

    def test_a_pool_gives_no_ended_connection(self):
        self.configure('DATABASES["default"] |= {"CONN_MAX_AGE": 0, "OPTIONS": {"pool": True}}', tasks=TASKS,
                       imports=["shop.work"])
        self.manage("kontiki_worker", "--processes", "1").logs("has started")
        queue = self.library.queue("default")
        for _ in range(2):
            self.assertEqual(queue.wait(queue.add("shop.tasks.count_users"))["value"], 0)
            self.cut_connections()

    def test_a_cron_needs_a_task_without_arguments(self):
        self.configure(tasks={"shop.tasks.welcome": {"cron": "* * * * *"}})
        self.assertIn("missing a required argument: 'user_id'", self.manage("kontiki_worker").ends(1))

    def test_features(self):
        for mode in ("on_commit", "outbox"):
            self.configure(enqueue=mode, imports=["shop.work"], encoder="kontiki.Encoder", tasks=TASKS)
            worker = self.manage("kontiki_worker", "--processes", "1")
            worker.logs("has started")
            self.shell("import unittest; unittest.main('shop.checks', argv=['checks'])").ends()
            worker.terminate()
            worker.ends()


if __name__ == "__main__":
    unittest.main()
