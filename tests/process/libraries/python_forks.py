"""A process that a handler forks gives no verdict, and takes no job."""
import unittest

from _libraries.python import PythonTest

PROGRAM = """
import os, sys
import kontiki

def forks(job):
    if (child := os.fork()) == 0:
        return sys.exit(job.data) if job.data != "return" else None
    return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])

if __name__ == "__main__":
    worker = kontiki.Worker(kontiki.Client(os.environ["KONTIKI_URL"]), "q", **%r)
    worker.handle("forks", forks)
    worker.run()
"""


class PythonForks(PythonTest):
    def test_the_handler_sees_the_exit_code_of_its_child(self):
        queue = self.library.queue("q")
        queue.ensure(tries=1, results_ms=3_600_000)
        for options in {}, {"processes": 1}, {"processes": 1, "start_method": "fork"}:
            self.save("worker.py", PROGRAM % options)
            worker = self.program("worker.py")
            codes = [queue.wait(queue.add("forks", how)) for how in (0, 3, None, "a message", "return")]
            self.assertEqual(codes, [0, 3, 0, 1, 0])
            worker.terminate()
            worker.ends()


if __name__ == "__main__":
    unittest.main()
