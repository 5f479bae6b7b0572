"""A base for tests that carry jobs with steps and children from one cluster to another. It works by HTTP."""
import json
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection
from typing import Any

from _cluster import HANG_SECONDS, Broker, wait_until
from _http import Http
from _mirrors import MirrorTest

Job = dict[str, Any]
CONNECTIONS = 32


class StepSites(MirrorTest):
    def go_to(self, *brokers: Broker) -> None:
        self.use(*brokers)
        self.http = Http(brokers[0])

    def add(self, queue: str, *names: str) -> None:
        self.http.post(f"/queues/{queue}/add", {"jobs": [{"value": name, "id": name} for name in names]})

    def take_ready(self, queue: str, wait: str = "100ms") -> list[Job]:
        jobs: list[Job] = self.http.post(f"/queues/{queue}/{queue}/take?max=1000&wait={wait}")["messages"]
        return jobs

    def take(self, queue: str, *values: str) -> list[Job]:
        """Returns these jobs in this order, and gives the others back."""
        held: dict[str, Job] = {}

        def has_all() -> bool:
            held.update({job["value"]: job for job in self.take_ready(queue)})
            return held.keys() >= set(values)
        if values:
            wait_until(f"{values[:5]} are taken from {queue}", has_all, HANG_SECONDS)
        wanted = [held.pop(value) for value in values]
        self.settle(queue, "give-back", held.values())
        return wanted

    def settle(self, queue: str, verdict: str, jobs: Iterable[Job], **fields: object) -> None:
        if receipts := [{"receipt": job["receipt"], **fields} for job in jobs]:
            self.http.post(f"/queues/{queue}/{queue}/{verdict}", {"receipts": receipts})

    def act(self, queue: str, job: Job, action: str, **fields: object) -> Any:
        return self.http.post(f"/queues/{queue}/steps", {"receipt": job["receipt"], "action": action, **fields})

    def wait_for(self, queue: str, job: Job, kind: str, name: str, **fields: str) -> None:
        self.act(queue, job, "wait", **{"for": [{"kind": kind, "name": name, **fields}]})

    def steps(self, queue: str, job: Job) -> dict[str, Any]:
        """These are the steps that a worker gets, by their names."""
        steps = job.get("steps") or (self.act(queue, job, "read")["steps"] if job.get("has_steps") else [])
        return {step["name"]: step for step in steps}

    def saved(self, queue: str, job: Job) -> dict[str, str]:
        return {name: step["value"] for name, step in self.steps(queue, job).items() if "value" in step}

    def let_sleep(self, queue: str, count: int, time: str) -> None:
        """So many ready jobs go to sleep. Their requests share their flushes."""
        def send(jobs: list[Job]) -> None:
            connection = HTTPConnection(self.http.address, timeout=HANG_SECONDS)
            for job in jobs:
                sleep = {"kind": "sleep", "name": "nap", "time": time}
                connection.request("POST", f"/queues/{queue}/steps",
                                   json.dumps({"receipt": job["receipt"], "action": "wait", "for": [sleep]}))
                answer = connection.getresponse()
                self.assertEqual((answer.status, json.load(answer)), (200, {}))
            connection.close()
        with ThreadPoolExecutor(CONNECTIONS) as pool:
            while count > 0:
                jobs = self.take_ready(queue, "20s")
                self.assertTrue(jobs)
                list(pool.map(send, (jobs[first::CONNECTIONS] for first in range(CONNECTIONS))))
                count -= len(jobs)

    def counts(self, queue: str) -> list[int]:
        described = self.http.get(f"/api/queues/{queue}")
        return [described[state] for state in ("ready", "locked", "waiting", "dead")]

    def await_counts(self, queue: str, *wanted: int) -> None:
        self.eventually(f"{queue} has the counts {wanted}", lambda: self.counts(queue) == list(wanted))
