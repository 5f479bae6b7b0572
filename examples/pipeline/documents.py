"""The parent of a pipeline, and its first stage. `python3 documents.py worker` runs them, and `add` adds documents."""
import os
import sys

import kontiki

client = kontiki.Client(os.environ.get("KONTIKI_URL", "http://localhost:9094").split(","))
documents, scans, models = client.queue("documents"), client.queue("scans"), client.queue("models")


def document(job: kontiki.Job[str]) -> list[str]:
    try:
        pages = job.call("ocr", scans, "read", job.data)
        tags = job.call_many("tags", [{"queue": "models", "name": "classify", "data": page} for page in pages])
    except kontiki.ChildFailed as failure:
        print(f"{job.id}: {len(failure.failed)} of {len(failure.children)} children failed", flush=True)
        raise
    return job.step("file", lambda: archive(job.id, tags))


def read(job: kontiki.Job[str]) -> list[str]:
    print("read", job.data, flush=True)
    return job.data.split("|")


def archive(name: str, tags: list[str]) -> list[str]:
    print(f"{name}: filed as {', '.join(tags)}", flush=True)
    return tags


if __name__ == "__main__":
    documents.ensure()
    scans.ensure()
    models.ensure(rate="50/s", tries=3, backoff_ms=100, backoff_max_ms=1000)
    if sys.argv[1:] == ["worker"]:
        worker = kontiki.Worker(client, ["documents", "scans"], concurrency=4)
        worker.handle("document", document)
        worker.handle("read", read)
        worker.run()
    elif sys.argv[1:] == ["add"]:
        documents.add("document", "a letter|an invoice", unique_id="mail")
        documents.add("document", "a claim|a photo|a receipt", unique_id="damage")
    else:
        sys.exit("Say `worker` or `add`.")
