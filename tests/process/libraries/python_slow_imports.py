"""A stop does not wait for a child, or for the fork server, that still imports the program."""
import socket
import unittest

from _cluster import HANG_SECONDS
from _libraries.python import PythonTest

PROGRAM = """
import os, socket, sys
import kontiki

if __name__ == "__main__":
    worker = kontiki.Worker(kontiki.Client(os.environ["KONTIKI_URL"]), "q", processes=1, start_method=sys.argv[1])
    worker.handle("job", print)
    worker.run()
else:
    socket.create_connection(("127.0.0.1", int(sys.argv[2]))).recv(1)
"""


class PythonSlowImports(PythonTest):
    def test_a_stop_during_the_import(self):
        self.library.queue("q").ensure()
        self.save("worker.py", PROGRAM)
        for method in "spawn", "forkserver":
            with self.subTest(method), socket.create_server(("127.0.0.1", 0)) as gate:
                gate.settimeout(HANG_SECONDS)
                worker = self.program("worker.py", method, str(gate.getsockname()[1]))
                with gate.accept()[0]:
                    worker.terminate()
                    worker.ends()


if __name__ == "__main__":
    unittest.main()
