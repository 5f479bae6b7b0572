"""Runs each flag and command of docs/learn/from-bullmq-and-sidekiq.md as it is printed there, in the page's order."""
import json
import re
import shlex
import unittest
from pathlib import Path

from _commands import CommandTest

PAGE = (Path(__file__).resolve().parents[3] / "docs/learn/from-bullmq-and-sidekiq.md").read_text()
OURS = re.findall(r"\| `([^`]+)` \|$", PAGE.partition("## In TypeScript")[0], re.M)


class FromJobQueues(CommandTest):
    def test_each_flag_and_command_works(self):
        self.use(self.one_broker())
        work = self.home / "work.sh"
        work.write_text("#!/bin/sh\ncat\n")
        work.chmod(0o755)
        self.do("queue create emails")
        self.do("queue create urgent")
        flags = [one for one in OURS if one.startswith("--")]
        commands = [one for one in OURS if one.startswith("kontiki ")]
        self.assertEqual(len(flags) + len(commands), len(OURS))

        for flag in flags:
            self.do(f"queue alter emails {flag}")
        rules = json.loads(self.do("queue describe emails --json"))
        self.assertEqual([rules[name] for name in ("tries", "rate", "key_concurrency", "fair", "dead_letters")],
                         [6, "100/s", 2, True, None])

        for command in commands:
            words = shlex.split(command.replace("./work.sh", f"{work} --exit-at-end"))[1:]
            with self.subTest(command):
                self.do("", *words, stdin="ada:hello\n")
        self.assertEqual([one["name"] for one in json.loads(self.do("queue list --json"))], ["urgent"])


if __name__ == "__main__":
    unittest.main()
