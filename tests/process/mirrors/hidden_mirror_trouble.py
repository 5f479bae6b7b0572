"""`mirror status` fails for trouble in a topic that the user may not describe, and does not name that topic."""
import unittest

from _cluster import Brokers, wait_until
from _commands import CommandTest

DEGRADED = 8


class HiddenMirrorTrouble(CommandTest):
    def check_watcher(self, code):
        self.log_in("watcher", "password")
        found, out, _ = self.attempt("mirror status old")
        self.assertEqual(found, code, out)
        self.assertNotIn("orders", out)
        self.log_in("admin", "secret")

    def await_state(self, state):
        wait_until(state, lambda: f"orders {state}" in " ".join(self.attempt("mirror status old")[1].split()))

    def test_a_taken_name_and_a_stopped_copy(self):
        host = Brokers()
        self.addCleanup(host.remove)
        source = host.one_broker()
        self.kontiki("produce", "orders", "-b", source.kafka, stdin="a\n")
        self.use_secured_broker()
        self.do("user add watcher", stdin="password\n")
        self.do("acl allow watcher describe --cluster")
        self.do("produce orders", stdin="own\n")
        self.do(f"mirror create old --from {source.kafka}")
        self.await_state("name_taken")
        self.check_watcher(DEGRADED)
        self.do("topic delete orders")
        self.await_state("copying")
        self.check_watcher(0)
        self.kontiki("topic", "delete", "orders", "-b", source.kafka)
        self.await_state("deleted")
        self.check_watcher(DEGRADED)


if __name__ == "__main__":
    unittest.main()
