"""A worker for every job of the queue `jobs`, with the library. See docs/build/frameworks.md."""
import kontiki


def work(job: kontiki.Job[object]) -> None:
    print(job.data, flush=True)


client = kontiki.Client(["http://localhost:9094"])
worker = kontiki.Worker(client, ["jobs"])
worker.handle("*", work)
worker.run()
