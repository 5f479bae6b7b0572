"""Java's consumer reads a topic that is deleted and made anew under it: it skips no record of the new one."""
import signal
import subprocess
import unittest
from pathlib import Path

from _beside import HERE
from _cluster import ProcessTest, die_with_parent, pause_process, wait_until
from kafka import QUICK_JVM, class_path

READ_SECONDS = 60
OLD = [f"old-{number}" for number in range(40)]
NEW = [f"new-{number}" for number in range(100)]


class MadeAnew(ProcessTest):
    def fill(self, brokers, values):
        self.create_topic(brokers, "events")
        self.kontiki("produce", "events", "-b", self.addresses(brokers), stdin="\n".join(values) + "\n")

    def test_a_member_to_which_the_broker_assigns(self):
        """A classic member keeps its position in the old topic, also with Kafka."""
        brokers = [self.one_broker("--group.initial.rebalance.delay.ms", "0")]
        self.fill(brokers, OLD)
        output = Path(self.folder) / "values"
        command = ["java", *QUICK_JVM, "-cp", class_path(), str(HERE / "MadeAnew.java")]
        with open(output, "wb") as out:
            consumer = subprocess.Popen([*command, self.addresses(brokers)],
                                        stdin=subprocess.DEVNULL, stdout=out, preexec_fn=die_with_parent)
        self.addCleanup(consumer.wait)
        self.addCleanup(consumer.kill)

        def read():
            """The values, without the lines that Java logs."""
            return [line for line in output.read_text().splitlines() if line in OLD + NEW]
        wait_until("the old topic is read", lambda: read() == OLD, READ_SECONDS)
        # The consumer must not see the moment without the topic.
        pause_process(consumer)
        self.kontiki("topic", "delete", "events", "-b", self.addresses(brokers))
        self.fill(brokers, NEW)
        consumer.send_signal(signal.SIGCONT)
        # Until its next heartbeat, Java may read the new topic from its old position on.
        wait_until("the new topic is read from its start", lambda: read()[-len(NEW):] == NEW, READ_SECONDS)


if __name__ == "__main__":
    unittest.main()
