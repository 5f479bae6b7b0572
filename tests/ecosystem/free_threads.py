"""Workers share one process of free-threaded Python. It needs micromamba, unless FREE_PYTHON names that Python."""
import os
import subprocess
import unittest
from pathlib import Path

from _frameworks import PythonTest

FOLDER = Path.home() / ".cache/kontiki/free-threaded-python"
PROGRAM = """
import asyncio, os, sys, threading, time
import kontiki
from kontiki._engine.process_workers import WORKERS

assert not sys._is_gil_enabled()
client, done = kontiki.Client(os.environ["KONTIKI_URL"]), []
workers = [kontiki.Worker(client, name, concurrency=50, burst=True) for name in "ab"]
for worker, name in zip(workers, "ab"):
    worker.handle("job", lambda job: (time.sleep(job.data % 20 / 1000), done.append(job.id)))
    client.queue(name).ensure()
    client.queue(name).add_many([{"name": "job", "data": number} for number in range(5000)])

async def main():
    await asyncio.gather(*(worker.run_async() for worker in workers))

thread = threading.Thread(target=asyncio.run, args=(main(),), daemon=True)
thread.start()
while thread.is_alive():  # each worker reads the others like this, but far less often
    WORKERS.jobs_at_risk, WORKERS.busy_since, WORKERS.runs_suspect
assert len(set(done)) == 10_000, len(done)
"""


class FreeThreads(PythonTest):
    python = os.environ.get("FREE_PYTHON", FOLDER / "bin/python")

    def test_workers_read_each_other_while_their_jobs_change(self):
        if not Path(self.python).exists():
            subprocess.run(["micromamba", "create", "-qy", "-p", FOLDER, "--override-channels", "-c", "conda-forge",
                            "python-freethreading"], check=True)
        self.save("workers.py", PROGRAM)
        self.program("workers.py").ends()


if __name__ == "__main__":
    unittest.main()
