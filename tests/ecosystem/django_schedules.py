"""Django's worker says that the jobs of a schedule lack their task's priority."""
import unittest

from _frameworks import DjangoTest

URGENT = """
@task(priority=50)
def urgent():
    pass
"""


class DjangoSchedules(DjangoTest):
    def test_a_scheduled_task_with_a_priority(self):
        self.save("shop/tasks.py", URGENT, "a")
        self.configure(tasks={f"shop.tasks.{name}": {"cron": "@yearly"} for name in ("urgent", "count_users")})
        worker = self.manage("kontiki_worker", "--processes", "1", "--burst")
        worker.logs("The task shop.tasks.urgent has a priority")
        self.assertEqual(worker.ends().count("has a priority"), 1)


if __name__ == "__main__":
    unittest.main()
