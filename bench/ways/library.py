"""The column Python: python3 -m ways.library SERVER. drivers.py says what it reads and prints."""
import json
import sys
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager

import kontiki

from ways import DELAY_SECONDS, NEEDLE, Place, Step, repeat


@contextmanager
def opened(server: str, place: Place) -> Iterator[Step]:
    with closing(kontiki.Client([f"http://{server}"])) as client, ThreadPoolExecutor(1) as thread:
        queue, topic, data = client.queue(place.queue), client.topic(place.queue), "x" * place.size
        steps: dict[str, Step] = {
            "add": lambda: len([queue.add("job", data)]),
            "bulk": lambda: len(queue.add_many([{"name": "job", "data": data}] * place.count)),
            "delayed": lambda: len([queue.add("job", data, delay=DELAY_SECONDS)]),
            "unique": lambda: len([queue.add("job", data, unique_id=uuid.uuid4().hex)]),
            "result": lambda: len([queue.wait(queue.add("job", data))]),
            "event": lambda: len([topic.publish("job", data)]),
            "redrive": queue.redrive,
            "key": lambda: len(list(queue.jobs("unfinished", key=NEEDLE))),
            "cancel": queue.cancel_ready}
        with ExitStack() as working:
            if place.row == "result":
                worker = kontiki.Worker(client, [place.queue])
                worker.handle("job", lambda _: data)
                working.callback(thread.submit(worker.run).result)
                working.callback(worker.stop)
            yield steps[place.row]


def main(server: str) -> None:
    with ExitStack() as cell:
        for order in map(json.loads, sys.stdin):
            items = 0
            if "row" in order:
                step = cell.enter_context(opened(server, Place(**order)))
            elif "seconds" in order:
                items = repeat(step, order["seconds"])
            else:
                cell.close()
            print(items, flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
