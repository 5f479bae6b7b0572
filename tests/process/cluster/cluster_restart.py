"""`kontiki cluster restart` lets one broker restart at a time. $RELEASED, if it is set, is the brokers' binary."""
import os
import unittest

from _cluster import HANG_SECONDS, KONTIKI, wait_until
from _commands import DEGRADED, REFUSED, CommandTest

LOCK_SESSION_SECONDS = 45


class ClusterRestart(CommandTest):
    def start_cluster(self, *options):
        self.binary = os.environ.get("RELEASED", KONTIKI)
        brokers = self.use(*self.make_brokers(1, 2, 3, options=("--group.initial.rebalance.delay.ms", "0", *options)))
        for broker in brokers:
            broker.start()
        for broker in brokers:
            broker.wait_ready()
        return brokers

    def ask_for_restart(self, node):
        """Its command makes the file turn-N, and ends when that is removed."""
        command = f"touch turn-{node}; while [ -e turn-{node} ] && kill -0 $PPID; do sleep 0.05; done"
        return self.spawn(f"cluster restart {node} --exec", command)

    def turns(self):
        return [int(one.name[-1]) for one in self.home.glob("turn-*")]

    def test_three_at_once_take_turns_while_the_coordinator_restarts_too(self):
        brokers = self.start_cluster()
        self.do("topic create t -p 3 -r 3")
        commands = {broker.node_id: self.ask_for_restart(broker.node_id) for broker in brokers}
        while commands:
            node, = wait_until("a broker has its turn", self.turns, HANG_SECONDS)
            self.assertTrue(all(broker.is_ready() for broker in brokers if broker.node_id in commands))
            broker = brokers[node - 1]
            broker.stop()
            broker.start()
            broker.wait_ready()
            self.do("cluster health --wait")  # only the lock holds the others back now
            self.assertEqual(self.turns(), [node])
            (self.home / f"turn-{node}").unlink()
            command = commands.pop(node)
            out, err = command.communicate(timeout=HANG_SECONDS)
            self.assertEqual((command.returncode, err), (0, ""))
            self.assertIn("has caught up", out)

    def test_a_failure_frees_the_lock_and_a_broker_that_stays_down_stops_the_others(self):
        brokers = self.start_cluster()
        self.fails("cluster restart 1 --exec false", REFUSED, "`false` ended with exit code 1")
        code, _, err = self.attempt("cluster restart 2 --timeout 5s --exec", f"kill -9 {brokers[1].process.pid}")
        self.assertEqual(code, DEGRADED, err)
        self.assertIn("broker 2 is not back after its restart", err)
        self.fails("cluster restart 3 --timeout 1s --exec true", DEGRADED, "broker 2 is down")

    def test_the_lock_of_a_dead_holder_expires(self):
        self.start_cluster()
        holder = self.ask_for_restart(1)
        wait_until("broker 1 has its turn", self.turns)
        holder.kill()
        (self.home / "turn-1").unlink()
        waiting = self.spawn("cluster restart 2 --exec true")
        self.assertEqual(waiting.wait(LOCK_SESSION_SECONDS + HANG_SECONDS), 0)

    def test_a_user_without_the_right_to_the_lock_gets_a_warning(self):
        (self.home / "users").write_text("admin:secret\n")
        self.start_cluster("--users", str(self.home / "users"), "--acls", "true")
        self.log_in("admin", "secret")
        self.do("user add machine", stdin="cogwheel\n")
        self.do("acl allow machine describe --cluster")
        self.log_in("machine", "cogwheel")
        wait_until("all brokers know the user", lambda: self.attempt("cluster health")[0] == 0)
        self.fails("cluster restart 1 --exec true", 0, "acl allow USER read --group kontiki-restart")
        self.log_in("admin", "secret")
        self.do("acl allow machine read --group kontiki-restart")
        self.do("acl allow machine describe --topic *")
        self.log_in("machine", "cogwheel")
        wait_until("it takes the lock", lambda: self.attempt("cluster restart 1 --exec true")[::2] == (0, ""))


if __name__ == "__main__":
    unittest.main()
