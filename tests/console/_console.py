"""The base of the tests in this folder."""
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "process"))

from _commands import CommandTest  # noqa: E402

# A reassignment lasts until the test has seen it. Its next step of 1 MiB comes well within a test's wait.
SLOW_MOVES = "--move-bytes-per-second", "128KiB"


class ConsoleTest(CommandTest):
    def open_cluster(self):
        self.use(*self.cluster(1, 2, 3, options=("--group.initial.rebalance.delay.ms", "0", *SLOW_MOVES)))
        return self.brokers

    def secured_cluster(self):
        """Three brokers with rules and the user admin:secret, whom the commands use. The third is read only."""
        (self.home / "users").write_text("admin:secret\n")
        options = "--users", str(self.home / "users"), "--acls", "true", *SLOW_MOVES
        brokers = self.use(*self.make_brokers(1, 2, 3, options=options))
        brokers[2].options += "--http-read-only", "true"
        for broker in brokers:
            broker.start()
        for broker in brokers:
            broker.wait_ready()
        self.log_in("admin", "secret")
        return self.brokers
