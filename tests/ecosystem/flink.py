"""Flink counts exactly once across a kill, a restore from its checkpoint, and the death of a broker."""
import itertools
import signal
import unittest

from _programs import OnKafka, ProgramTest, compiled, version
from _cluster import pause_process
from downloads import jars
from kafka import LOGGER, logger_settings

PAGES = ["home", "cart", "help", "search", "login"]
SINKS = ("clicks-incrementing", "clicks-pooling")


class Flink(ProgramTest):
    def start_job(self, *checkpoint):
        libraries = jars("flink", f"org.apache.flink:flink-clients:{version('Flink')}",
                         f"org.apache.flink:flink-connector-base:{version('Flink')}",
                         f"org.apache.flink:flink-connector-kafka:{version('its Kafka connector')}", *LOGGER)
        self.start("job", *compiled("Clicks", f"{logger_settings()}:{libraries}", f"-Djava.io.tmpdir={self.home}"),
                   *checkpoint)

    def click(self):
        self.write("clicks", PAGES * 10)
        self.clicks += 10

    def assert_counted(self):
        expected = [f"{page} {count}" for page, count in itertools.product(PAGES, range(1, self.clicks + 1))]
        for topic in SINKS:
            self.assertCountEqual(self.wait_for_values(topic, len(expected)), expected)

    def is_stopped_in_transactions(self):
        """Does the job stand still with an open transaction of each sink, after it has committed others?"""
        self.click()
        has_committed = all(self.values(topic) for topic in SINKS)
        pause_process(self.programs["job"])
        names = [one["transactional_id"] for one in self.ask("transaction list")]
        if has_committed and all(any(name.startswith(topic) for name in names) for topic in SINKS):
            return True
        self.programs["job"].send_signal(signal.SIGCONT)
        return False

    def test_each_click_counts_once(self):
        self.paste("Flink")
        self.clicks = 0
        self.start_job()
        self.wait("the job has open transactions", self.is_stopped_in_transactions)
        self.kill("job")
        checkpoints = [one.parent for one in self.home.glob("checkpoints/*/chk-*/_metadata")]
        self.start_job(max(checkpoints, key=lambda one: int(one.name.removeprefix("chk-"))))
        self.click()
        self.assert_counted()
        self.click()
        self.kill_leader(SINKS[0])
        self.assert_counted()
        self.click()
        self.assert_counted()
        self.wait("the group shows the job's progress", lambda: self.ask("group describe clicks")[0]["total_lag"] == 0)


class FlinkOnKafka(OnKafka, Flink):
    pass


if __name__ == "__main__":
    unittest.main()
