"""A worker's children import its program again."""
import os
import socket
import unittest

from _cluster import HANG_SECONDS
from _libraries.python import PythonTest

SLOW = """
import os, socket, sys
import kontiki

if __name__ == "__main__":
    worker = kontiki.Worker(kontiki.Client(os.environ["KONTIKI_URL"]), "q", processes=1)
    worker.handle("job", print)
    worker.run()
else:
    socket.create_connection(("127.0.0.1", int(sys.argv[1]))).recv(1)
"""
ADDING = """
import os
import kontiki

client = kontiki.Client(os.environ["KONTIKI_URL"])
if os.environ.get("AT_IMPORT"):
    client.queue("at-import").add("job")

def job(_):
    client.queue("in-handler").add("job")

if __name__ == "__main__":
    worker = kontiki.Worker(client, "q", processes=1, max_jobs=1, start_method=os.environ.get("AT_IMPORT"))
    worker.handle("job", job)
    worker.run()
"""
TASKS = """
import kontiki

app = kontiki.App()
app.task(name="job", queue="q")(print).add()
"""


class PythonChildImports(PythonTest):
    def setUp(self):
        super().setUp()
        self.queue = self.library.queue("q")
        self.queue.ensure(results_ms=3_600_000)

    def test_a_stop_during_the_import_leaves_no_process(self):
        self.save("worker.py", SLOW)
        with socket.create_server(("127.0.0.1", 0)) as gate:
            gate.settimeout(HANG_SECONDS)
            worker = self.program("worker.py", str(gate.getsockname()[1]))
            with gate.accept()[0] as importing:
                worker.terminate()
                worker.ends()
                importing.settimeout(HANG_SECONDS)
                self.assertEqual(importing.recv(1), b"")

    def test_a_child_repeats_no_add_of_the_import(self):
        queue = self.library.queue("at-import")
        queue.ensure()
        self.save("worker.py", ADDING)
        for method in "spawn", "forkserver":
            self.assertIn("adds to 'at-import' while it imports", self.program("worker.py", AT_IMPORT=method).ends(1))
        self.assertEqual(queue.describe()["written"], 2)
        self.save("tasks.py", TASKS)
        log = self.program("-m", "kontiki", "worker", "tasks:app", "--processes", "1").ends(1)
        self.assertIn("adds to 'q' while it imports", log)
        self.assertEqual(self.queue.describe()["written"], 1)

    def test_a_handler_may_add_and_children_need_no_temporary_file(self):
        self.library.queue("in-handler").ensure()
        self.save("worker.py", ADDING)
        temporary = os.path.join(self.folder, "temporary")
        os.mkdir(temporary)
        worker = self.program("worker.py", TMPDIR=temporary)
        self.queue.wait(self.queue.add("job"))
        self.assertEqual(os.listdir(temporary), [])
        self.queue.wait(self.queue.add("job"))
        worker.terminate()
        worker.ends()
        self.assertEqual(self.library.queue("in-handler").describe()["written"], 2)


if __name__ == "__main__":
    unittest.main()
