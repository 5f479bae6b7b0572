"""A base for tests of batches on three brokers. The queue is called jobs, and a job's id is its value."""
import json
import struct
from urllib.parse import urlencode

from _levels import LevelTest, values

DEAD_FOLLOWER = "a member of its batch has failed"


def job(value, **fields):
    return {"value": value, "id": value, **fields}


def members(batch, count, **fields):
    return [job(f"{batch}-{number}", batch=batch, **fields) for number in range(count)]


def lines(jobs):
    """The input of `produce --input json`, which has no field id."""
    return "".join(json.dumps({name: one[name] for name in one if name != "id"}) + "\n" for one in jobs)


class BatchTest(LevelTest):
    def start(self, flags="", brokers=None):
        super().start(f"--batches {flags}", brokers)

    def put(self, *jobs):
        return self.http.post("/queues/jobs/add", {"jobs": jobs})["jobs"]

    def get(self, route, **query):
        """It asks again while the queue has no leader."""
        def answer():
            status, body = self.http.ask("GET", f"/api/queues/jobs/{route}?{urlencode(query)}")
            self.assertIn(status, (200, 503), body)
            return status == 200 and body
        return self.eventually(f"{route} is answered", answer)

    def pages(self, route, field, **query):
        page = self.get(route, **query)
        rows = page[field]
        while page["cursor"]:
            page = self.get(route, cursor=page["cursor"], **query)
            rows += page[field]
        return rows

    def listed(self, **query):
        return values(self.pages("jobs", "jobs", **query))

    def assert_counts(self, name, unfinished=0, accepted=0, failed=0):
        wanted = {"name": name, "total": unfinished + accepted + failed,
                  "unfinished": unfinished, "accepted": accepted, "failed": failed}
        self.assertEqual(self.get("batch", name=name), wanted)

    def await_job(self, name, **wanted):
        self.eventually(f"{name} has {wanted}", lambda: wanted.items() <= self.get("job", id=name).items())

    def await_dead(self, *names):
        for name in names:
            self.await_job(name, state="dead")

    def grab(self, *names):
        """Takes exactly these jobs, in any order, and returns them in this one."""
        found = {}
        while len(found) < len(names):
            jobs = self.take(f"max={min(1000, len(names) - len(found))}&wait=30s")
            self.assertTrue(jobs, f"only {sorted(found)[:10]} have come")
            found.update((one["value"], one) for one in jobs)
        self.assertEqual(sorted(found), sorted(names))
        return [found[name] for name in names]

    def accept(self, *jobs, result=str.upper):
        entries = [{"receipt": one["receipt"], "result": result(one["value"])} for one in jobs]
        self.http.post("/queues/jobs/jobs/accept", {"receipts": entries})

    def finish(self, *names):
        self.accept(*self.grab(*names))

    def assert_waits(self, *followers):
        """A later job passes them, and nothing else is ready."""
        self.put(job("marker"))
        jobs = self.take()
        self.assertEqual(values(jobs), ["marker"])
        self.accept(*jobs)
        for name in followers:
            shown = self.get("job", id=name)
            self.assertEqual([shown[field] for field in ("state", "why", "due_ms", "delivery_count")],
                             ["waiting", "batch", None, 0], name)

    def end_offset(self):
        return self.ends(self.nodes, "jobs")[0]

    def record_batches(self):
        """The number of records in each record batch of the queue, as a Kafka consumer gets them."""
        from kafka.client_async import KafkaClient
        from kafka.protocol.fetch import FetchRequest
        leader = self.leader_of(self.nodes, "jobs")
        client = KafkaClient(bootstrap_servers=leader.kafka, api_version=(2, 0, 0))
        self.addCleanup(client.close)
        client.poll(future=client.cluster.request_update())
        counts, offset, end = [], 0, self.end_offset()
        while offset < end:
            self.eventually("the leader is connected", lambda: (client.poll(10), client.ready(leader.node_id))[1])
            asked = client.send(leader.node_id,
                                FetchRequest[4](-1, 100, 1, 8 << 20, 0, [("jobs", [(0, offset, 8 << 20)])]))
            client.poll(future=asked)
            data = asked.value.topics[0][1][0][-1]
            while len(data) >= 61:
                base, size = struct.unpack_from(">qi", data)
                counts.append(struct.unpack_from(">i", data, 57)[0])
                offset, data = base + counts[-1], data[12 + size:]
        return counts
