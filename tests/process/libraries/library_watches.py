"""The waits of both libraries share requests, outlast a broker, and poll a broker that lacks the route."""
import json
import sys
import unittest

from _http import Http
from _libraries import WITH_PYTHON_LIBRARY, link_typescript
from _libraries.proxy import Proxy
from _libraries.scene import until
from _node_workers import NodeTest, Program

# Each program waits for the offsets below a count. The first wait begins alone, and the others join it.
PYTHON = """
import asyncio, json, sys, kontiki
name, count, *urls = sys.argv[1:]
queue = kontiki.Client(urls, timeout=120).queue(name)
async def main():
    first = asyncio.create_task(asyncio.to_thread(queue.wait, kontiki.Place(0, 0), 600))
    await asyncio.sleep(0.1)
    others = [queue.wait_async(kontiki.Place(0, offset), 600) for offset in range(1, int(count))]
    print(json.dumps(await asyncio.gather(first, *others)))
asyncio.run(main())
"""
TYPESCRIPT = """
const [name, count, ...urls] = process.argv.slice(1);
const queue = new (require("kontiki").Client)(urls, { timeoutMs: 120_000 }).queue(name);
const wait = (offset) => queue.wait({ partition: 0, offset }, { timeoutMs: 600_000 });
const waits = [wait(0)];
setTimeout(async () => {
    while (waits.length < count) waits.push(wait(waits.length));
    console.log(JSON.stringify(await Promise.all(waits)));
}, 100);
"""
COMMANDS = (sys.executable, "-c", PYTHON), ("node", "-e", TYPESCRIPT)


class LibraryWatches(NodeTest):
    def create(self, queue, count, **rules):
        self.http.post("/api/queues", {"name": queue, "lock_ms": 600_000, "keep_ms": None, **rules})
        for first in range(0, count, 1000):
            self.http.post(f"/queues/{queue}/add", {"jobs": [{"value": "x"}] * min(count - first, 1000)})

    def callers(self, queue, count, broker, *further_urls, fate=lambda path: None):
        """Returns a program of each language, with its proxy."""
        pairs = []
        for command in COMMANDS:
            proxy = self.enterContext(Proxy(broker))
            self.addCleanup(proxy.shutdown)
            proxy.fate = fate
            arguments = queue, str(count), proxy.url, *further_urls
            pairs.append((Program(self, *command, *arguments, env=WITH_PYTHON_LIBRARY), proxy))
        return pairs

    def await_watches(self, callers, count):
        for _, proxy in callers:
            until("all jobs are watched", lambda: count == len(
                {offset for request in proxy.seen("/wait") for offset in json.loads(request.body)["offsets"]}))

    def finish(self, queue, callers, results):
        jobs = []

        def has_all():
            jobs.extend(self.http.ask("POST", f"/queues/{queue}/{queue}/take?max=500&wait=1s")[1].get("messages", []))
            return len(jobs) == len(results)
        until("all jobs are taken", has_all)
        receipts = [{"receipt": job["receipt"], "result": str(job["offset"])} for job in jobs]
        for first in range(0, len(receipts), 1000):
            self.http.post(f"/queues/{queue}/{queue}/accept", {"receipts": receipts[first:first + 1000]})
        for program, _ in callers:
            self.assertEqual(json.loads(program.ends().said()[0]), results)

    def test_three_brokers(self):
        link_typescript(self.folder)
        brokers = self.cluster(1, 2, 3)
        self.http = Http(brokers[0])
        self.create("many", 1100)

        callers = self.callers("many", 1100, brokers[0])
        self.await_watches(callers, 1100)
        self.finish("many", callers, list(range(1100)))
        for _, proxy in callers:
            # On a slow machine, a request may time out, or a wait may check its job.
            early = proxy.requests[0].time + 3
            self.assertEqual([request.path for request in proxy.seen("/job?") if request.time < early], [])
            self.assertGreater(max(len(json.loads(request.body)["offsets"]) for request in proxy.seen("/wait")), 100)

        self.create("busy", 2, results_ms=3_600_000)
        callers = self.callers("busy", 2, brokers[0], fate=lambda path: 429 if "/wait" in path else None)
        until("both poll", lambda: all(len(proxy.seen("/job?")) > len(proxy.seen("/wait")) + 6 for _, proxy in callers))
        self.finish("busy", callers, [0, 1])

        self.create("outage", 20, results_ms=3_600_000)
        leader = self.leader_of(brokers, "outage")
        other = next(broker for broker in brokers if broker is not leader)
        self.http = Http(other)
        callers = self.callers("outage", 20, leader, f"http://{other.http}")
        self.await_watches(callers, 20)
        leader.kill()
        self.finish("outage", callers, list(range(20)))


if __name__ == "__main__":
    unittest.main()
