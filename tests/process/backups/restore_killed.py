"""A restore that is killed before each of its changes continues, and ends as one that was not killed."""
import json
import signal
import unittest
from typing import Any

from _commands import REFUSED
from _gate import GateTest
from _schemas import Registry, record

# Fetch, ListOffsets, Metadata, FindCoordinator, ApiVersions, InitProducerId, DescribeConfigs
READING = {1, 2, 3, 10, 18, 22, 32}
ALTER_CONFIGS = 44


class Killed(GateTest):
    def fill(self) -> None:
        Registry(self.start_gated()).add("t-value", record(a="int"))
        self.do("queue create jobs --unique-for 1h")
        for name in "gone", "bad", "waits":
            self.do(f"produce jobs -H x-opt-unique-id={name}", stdin=f"{name}\n")
        self.do("consume jobs --share jobs -n 2 --exec", "grep -q gone || exit 65")
        self.do("topic create a -c cleanup.policy=compact -c retention.ms=30d -c message.timestamp.after.max.ms=60000")
        self.do("produce a -K :", stdin="k:1\nl:2\n")
        self.do("group reset-offsets readers -t a --to-offset 1")
        for name in "one", "two":
            self.do(f"schedule create {name} --queue jobs --every 300d --value v")
        self.do("quota set --user shop --produce 1MB")

    def state(self) -> list[Any]:
        topics = ("a", "jobs", "dlq.jobs")
        return [[(self.values(topic), self.settings(topic)) for topic in topics], self.values("a -g readers"),
                self.values("jobs --share jobs"), [one["name"] for one in self.ask("schedule list")],
                self.ask("quota list"), Registry(self.brokers[-1]).everything()]

    def kill_at_new_change(self, key: int, request: bytes) -> None:
        # Each run has other correlation ids, producer ids and tokens. The names come before the last two.
        change = (key, len(request), request[8:] if key == ALTER_CONFIGS else request[8:32])
        if key not in READING and change not in self.changes:
            self.changes.add(change)
            self.process.kill()
            self.process.wait()

    def test_each_step_is_continued(self) -> None:
        self.fill()
        saved = self.home / "saved"
        self.do(f"backup {saved} --records")
        expected = self.state()
        # A setting that is refused makes the restore apply the others one by one.
        manifest = json.loads((saved / "cluster.json").read_text())
        manifest["topics"][0]["settings"]["foreign"] = "1"
        (saved / "cluster.json").write_text(json.dumps(manifest))
        self.start_gated()
        self.changes: set[object] = set()
        for kills in range(100):
            code, out, err = self.gated(f"restore {saved} --json", self.kill_at_new_change)
            if code != -signal.SIGKILL:
                break
        self.assertEqual((code, "foreign" in err), (REFUSED, True), err)
        self.assertEqual(len(json.loads(out)["problems"]), 1, err)
        self.assertGreater(kills, 15)
        self.assertEqual(self.state(), expected)
        self.fails(f"restore {saved}", REFUSED, "exists already")


if __name__ == "__main__":
    unittest.main()
