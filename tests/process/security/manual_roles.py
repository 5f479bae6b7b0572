"""Each role of docs/run/securing.md may do what the page says, and not the work of the others."""
import os
import subprocess
import unittest
from pathlib import Path

from _cluster import HANG_SECONDS, KONTIKI, wait_until
from _commands import CommandTest
from _transcript import FILE

PAGE = Path(__file__).resolve().parents[3] / "docs/run/securing.md"
REFUSED = 5
ALLOWED = {
    "deployer": ["queue create payouts --tries 2", "queue alter payouts --tries 1 --results 1h --keep 1h"],
    "producer": ["produce payouts", "produce payouts --id later --delay 1h", "queue job show payouts later",
                 "schedule create hourly --queue payouts --every 1h --value go", "schedule delete hourly"],
    "worker": ["queue work payouts --exec false --count 1"],
    "oncall": ["cluster health", "queue stats payouts", "queue pause payouts", "queue resume payouts",
               "queue job run payouts later", "queue job cancel payouts later", "queue purge payouts --yes"],
}
FORBIDDEN = {"deployer": "queue job cancel payouts later", "producer": "queue pause payouts",
             "worker": "queue job run payouts later",
             "oncall": "acl allow oncall all --cluster", "backup": "topic delete payouts"}


class ManualRoles(CommandTest):
    def test_each_role(self):
        self.use_secured_broker()
        for user in FORBIDDEN:
            (self.home / f"{user}.password").write_text("secret\n")
        script = dict(FILE.findall(PAGE.read_text()))["roles.sh"]
        as_admin = f'kontiki() {{ "$0" "$@" {" ".join(self.at)}; }}\n'
        subprocess.run(["sh", "-c", as_admin + script, os.path.abspath(KONTIKI)],
                       cwd=self.home, check=True, stdout=subprocess.DEVNULL, timeout=2 * HANG_SECONDS)
        for user, commands in ALLOWED.items():
            self.log_in(user, "secret")
            for command in commands:
                with self.subTest(user=user, command=command):
                    self.do(command, stdin="17\n")
        wait_until("on-call counts the dead letter", lambda: self.ask("queue describe payouts")["dead"] == 1, every=1)
        for user, command in FORBIDDEN.items():
            self.log_in(user, "secret")
            with self.subTest(user=user, command=command):
                self.fails(command, REFUSED, "lacks the permission")


if __name__ == "__main__":
    unittest.main()
