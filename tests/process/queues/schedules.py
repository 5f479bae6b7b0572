"""Schedules by commands and HTTP: their jobs, errors, rights, audit lines, metrics and backups."""
import json
import time
import unittest
from datetime import datetime
from zoneinfo import ZoneInfo

from _cluster import HANG_SECONDS, wait_until
from _commands import NOT_FOUND, REFUSED, USAGE, CommandTest
from _http import Http


class Schedules(CommandTest):
    def start(self, *options):
        self.broker, = self.use(self.one_broker(*options))
        self.http = Http(self.broker)

    def jobs(self, queue="q"):
        return [json.loads(line) for line in self.do(f"consume {queue} -e --json").splitlines()]

    def times(self, queue="q"):
        return [int(header["value"]) for job in self.jobs(queue) for header in job["headers"]
                if header["name"] == "x-opt-schedule-time"]

    def await_jobs(self, count, queue="q"):
        wait_until(f"{count} jobs are there", lambda: len(self.jobs(queue)) >= count, HANG_SECONDS)

    def test_a_schedule_from_its_creation_to_its_deletion(self):
        self.start()
        self.do("queue create q --ordered --partitions 3 -c queue.partitioners=crc32 -c key.partitioner=crc32")
        created = self.ask("schedule create tick --queue q --every 300ms --value go")
        self.assertEqual(created["next_times_ms"][1] - created["next_times_ms"][0], 300)
        self.assertIn("exists already", self.do("schedule create tick --queue q --every 300ms --value go"))
        self.fails("schedule create tick --queue q --every 1s --value go", REFUSED, "delete it first")
        self.await_jobs(3)
        self.do("schedule pause tick")
        listed, = self.ask("schedule list")
        self.assertEqual((listed["name"], listed["queue"], listed["paused"], listed["next_ms"]),
                         ("tick", "q", True, None))
        times = self.times()
        self.assertEqual(times, [created["created_ms"] + 300 * (i + 1) for i in range(len(times))])
        wait_until("the last time is shown", lambda: self.ask("schedule list")[0]["last_ms"] == self.times()[-1])
        self.assertEqual(self.http.metric("kontiki_schedule_jobs_total"), len(self.times()))
        self.assertEqual(self.http.metric("kontiki_schedules_running"), 0)

        self.send("q", {"key": "tick", "value": "by-hand"})
        self.assertEqual({(job["key"], job["partition"]) for job in self.jobs()}, {("tick", created["partition"])})
        taken = self.http.post("/queues/q/q/take?max=5&wait=10s")["messages"]
        self.assertEqual([job["value"] for job in taken], ["go"], "an ordered queue prevents overlaps")

        self.assertIn("next times", self.do("schedule resume tick"))
        self.await_jobs(len(times) + 3)
        self.do("schedule delete tick")
        self.assertEqual(self.ask("schedule list"), [])
        for verb in "delete", "pause", "resume":
            self.fails(f"schedule {verb} tick", NOT_FOUND, "no such schedule")

    def test_cron_in_a_zone_and_errors_that_name_the_field(self):
        self.start()
        self.do("queue create q")
        self.do("topic create plain")
        out = self.do("schedule create nightly --queue q --zone Asia/Kolkata --value go --cron", "30 2 * * *")
        printed = [datetime.fromisoformat(line.strip()) for line in out.splitlines()[1:]]
        self.assertEqual([one.astimezone(ZoneInfo("Asia/Kolkata")).strftime("%H:%M") for one in printed], ["02:30"] * 3)
        self.assertEqual(self.ask("schedule list --queue q")[0]["next_ms"], printed[0].timestamp() * 1000)
        self.assertLess(printed[0].timestamp() - time.time(), 86_400)

        for words, code, text in ((("--cron", "61 * * * *"), USAGE, "cron: the minute must be 0 to 59"),
                                  (("--cron", "0 0 30 2 *"), USAGE, "cron: the day '30' never comes"),
                                  (("--cron", "@daily", "--zone", "Europe/Bonn"), USAGE, "zone: 'Europe/Bonn'"),
                                  (("--every", "0s"), USAGE, "every: the interval"),
                                  (("--every", "1s", "--cron", "@daily"), USAGE, "--every"),
                                  ((), USAGE, "--every")):
            actual, out, err = self.attempt("schedule create bad --queue q --value go", *words)
            self.assertEqual((actual, text in err), (code, True), err)
        self.fails("schedule create a/b --queue q --every 1s --value go", USAGE, "name: ")
        for queue in "none", "plain":
            self.fails(f"schedule create bad --queue {queue} --every 1s --value go", NOT_FOUND, "queue: there is no")
        self.fails("schedule list --queue none", NOT_FOUND, "no such topic")

        body = {"name": "nightly", "queue": "q", "value": "go"}
        for more, code in (({}, 40001), ({"cron": "x"}, 40001), ({"every": "soon"}, 40001), ({"every": "1h"}, 40903),
                           ({"every": "1h", "queue": "none"}, 40401), ({"every": "1h", "value": "x" * 70_000}, 40001)):
            self.assertEqual(self.http.code("POST", "/api/schedules", {**body, **more}), code, str(more)[:50])
        self.assertEqual(self.http.code("GET", "/api/schedules/none"), 40406)
        self.assertEqual([one["name"] for one in self.ask("schedule list")], ["nightly"])

    def test_changes_of_the_queue(self):
        self.start()
        self.do("queue create q")
        self.do("queue pause q")
        self.do("schedule create tick --queue q --every 200ms --value go")
        self.await_jobs(2)
        self.do("queue alter q --partitions 5")
        self.await_jobs(len(self.jobs()) + 2)
        self.assertEqual({job["partition"] for job in self.jobs()}, {0})
        self.do("queue delete q --force")
        self.do("queue create q")
        self.assertEqual(self.ask("schedule list"), [])
        self.assertEqual(self.http.metric("kontiki_schedules_running"), 0)

    def test_a_killed_leader_costs_no_job_and_repeats_none(self):
        brokers = self.use(*self.cluster(1, 2, 3))
        wait_until("schedules are on", lambda: self.attempt("schedule list")[0] == 0)
        self.do("queue create q")
        self.wait_in_step(brokers, "q", 3)
        created = self.ask("schedule create tick --queue q --every 200ms --value go")
        self.await_jobs(2)
        leader = self.leader_of(brokers, "q")
        leader.kill()
        killed_ms = time.time() * 1000
        self.use(*(one for one in brokers if one is not leader))
        wait_until("the jobs go on", lambda: self.times()[-1] > killed_ms + 1000, HANG_SECONDS)
        times = self.times()
        self.assertEqual(times, [created["created_ms"] + 200 * (i + 1) for i in range(len(times))])

    def test_rights_and_audit_lines(self):
        self.use_secured_broker("--audit-log", str(self.home / "audit"))
        for queue in "own", "seen", "hidden":
            self.do(f"queue create {queue}")
            self.do(f"schedule create of-{queue} --queue {queue} --every 1h --value content")
        self.do("user add bob", stdin="builder\n")
        self.do("acl allow bob read write --topic own")
        self.do("acl allow bob describe --topic seen")
        self.log_in("bob", "builder")
        self.assertEqual({one["name"]: one["value"] for one in self.ask("schedule list")},
                         {"of-own": "content", "of-seen": None})
        for command in ("pause of-own", "delete of-own", "create of-own --queue own --every 2h --value x --replace"):
            self.fails(f"schedule {command}", REFUSED, "has not created the schedule")
        self.assertEqual(self.ask("schedule create mine --queue own --every 1h --value x")["creator"], "bob")
        self.do("schedule pause mine")
        self.fails("schedule pause of-seen", REFUSED, "TOPIC_AUTHORIZATION_FAILED")
        self.fails("schedule delete of-hidden", NOT_FOUND, "no such schedule")
        self.fails("schedule list --queue hidden", REFUSED, "TOPIC_AUTHORIZATION_FAILED")
        self.fails("schedule create more --queue seen --every 1h --value x", REFUSED, "TOPIC_AUTHORIZATION_FAILED")

        def changes():
            lines = [json.loads(line) for line in (self.home / "audit").read_text().split("\n")[:-1]]
            return [(one["user"], one["details"]["request"]["action"], one["details"]["request"]["schedule"]["name"])
                    for one in lines
                    if one.get("request") == "ChangeSchedule" and one["errors"] == []]
        wait_until("the pause has its line", lambda: ("bob", "pause", "mine") in changes())
        self.assertIn(("admin", "create", "of-hidden"), changes())
        self.assertNotIn("content", (self.home / "audit").read_text())

    def test_a_restore_keeps_the_beat_and_repeats_no_time(self):
        self.start()
        for queue in "q", "other":
            self.do(f"queue create {queue}")
        self.do("schedule create tick --queue q --every 200ms --value go --key acme --priority high")
        self.do("schedule create nightly --queue other --cron @daily --zone Europe/Berlin --value größe")
        self.do("schedule pause nightly")
        self.await_jobs(2)

        def definitions():
            return [{**one, "next_ms": 0, "last_ms": 0, "problem": 0, "advice": 0} for one in self.ask("schedule list")]
        before = definitions()
        self.assertEqual([(one["key"], one["priority"]) for one in before], [(None, "normal"), ("acme", "high")])
        self.assertEqual(self.ask(f"backup {self.home}/all --records")["schedules"], 2)
        self.assertEqual(self.ask(f"backup {self.home}/one --topic q")["schedules"], 1)
        self.broker.kill()
        self.broker.data.rename(self.home / "old-data")

        self.start()
        self.assertEqual(self.ask(f"restore {self.home}/all")["schedules"], 2)
        self.assertEqual(definitions(), before)
        self.await_jobs(len(self.jobs()) + 2)
        times = self.times()
        self.assertEqual(times, sorted(set(times)))
        self.assertEqual({(one - before[1]["created_ms"]) % 200 for one in times}, {0})

    def test_a_copy_takes_a_schedule_only_after_its_promotion(self):
        source, target = (self.make_brokers(node_id)[0] for node_id in (1, 2))
        for broker in source, target:
            broker.start()
            broker.wait_ready()
        create = "schedule create tick --queue q --every 200ms --value go"
        self.use(source)
        self.do("queue create q")
        self.do(create)
        self.use(target)
        self.do(f"mirror create old --from {source.kafka}")
        wait_until("jobs are copied", lambda: self.attempt("consume q -e")[1], HANG_SECONDS)
        self.fails(create, REFUSED, "copy")
        self.use(source)
        self.do("schedule delete tick")
        self.use(target)
        self.do("mirror promote old --yes")
        created_ms = self.ask(create)["created_ms"]
        wait_until("the new schedule makes jobs", lambda: created_ms + 400 in self.times(), HANG_SECONDS)
        self.assertIn(created_ms + 200, self.times())

    def test_a_long_list_comes_in_pages(self):
        self.start()
        self.do("queue create q")
        names = [f"s{i:02}" for i in range(40)]
        for name in names:
            self.http.post("/api/schedules", {"name": name, "queue": "q", "every": "1d", "value": "x" * 30_000})
        self.assertEqual([(one["name"], len(one["value"])) for one in self.ask("schedule list")],
                         [(name, 30_000) for name in names])
        page = self.http.get("/api/schedules?skip=30&limit=2")
        self.assertEqual((page["total"], [one["name"] for one in page["schedules"]]), (40, ["s30", "s31"]))


if __name__ == "__main__":
    unittest.main()
