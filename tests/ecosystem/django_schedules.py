"""The jobs of a Django task's schedule have the task's priority."""
import unittest

from _frameworks import DjangoTest

URGENT = """
@task(priority=50)
def urgent():
    pass
"""
LIST = """
from django.tasks import default_task_backend
print([(one["name"], one["priority"]) for one in default_task_backend.client.schedules()])
"""


class DjangoSchedules(DjangoTest):
    def test_a_scheduled_task_with_a_priority(self):
        self.save("shop/tasks.py", URGENT, "a")
        self.configure(tasks={f"shop.tasks.{name}": {"cron": "@yearly"} for name in ("urgent", "count_users")})
        self.manage("kontiki_worker", "--processes", "1", "--burst").ends()
        shown = self.manage("shell", "-c", LIST).ends()
        self.assertIn("[('shop.tasks.count_users', 'normal'), ('shop.tasks.urgent', 'high')]", shown)


if __name__ == "__main__":
    unittest.main()
