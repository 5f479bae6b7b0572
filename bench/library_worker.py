"""A Python worker of the scenario `libraries`: library_worker.py POOL SERVER QUEUE JOBS TALLY.

POOL is `kontiki`, or one of Celery's pools. It adds so many jobs, and then appends a byte to the file TALLY for each.
POOL:2 has two child processes.
"""
import os
import sys
from pathlib import Path

CONCURRENCY = 16
DATA = "x" * 100


def work_with_kontiki(processes: int | None, server: str, queue: str, jobs: int, tally: int) -> None:
    sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "clients/python"))
    import kontiki
    client = kontiki.Client([f"http://{server}"])
    client.queue(queue).ensure()
    client.queue(queue).add_many([{"name": "job", "data": DATA}] * jobs)
    worker = kontiki.Worker(client, [queue], concurrency=processes or CONCURRENCY, processes=processes,
                            start_method="fork" if processes else None)
    worker.handle("job", lambda _: os.write(tally, b"."))
    worker.run()


def work_with_celery(pool: str, concurrency: int, server: str, queue: str, jobs: int, tally: int) -> None:
    import celery
    words = ["worker", f"--pool={pool}", f"--concurrency={concurrency}", "--without-mingle", "--without-gossip"]
    app = celery.Celery(broker=f"redis://{server}", task_acks_late=True, task_default_queue=queue)

    @app.task(name="job")
    def job(_: str) -> None:
        os.write(tally, b".")
    for _ in range(jobs):
        job.delay(DATA)
    app.worker_main(words)


def main(pool: str, server: str, queue: str, jobs: str, tally_file: str) -> None:
    tally = os.open(tally_file, os.O_WRONLY | os.O_APPEND)
    pool, _, count = pool.partition(":")
    processes = int(count) if count else None
    if pool == "kontiki":
        work_with_kontiki(processes, server, queue, int(jobs), tally)
    else:
        work_with_celery(pool, processes or CONCURRENCY, server, queue, int(jobs), tally)


if __name__ == "__main__":
    main(*sys.argv[1:])
