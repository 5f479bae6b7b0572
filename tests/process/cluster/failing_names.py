"""Brokers find each other again while the name service fails."""
import os
import subprocess
import sys
import unittest
from pathlib import Path

from _cluster import ProcessTest, wait_until

INSIDE = "NAMES_TEST_IN_OWN_NAMESPACES"


class FailingNames(ProcessTest):
    def stand_in(self, path, text):
        own = Path(self.folder) / Path(path).name
        own.write_text(text)
        subprocess.run(["mount", "--bind", str(own), path], check=True)
        return own

    def test_the_last_addresses_serve(self):
        self.stand_in("/etc/nsswitch.conf", "hosts: files\n")
        hosts = self.stand_in("/etc/hosts", "127.0.0.1 node1 node2 node3\n")
        brokers = self.make_brokers(1, 2, 3)
        for broker in brokers:
            broker.peer = broker.peer.replace("127.0.0.1", f"node{broker.node_id}")
        for broker in brokers:
            broker.seeds = ",".join(other.peer for other in brokers)
            broker.start()
        self.wait_for_brokers(brokers, 3)
        self.create_topic(brokers, "t", replication_factor=3)
        self.wait_in_step(brokers, "t", 3)

        hosts.write_text("")
        for silent in brokers:  # the others give up their connections to it
            other = next(broker for broker in brokers if broker is not silent)
            before = other.log_text().count(f"node {silent.node_id} is down")
            silent.pause()
            wait_until("the broker counts as down",
                       lambda: other.log_text().count(f"node {silent.node_id} is down") > before)
            silent.resume()
            self.wait_for_brokers(brokers, 3)
        self.wait_in_step(brokers, "t", 3)
        self.kontiki("produce", "t", "-b", self.addresses(brokers), stdin="one\n")
        self.assertTrue(any("The name service fails for node" in broker.log_text() for broker in brokers))


if __name__ == "__main__":
    if os.environ.get(INSIDE):
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        unittest.main()
    words = ["unshare", "--net", "--mount", *([] if os.geteuid() == 0 else ["--map-root-user"])]
    if subprocess.run([*words, "true"], check=False).returncode != 0:
        print("SKIPPED, nothing was tested: no namespaces can be made here")
        sys.exit(77)
    os.execvpe(words[0], [*words, sys.executable, "-B", *sys.argv], {**os.environ, INSIDE: "1"})
