"""A broker as a service of its machine: signals, its log, and what it tells operators while it cannot serve clients."""
import json
import re
import signal
import unittest

from _cluster import ProcessTest, wait_until


class Service(ProcessTest):
    def test_signals_that_are_no_end_do_not_end_it(self):
        broker = self.one_broker()
        for number in (signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2):
            broker.process.send_signal(number)
        wait_until("it says what it has read", lambda:
                   "SIGHUP: reading settings, certificates and users again" in broker.log_text())
        self.kontiki("produce", "t", "-b", broker.kafka, stdin="still there\n")
        self.assertEqual(broker.stop(signal.SIGTERM), 0)

    def test_closed_standard_files_are_no_files_of_its_data(self):
        broker, = self.make_brokers(1)
        broker.run_in = ["sh", "-c", 'exec "$0" "$@" <&- >&- 2>&-']
        broker.start()
        broker.wait_ready()
        self.kontiki("produce", "t", "-b", broker.kafka, stdin="one\n")
        self.assertEqual(self.kontiki("consume", "t", "-e", "-b", broker.kafka), "one\n")
        for path in broker.files():
            self.assertNotIn(b"serves Kafka clients", path.read_bytes(), path)

    def test_times_of_the_log_are_times_of_commands(self):
        broker, = self.make_brokers(1)
        broker.run_in = ["env", "TZ=Asia/Kolkata"]
        broker.start()
        broker.wait_ready()
        began = wait_until("the first line of the log", broker.log_text).split()[0]
        self.assertRegex(began, r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}\+05:30$")
        self.kontiki("produce", "t", "-b", broker.kafka, stdin="1\n2\n3\n")
        self.kontiki("consume", "t", "-g", "g", "-n", "3", "-b", broker.kafka)
        reset = self.kontiki("group", "reset-offsets", "g", "--topic", "t", "--to-time", began, "--dry-run",
                             "--json", "-b", broker.kafka)
        told = json.dumps(json.loads(reset), separators=(",", ":"))
        self.assertEqual(re.findall(r'"after":(\d+)', told), ["0"], reset)

    def test_the_first_start_names_the_seeds_that_are_missing(self):
        brokers = self.make_brokers(1, 2, 3)
        for broker in brokers[:2]:
            broker.start()
        told = f"{brokers[2].peer} did not answer yet"
        wait_until("the missing one alone is named", lambda: told in brokers[0].get("/ready")[1])
        self.assertEqual(brokers[0].get("/ready")[0], 503)
        brokers[2].start()
        for broker in brokers:
            broker.wait_ready()

    def test_the_log_says_that_no_majority_is_left(self):
        brokers = self.cluster(1, 2, 3)
        for broker in brokers[1:]:
            broker.kill()
        wait_until("it says so", lambda:
                   re.search(r" W no client has been served for 5 s. Not ready: ", brokers[0].log_text()))
        brokers[1].start()
        wait_until("and when that is over", lambda: "clients are served again" in brokers[0].log_text())


if __name__ == "__main__":
    unittest.main()
