"""One job in a real browser, through four failed tries and a killed leader. The steps are in job-story.test.js."""
import unittest

from _console import ConsoleTest
from _node import HERE, run_node


class JobStory(ConsoleTest):
    def test_a_job_tells_its_story(self):
        self.open_cluster()
        self.do("queue create billing --tries 6 --backoff 1h --lock 1h --keep 1h --results 1h")
        self.wait_in_step(self.brokers, "billing", 3)
        leader = self.leader_of(self.brokers, "billing")
        leader_last = sorted(self.brokers, key=lambda broker: broker is leader)
        self.assertEqual(run_node(HERE / "job-story.test.js", leader_last), 0)


if __name__ == "__main__":
    unittest.main()
