"""A worker with steps and children, in plain HTTP."""
from typing import Any

from _cluster import HANG_SECONDS, wait_until
from _commands import CommandTest
from _http import Http

Json = dict[str, Any]
BAD_REQUEST, NO_STEPS, FORBIDDEN, NO_QUEUE, NOT_FOUND = 40001, 40003, 40301, 40401, 40406
LOCK_LOST, OTHER_STEP, SIGNAL_REFUSED, OLD_BROKER = 40904, 40905, 40906, 41201
TOO_LARGE, STEPS_TOO_LARGE = 41301, 41302


def sleep(name: str, time: str) -> Json:
    return {"kind": "sleep", "name": name, "time": time}


def signal(name: str, time: str | None = None) -> Json:
    return {"kind": "signal", "name": name, "time": time}


def call(name: str) -> Json:
    return {"kind": "call", "name": name}


def states(steps: list[Json]) -> dict[str, str]:
    return {step["name"]: step["state"] for step in steps}


class HttpStepsTest(CommandTest):
    """A `job` is a message of a take."""

    http: Http

    def serve(self, *queues: str) -> None:
        """Each queue is a name, with any flags behind it."""
        self.broker, = self.use(self.one_broker())
        self.http = Http(self.broker)
        for queue in queues:
            self.do(f"queue create {queue}")

    def add(self, *ids: str, queue: str = "jobs", **fields: str) -> None:
        self.http.post(f"/queues/{queue}/add", {"jobs": [{"value": id, "id": id, **fields} for id in ids]})

    def poll(self, queue: str = "jobs", query: str = "wait=200ms") -> list[Json]:
        return self.http.post(f"/queues/{queue}/{queue}/take?{query}")["messages"]

    def take(self, queue: str = "jobs", count: int = 1, lock: str = "1h") -> list[Json]:
        jobs: list[Json] = []

        def has_all() -> bool:
            jobs.extend(self.poll(queue, f"max={min(count - len(jobs), 1000)}&wait=1s&lock={lock}"))
            return len(jobs) == count
        wait_until(f"{count} jobs of {queue} are taken", has_all, HANG_SECONDS, every=0)
        return jobs

    def settle(self, verdict: str, *jobs: Json, **fields: Any) -> None:
        queue = jobs[0]["topic"]
        entries = [{"receipt": job["receipt"], **fields} for job in jobs]
        self.http.post(f"/queues/{queue}/{queue}/{verdict}", {"receipts": entries})

    def act(self, job: Json, action: str, **fields: Any) -> Json:
        return self.http.post(f"/queues/{job['topic']}/steps", {"receipt": job["receipt"], "action": action, **fields})

    def refusal(self, job: Json, action: str, **fields: Any) -> int:
        body = {"receipt": job["receipt"], "action": action, **fields}
        return self.http.code("POST", f"/queues/{job['topic']}/steps", body)

    def save(self, job: Json, name: str, value: str = "1") -> Json:
        return self.act(job, "save", name=name, value=value)

    def wait(self, job: Json, *waits: Json) -> None:
        self.act(job, "wait", **{"for": waits})

    def refused_wait(self, job: Json, *waits: Json) -> int:
        return self.refusal(job, "wait", **{"for": waits})

    def steps(self, job: Json) -> list[Json]:
        if not job.get("has_steps"):
            return []
        return job["steps"] if "steps" in job else self.act(job, "read")["steps"]

    def send_signal(self, id: str, name: str, value: str = "1") -> tuple[int, Json]:
        return self.http.ask("POST", "/api/queues/jobs/jobs/signal", {"id": id, "name": name, "value": value})

    def call(self, job: Json, name: str, children: list[Json], **fields: str) -> Json:
        body = {"receipt": job["receipt"], "name": name, "children": children, **fields}
        return self.http.post(f"/queues/{job['topic']}/call", body)["step"]

    def refused_call(self, job: Json, name: str, children: list[Json], **fields: str) -> int:
        body = {"receipt": job["receipt"], "name": name, "children": children, **fields}
        return self.http.code("POST", f"/queues/{job['topic']}/call", body)

    def call_and_wait(self, job: Json, name: str, children: list[Json], **fields: str) -> None:
        self.assertEqual(self.call(job, name, children, **fields)["state"], "waiting")
        self.wait(job, call(name))

    def show(self, id: str, queue: str = "jobs") -> Json:
        return self.http.get(f"/api/queues/{queue}/job?id={id}")

    def counts(self, queue: str, *names: str) -> list[int]:
        described = self.http.get(f"/api/queues/{queue}")
        return [described[name] for name in names]
