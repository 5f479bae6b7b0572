"""A base for tests of results and progress. The queue is called q."""
from urllib.parse import quote

from _cluster import HANG_SECONDS, wait_until
from _http import Http
from _mirrors import MirrorTest

LARGEST = 256 << 10
WORK = "/queues/q/q/"


class ResultTest(MirrorTest):
    def start(self, rules="--results 1h", options=()):
        """Without rules there is no queue yet."""
        self.http = Http(self.use(*self.cluster(1, 2, 3, options=("--shards", "2", *options)))[0])
        if rules is not None:
            self.do(f"queue create q {rules}")

    def add(self, *ids, **fields):
        return self.http.post("/queues/q/add", {"jobs": [{"value": one, "id": one, **fields} for one in ids]})["jobs"]

    def take(self, count=1, lock="10m"):
        """The receipts by the values of their jobs."""
        receipts = {}

        def has_all():
            self.taken = self.http.post(f"{WORK}take?max={count - len(receipts)}&wait=1s&lock={lock}")
            receipts.update({one["value"]: one["receipt"] for one in self.taken["messages"]})
            return len(receipts) == count
        wait_until(f"{count} jobs are taken", has_all, HANG_SECONDS)
        return receipts

    def verdict(self, verb, receipt, **fields):
        return self.http.ask("POST", WORK + verb, {"receipts": [{"receipt": receipt, **fields}]})[0]

    def accept(self, receipts, result=str.upper):
        entries = [{"receipt": receipt, "result": result(name)} for name, receipt in receipts.items()]
        self.http.post(WORK + "accept", {"receipts": entries})

    def finish(self, *ids, result=str.upper):
        self.add(*ids)
        self.accept(self.take(len(ids)), result)

    def look(self, name):
        return self.http.ask("GET", f"/api/queues/q/job?id={quote(name)}")

    def job(self, name):
        return self.http.get(f"/api/queues/q/job?id={quote(name)}")

    def assert_results(self, *ids):
        for name in ids:
            job = self.job(name)
            self.assertEqual((job["outcome"], job["result"], job["result_error"]), ("accepted", name.upper(), None))

    def stored(self, count):
        """The keys and values in the topic, once it has so many and no result is on its way."""
        def read():
            running = [broker for broker in self.brokers if broker.process]
            if any("kontiki_results_pending 0\n" not in broker.get("/metrics")[1] for broker in running):
                return None
            found = self.records("results.q")
            return len(found) >= count and found
        return [(one["key"], one["value"]) for one in self.eventually(f"{count} results are stored", read)]

    def start_without_results_leader(self, rules=""):
        """Returns the killed broker that has the only replica of the results."""
        self.start(None)
        self.do("topic create results.q -p 1 -r 1 -c queue.takes.results=true")
        self.do(f"queue create q --results 1h {rules}")
        holder = self.leader_of(self.brokers, "results.q")
        holder.kill()
        self.http = Http(self.use(*(one for one in self.brokers if one is not holder))[0])
        return holder
