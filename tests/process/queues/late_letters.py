"""A call that has waited for a dead letter in vain says so. A backup and the first letter's topic are waited for."""
import json
import os
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

from _cluster import HANG_SECONDS, wait_until
from _commands import CommandTest
from _http import Http
from _libraries.python import kontiki
from _node_workers import compile_typescript, link_typescript

DISK_BYTES = 160 << 20
NODE_CALLS = """
import { Client } from "kontiki";
const queue = new Client([process.argv[1]]).queue("q");
const show = (error) => console.log(`${error.constructor.name}: ${error.message}`);
await Promise.all([queue.jobs("dead").next(), queue.redriveJob({ partition: 0, offset: 1 }).catch(show)]);
"""


class LateLetters(CommandTest):
    def serve(self, *options, data=None):
        broker, = self.use(*self.make_brokers(1, options=("--shards", "1", *options)))
        broker.data = data or broker.data
        broker.start()
        broker.wait_ready(HANG_SECONDS)
        self.http, self.url = Http(broker), f"http://{broker.http}"

    def reject(self, group="q"):
        job, = self.http.post(f"/queues/q/{group}/take?wait=20s")["messages"]
        self.http.post(f"/queues/q/{group}/reject", {"receipts": [job["receipt"]]})

    def hold_up_second_letter(self, create="queue create q", group="q"):
        """A full disk takes no letter that frees no room."""
        disk = self.home / "disk"
        self.mount(disk, "-t", "tmpfs", "-o", f"size={DISK_BYTES}", "none")
        self.serve(data=disk / "data")
        self.do(create)
        self.http.post(f"/queues/q/{group}/take")
        self.http.produce("q", ["first", "second", "ready"])
        self.reject(group)
        self.assertEqual(len(self.ask(f"dlq list dlq.{group}")), 1)
        room = os.statvfs(disk)
        with open(disk / "filler", "wb") as file:
            os.posix_fallocate(file.fileno(), 0, room.f_bavail * room.f_frsize - DISK_BYTES * 3 // 16)
        wait_until("the disk is full", lambda: self.http.metric("kontiki_disk_full"), HANG_SECONDS, every=0.2)
        self.reject(group)

    def make_room(self):
        (self.home / "disk/filler").unlink()
        wait_until("the disk has room", lambda: not self.http.metric("kontiki_disk_full"), HANG_SECONDS, every=0.2)

    def test_lists_look_ups_and_backups_say_that_they_are_incomplete(self):
        compile_typescript()
        link_typescript(self.folder)
        self.hold_up_second_letter()
        queue = self.enterContext(kontiki.Client([self.url])).queue("q")
        with self.assertLogs("kontiki", "WARNING") as logs, ThreadPoolExecutor(2) as pool:
            shown = self.spawn("queue job show q --offset 1 --json")
            backup = self.spawn("backup copy --records")
            node = pool.submit(subprocess.run, ["node", "--input-type=module", "-e", NODE_CALLS, self.url], text=True,
                               cwd=self.folder, capture_output=True, timeout=HANG_SECONDS, check=True)
            listed = pool.submit(list, queue.jobs("dead"))
            with self.assertRaisesRegex(kontiki.Unavailable, "not arrived"):
                queue.redrive_job(kontiki.Place(0, 1))
        self.assertIn("first", [job["value"] for job in listed.result()])
        self.assertIn("incomplete", "".join(logs.output))
        self.assertIn("incomplete", node.result().stderr)
        self.assertIn("Unavailable: Cannot redrive", node.result().stdout)
        out, err = shown.communicate(timeout=HANG_SECONDS)
        self.assertIs(json.loads(out)["is_complete"], False)
        self.assertIn("incomplete", err)
        self.assertIn("not stored yet", backup.communicate(timeout=HANG_SECONDS)[1])

    def test_javascript_can_send_the_rest_of_a_move_back(self):
        self.hold_up_second_letter()
        path = "/api/topics/dlq.q/dead-letters/drop"
        answer = self.http.post(path)
        self.assertEqual((answer["count"], answer["is_complete"]), (1, False))
        rest = [{name: int(float(number)) for name, number in one.items()} for one in answer["rest"]]
        self.make_room()
        self.assertEqual(self.http.post(path, {"ranges": rest}), {"count": 1, "is_complete": True})

    def test_a_backup_has_the_letters_of_the_verdicts_before_it(self):
        self.hold_up_second_letter()
        self.make_room()
        self.do(f"backup {self.home}/copy --records")
        self.do("queue delete q --force")
        self.do(f"restore {self.home}/copy")
        counts = self.ask("queue describe q")
        self.assertEqual((counts["ready"], counts["dead"], self.values("dlq.q")), (1, 2, ["first", "second"]))

    def test_a_backup_names_the_late_letters_of_a_plain_group(self):
        self.hold_up_second_letter("topic create q -p 1", "workers")
        self.fails(f"backup {self.home}/copy --records", 0, "not stored yet, first in topic 'dlq.workers'")

    def test_a_command_finds_the_topic_that_the_first_letter_creates(self):
        self.serve("--errors.deadletterqueue.auto.create.topics.enable", "true")
        self.do("topic create q -p 1")
        self.do("group alter workers --set share.auto.offset.reset=earliest "
                "--set errors.deadletterqueue.topic.name=dlq.workers")
        self.http.produce("q", ["first"])
        self.reject("workers")
        self.assertEqual([one["messages"] for one in self.ask("dlq list dlq.workers")], [1])


if __name__ == "__main__":
    unittest.main()
