"""A base for tests of `kontiki queue work`."""
from pathlib import Path

from _cluster import HANG_SECONDS, wait_until
from _commands import CommandTest

# It notes its start, and runs until the file `go` is there or the test's folder is gone.
HELD = "echo $KONTIKI_DELIVERY >>begun; while [ ! -e go ] && [ -e $PWD/begun ]; do sleep 0.05; done; cat"


def is_running(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except OSError:
        return False


class WorkTest(CommandTest):
    def start(self, *node_ids, queue="jobs"):
        brokers = self.use(*self.cluster(*node_ids))
        self.do(f"queue create {queue}")
        return brokers

    def lines(self, name, count):
        """Those of a file that the commands write, once it has so many."""
        def read():
            found = (self.home / name).read_text().split() if (self.home / name).exists() else []
            return found if len(found) >= count else None
        return wait_until(f"{name} has {count} lines", read)

    def finish(self, worker):
        (self.home / "go").touch()
        out, err = worker.communicate(timeout=HANG_SECONDS)
        self.assertEqual(worker.returncode, 0, err)
        return out

    def reasons(self, topic):
        return sorted(one["reason"] for one in self.ask(f"dlq list {topic}"))

    def await_line(self, worker, text):
        self.assertTrue(any(text in line for line in worker.stderr), f"the worker has ended without '{text}'")
