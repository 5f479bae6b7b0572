"""The schedules of tasks follow the version of the application that keeps running."""
import threading
import time
import unittest
from unittest import mock

from _http import Http
from _libraries.python import PythonTest, kontiki
from _libraries.scene import until

MINUTE, HOUR = 60, 3600


class PythonSchedules(PythonTest):
    def deploy(self, **crons):
        app = kontiki.App(self.library)
        for name, cron in crons.items():
            app.task(name=name, cron=cron)(lambda: None)
        app.declare()
        return app

    def crons(self):
        rows = Http(self.broker).get("/api/schedules")["schedules"]
        return {row["name"].removeprefix("task.default."): row["cron"] for row in rows}

    def after(self, seconds, *apps):
        """Runs the minutely check of each application's worker at a later time."""
        with mock.patch("time.time", return_value=time.time() + seconds):
            for app in apps:
                app._queues.keep_schedules()
        return self.crons()

    def test_a_running_worker_restores_what_an_old_one_has_deleted_or_changed(self):
        wanted = {"bill": "0 1 * * *", "sweep": "0 2 * * *"}
        worker = self.deploy(**wanted).worker()
        self.deploy(bill=None, sweep="0 3 * * *")
        self.assertEqual(self.crons(), {"sweep": "0 3 * * *"})
        self.enterContext(mock.patch("kontiki._engine.dispatcher.CHECK_SECONDS", 0.1))
        thread = threading.Thread(target=worker.run, daemon=True)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(worker.stop)
        until("both schedules are back", lambda: self.crons() == wanted)

    def test_a_removed_cron_ends_after_the_last_old_worker(self):
        old, new = self.deploy(bill="0 1 * * *"), self.deploy(bill=None)
        for minute in range(1, 9):
            self.assertIn("bill", self.after(minute * MINUTE, old, new))
        self.assertEqual(self.after(20 * MINUTE, new), {})

    def test_a_renamed_task_loses_its_schedule_after_a_day(self):
        self.after(MINUTE, self.deploy(bill="0 1 * * *", paused="0 1 * * *"))
        Http(self.broker).post("/api/schedules/task.default.paused/pause")
        new, neighbour = self.deploy(charge="0 1 * * *"), self.deploy(mail="0 2 * * *")
        self.library.queue("default").schedule("task.default.own", "own", every=HOUR)
        kept = {"charge", "mail", "own", "paused"}
        self.assertEqual(self.after(23 * HOUR, new, neighbour).keys(), {"bill", *kept})
        self.assertEqual(self.after(25 * HOUR, new).keys(), kept)

    def refusing(self, call):
        """As a broker answers a user who may only read the queue."""
        return mock.patch.object(kontiki.Queue, call, side_effect=kontiki.KontikiError("Not allowed.", 403, 40301))

    def test_a_worker_that_may_only_read_starts_and_keeps_its_schedules(self):
        crons = {"bill": "0 1 * * *", "old": "0 2 * * *"}
        self.deploy(bill=crons["bill"])
        self.library.queue("default").schedule("task.default.old", "old", cron=crons["old"])
        with self.refusing("schedule") as schedule:
            reader = self.deploy(**crons)
            for hours in 1, 2, 3:
                self.after(hours * HOUR, reader)
            self.assertEqual(schedule.call_count, 2, "a refused renewal is not repeated")
            self.assertRaisesRegex(kontiki.KontikiError, "cannot be scheduled", self.deploy, bill="0 3 * * *")
        self.assertEqual(self.after(72 * HOUR, self.deploy(mail=None)), crons)

    def test_a_refused_deletion_stops_neither_the_worker_nor_other_deletions(self):
        self.deploy(bill="0 1 * * *", sweep="0 2 * * *")
        with self.refusing("unschedule") as unschedule, self.assertLogs("kontiki", "WARNING") as logs:
            self.after(HOUR, self.deploy(bill=None, sweep=None))
        self.assertEqual((unschedule.call_count, len(logs.output)), (4, 2))

    def test_a_steady_schedule_is_not_written_each_minute(self):
        app = self.deploy(bill="0 1 * * *")
        self.after(10 * HOUR, app)
        with mock.patch.object(kontiki.Queue, "schedule") as schedule:
            self.after(10.9 * HOUR, app)
        schedule.assert_not_called()


if __name__ == "__main__":
    unittest.main()
