"""A worker of the scenario `python_libraries`: library_worker.py POOL SERVER QUEUE JOBS SLOTS HAS_PROCESSES TALLY.

POOL is `kontiki`, `dramatiq`, `bullmq`, or one of Celery's pools. The worker adds so many jobs, and then appends
a byte to the file TALLY for each.
"""
import asyncio
import os
import signal
import sys
from dataclasses import dataclass

DATA = "x" * 100


@dataclass
class Work:
    pool: str
    server: str
    queue: str
    jobs: int
    slots: int
    has_processes: bool
    tally: int

    def count(self, _: object) -> None:
        os.write(self.tally, b".")


def with_kontiki(work: Work) -> None:
    import kontiki
    client = kontiki.Client([f"http://{work.server}"])
    client.queue(work.queue).add_many([{"name": "job", "data": DATA}] * work.jobs)
    worker = kontiki.Worker(client, [work.queue], concurrency=work.slots,
                            processes=work.slots if work.has_processes else None,
                            start_method="fork" if work.has_processes else None)
    worker.handle("job", lambda job: work.count(job))
    worker.run()


def with_celery(work: Work) -> None:
    import celery
    app = celery.Celery(broker=f"redis://{work.server}", task_acks_late=True, task_default_queue=work.queue)

    @app.task(name="job")
    def job(data: str) -> None:
        work.count(data)
    for _ in range(work.jobs):
        job.delay(DATA)
    app.worker_main(["worker", f"--pool={work.pool}", f"--concurrency={work.slots}", "--without-mingle",
                     "--without-gossip"])


def with_dramatiq(work: Work) -> None:
    import dramatiq
    from dramatiq.brokers.redis import RedisBroker
    broker = RedisBroker(url=f"redis://{work.server}")
    job = dramatiq.actor(lambda data: work.count(data), actor_name="job", queue_name=work.queue, broker=broker)
    for _ in range(work.jobs):
        job.send(DATA)
    broker.emit_after("process_boot")
    dramatiq.Worker(broker, worker_threads=work.slots).start()
    signal.pause()


async def with_bullmq(work: Work) -> None:
    import bullmq

    async def handle(job: object, _: str) -> None:
        work.count(job)
    settings: dict[str, object] = {"connection": f"redis://{work.server}"}
    await bullmq.Queue(work.queue, settings).addBulk([{"name": "job", "data": DATA}] * work.jobs)
    options: dict[str, object] = {**settings, "concurrency": work.slots, "autorun": False}
    await bullmq.Worker(work.queue, handle, options).run()


def main(pool: str, server: str, queue: str, jobs: str, slots: str, has_processes: str, tally: str) -> None:
    work = Work(pool, server, queue, int(jobs), int(slots), has_processes == "1",
                os.open(tally, os.O_WRONLY | os.O_APPEND))
    if pool == "bullmq":
        asyncio.run(with_bullmq(work))
    else:
        {"kontiki": with_kontiki, "dramatiq": with_dramatiq}.get(pool, with_celery)(work)


if __name__ == "__main__":
    main(*sys.argv[1:])
