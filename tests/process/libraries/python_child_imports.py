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
client.queue("at-import").add("job")

def job(_):
    client.queue("in-handler").add("job")

if __name__ == "__main__":
    worker = kontiki.Worker(client, "q", processes=1, max_jobs=1)
    worker.handle("job", job)
    worker.run()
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

    def test_an_add_at_the_import_is_a_warning_and_children_need_no_temporary_file(self):
        for name in "at-import", "in-handler":
            self.library.queue(name).ensure()
        self.save("worker.py", ADDING)
        temporary = os.path.join(self.folder, "temporary")
        os.mkdir(temporary)
        worker = self.program("worker.py", TMPDIR=temporary)
        self.queue.wait(self.queue.add("job"))
        self.assertEqual(os.listdir(temporary), [])
        self.queue.wait(self.queue.add("job"))
        worker.terminate()
        log = worker.ends()
        self.assertGreaterEqual(log.count("adds to 'at-import' while it imports the program"), 2)
        self.assertNotIn("in-handler", log)


if __name__ == "__main__":
    unittest.main()
