"""Schedules keep the order by key, say when they fail, and do not get lost in a restore or a deletion."""
import os
import shutil
import unittest
from unittest import mock

from _cluster import HANG_SECONDS, wait_until
from _commands import REFUSED, USAGE, CommandTest
from _http import Http


def rule(name):
    return f"--set queue.partitioners={name} --set key.partitioner={name}"


class ScheduleGuards(CommandTest):
    def start(self):
        self.broker, = self.use(self.one_broker())

    def start_empty(self):
        self.broker.kill()
        self.broker.data.rename(self.home / "old-data")
        self.start()

    def test_the_key_of_a_schedule_has_one_partition(self):
        self.start()
        create = "schedule create ra --queue q --every 200ms --value go"
        self.do("queue create q --ordered --partitions 5")
        self.fails(create, REFUSED, rule("murmur2"))
        self.do(f"topic alter q {rule('crc32')}")
        partition = self.ask(create)["partition"]
        self.send("q", {"key": "ra", "value": "by-hand"})
        wait_until("the schedule has a job", lambda: "go" in self.values("q"), HANG_SECONDS)
        self.assertEqual({job["partition"] for job in self.records("q")}, {partition})

        self.do("queue create other --partitions 5")
        self.do("schedule delete ra")
        self.do("schedule create ra --queue other --every 300d --value go")
        self.fails("queue alter other --ordered", REFUSED, "Delete the schedule")
        self.do(f"topic alter other --set queue.ordered=true {rule('murmur2')}")
        self.fails(f"topic alter other {rule('crc32')}", REFUSED, "Delete the schedule")

    def test_a_restore_refuses_a_taken_name_first_and_keeps_a_large_value(self):
        self.start()
        self.do("queue create q")
        self.do("schedule create big --queue q --every 300d --value", "x" * 3000)
        self.do("topic alter q --set max.message.bytes=1000")
        self.fails(f"schedule create new --queue q --every 1h --value {'x' * 3000}", USAGE, "max.message.bytes")
        self.do(f"backup {self.home}/all")
        self.start_empty()
        self.do("queue create other")
        self.do("schedule create big --queue other --every 300d --value v")
        self.fails(f"restore {self.home}/all", REFUSED, "kontiki schedule delete big")
        self.do("schedule delete big")
        self.assertEqual(self.ask(f"restore {self.home}/all")["schedules"], 1)

    def test_a_missing_zone_is_marked_and_stops_a_restore_before_it_begins(self):
        zone = self.home / "zones/Europe/Berlin"
        zone.parent.mkdir(parents=True)
        shutil.copy("/usr/share/zoneinfo/Europe/Berlin", zone)
        self.enterContext(mock.patch.dict(os.environ, {"TZDIR": str(self.home / "zones")}))
        self.start()
        self.do("queue create q")
        self.do("schedule create nightly --queue q --cron @daily --zone Europe/Berlin --value go")
        self.do(f"backup {self.home}/all")
        zone.unlink()
        self.broker.kill()
        self.broker.start()
        self.broker.wait_ready()
        wait_until("the list names the cause", lambda: "tzdata" in self.attempt("schedule list")[2], HANG_SECONDS)
        self.assertIn("(unknown)", self.do("schedule list"))

        self.start_empty()
        self.fails(f"restore {self.home}/all", REFUSED, "nothing was restored")
        shutil.copy("/usr/share/zoneinfo/Europe/Berlin", zone)
        self.assertEqual(self.ask(f"restore {self.home}/all")["schedules"], 1)

    def test_the_next_time_of_a_failing_schedule_stays_in_the_past(self):
        self.start()
        self.do("queue create q")
        self.do("schedule create tick --queue q --every 100ms --value go")
        wait_until("the schedule has a job", lambda: self.values("q"), HANG_SECONDS)
        self.do("topic alter q --set queue.enable=false")
        self.broker.kill()
        self.broker.start()
        self.broker.wait_ready()
        wait_until("the leader answers", lambda: self.ask("schedule list")[0]["last_ms"], HANG_SECONDS)
        listed, = self.ask("schedule list")
        self.assertEqual(listed["next_ms"], listed["last_ms"] + 100)

    def test_an_interval_needs_a_unit(self):
        self.start()
        self.do("queue create q")
        for every, text in ("5000", "5000ms or 5000s"), ("0", "from 100ms to 365d"), ("366d", "from 100ms to 365d"):
            self.fails(f"schedule create s --queue q --value go --every {every}", USAGE, text)
        body = {"name": "s", "queue": "q", "value": "go", "every": "300"}
        self.assertEqual(Http(self.broker).code("POST", "/api/schedules", body), 40001)

    def test_a_deletion_names_the_schedules(self):
        self.start()
        for kind in "queue", "topic":
            self.do(f"queue create {kind}")
            self.do(f"schedule create nightly --queue {kind} --every 300d --value go")
            code, _, err = self.attempt(f"{kind} delete {kind}")
            self.assertEqual((code, "deleted with it: nightly" in err), (0, True), err)


if __name__ == "__main__":
    unittest.main()
