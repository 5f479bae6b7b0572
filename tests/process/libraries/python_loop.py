"""The loop of a Python worker wakes for each event, and keeps its timeout. Renewals and stops depend on that."""
import subprocess
import sys
import unittest

from _cluster import HANG_SECONDS
from _libraries import WITH_PYTHON_LIBRARY

BEGINNING = """
import signal, threading, time
from kontiki._engine.loop import Loop
loop = Loop()
"""
TINY_TIMEOUTS = """
for _ in range(1000):
    loop.post(lambda: None)
    loop.turn(0)
    loop.turn(1e-7)
"""
SLOW_SIGNAL = """
signal.signal(signal.SIGALRM, lambda *_: time.sleep(0.3))
signal.setitimer(signal.ITIMER_REAL, 0.05)
loop.turn(0.2)
"""
MANY_THREADS = """
seen = []
def post_many():
    for number in range(5000):
        loop.post(lambda: seen.append(1))
for _ in range(4):
    threading.Thread(target=post_many).start()
while len(seen) < 20000:
    loop.turn(3600)
"""


class PythonLoop(unittest.TestCase):
    def assert_ends(self, program):
        done = subprocess.run([sys.executable, "-B", "-c", BEGINNING + program], env=WITH_PYTHON_LIBRARY,
                              timeout=HANG_SECONDS, check=False)
        self.assertEqual(done.returncode, 0)

    def test_a_timeout_that_has_passed_already_ends_the_turn(self):
        self.assert_ends(TINY_TIMEOUTS)

    def test_a_signal_that_outlasts_the_timeout_ends_the_turn(self):
        self.assert_ends(SLOW_SIGNAL)

    def test_no_event_of_several_threads_waits_for_a_timeout(self):
        self.assert_ends(MANY_THREADS)


if __name__ == "__main__":
    unittest.main()
