"""One way of running steps, with its queues and its worker. The situations of steps.py and pipelines.py play on it."""
import itertools
import json
import os
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor

from _cluster import HANG_SECONDS, wait_until

from . import compile_go
from .scene import LONG_LOCK_MS, Application, Scene, has, is_go, same, until

QUEUES = {"main": {}, "other": {}, "keyed": {"ordered": True}, "single": {"concurrency": 1}, "idle": {}}
RULES = {"lock_ms": LONG_LOCK_MS, "backoff_ms": 0, "backoff_max_ms": 0, "keep_ms": None, "tries": 3}
DAY = 86_400
FAILURES_MAX = 5  # of a way. Each may take a minute


def step(name, value=None):
    return ["step", name, ["value", value]]


def flaky(name, value=None, failure="fail"):
    """A step that fails until the gate "mended" is open."""
    return ["step", name, ["either", "mended", ["value", value], [failure]]]


class Player(Application):
    """It reads each line of the output only once."""

    def __init__(self, scene, plan):
        super().__init__(scene, plan)
        self._read, self._events = 0, defaultdict(list)

    def events(self, event, **fields):
        with self.output.open("rb") as output:
            output.seek(self._read)
            lines = output.read().split(b"\n")[:-1]
        for line in lines:
            self._read += len(line) + 1
            self._events[(found := json.loads(line))["event"]].append(found)
        return [one for one in self._events[event] if fields.items() <= one.items()]


class Stage(Scene):
    """Its worker serves all QUEUES but "idle". The client of a broker has a prefix, which parts the ways."""

    def __init__(self, test, name, way):
        super().__init__(test, name, way)
        self.is_fake = "fake" in way
        self.has_races = "asyncio" in way or "typescript" in way  # a wait in Go returns at once
        self.is_concurrent = self.has_races or self.is_go
        self.prefix = "" if self.is_fake else f"{self.queue}."
        self.queue = "main"
        self.apps = []
        self._numbers = itertools.count()
        self._seen = {}

    def start(self):
        for name, rules in () if self.is_fake else QUEUES.items():
            self.declare(name, **rules)
        self.app = self.serve(*[name for name in QUEUES if name != "idle"], concurrency=8)
        for name, rules in QUEUES.items() if self.is_fake else ():
            self.ask("ensure", queue=name, **RULES, **rules)

    def declare(self, name=None, **rules):
        name = name or f"own-{next(self._numbers)}"
        self.http.post("/api/queues", {"name": self.prefix + name, **RULES, **rules})
        return name

    def serve(self, *queues, urls=None, **options):
        plan = {"urls": urls or self.urls, "client": {"prefix": self.prefix}, "queues": queues, "worker": options}
        self.apps.append(Player(self, plan))
        return self.apps[-1]

    def reset(self):
        """The next situation sees neither the gates nor the events of the earlier ones."""
        for app in self.apps[1:]:
            app.process.kill()
        del self.apps[1:]
        for gate in self.folder.glob("open-*"):
            gate.unlink()
        self._seen = {self.app: len(self.app.events("ran"))}

    def ask(self, method, *arguments, **options):
        answer = self.app.call(method, *arguments, **options)
        assert "value" in answer, f"{method} has failed: {answer}"
        return answer["value"]

    def new_id(self):
        return f"job-{next(self._numbers)}"

    def run(self, *instructions, queue="main", **options):
        """Returns the job as a pair of its queue and its id."""
        id = options.get("unique_id") or options.setdefault("id", self.new_id())
        self.ask("add", "run", ["each", *instructions], queue=queue, **options)
        return queue, id

    def shown(self, job, **fields):
        """Waits until the job has these fields."""
        answers = []

        def matches():
            answers.append(self.ask("get", job[1], queue=job[0]) or {})
            has_ended = answers[-1].get("state") in ("dead", "finished")
            assert not (has_ended and fields.get("state") == "waiting"), f"{job} does not wait: {answers[-1]}"
            return fields.items() <= answers[-1].items() and answers[-1]
        try:
            return until(f"{job} has {fields}", matches)
        except AssertionError as error:
            error.add_note(f"last answer: {answers[-1:]!r:.3000}")
            raise

    def ended(self, job):
        def find():
            found = self.ask("get", job[1], queue=job[0])
            return (found["state"] == "finished" or found["letter"]) and found
        # The deepest pipeline needs more than 100 flushes in a row.
        return wait_until(f"{job} has ended", find, 3 * HANG_SECONDS, every=0.1)

    def result(self, job):
        has(found := self.ended(job), outcome="accepted")
        return found["result"]

    def dies(self, job, text):
        has(found := self.ended(job), state="dead")
        assert text in found["last_error"], f"{found['last_error']!r} lacks {text!r}"
        return found

    def letters(self):
        return sum(queue["dead"] for queue in self.ask("queues"))

    def redrive(self, job, **options):
        same(self.ask("redrive_job", job[1], queue=job[0], **options), True)

    def signal(self, job, name, value):
        """Returns the status."""
        return self.app.call("signal", job[1], name, value, queue=job[0]).get("status", 200)

    def time_out(self, job):
        self.shown(job, state="waiting")
        if self.is_fake:
            self.ask("skip_timeouts")
        else:
            self.http.post(f"/api/queues/{self.prefix}{job[0]}/jobs/run", {"ids": [job[1]]})

    def ran(self):
        """The names of the steps and notes that have run in this situation, worker by worker."""
        return [event["name"] for app in self.apps for event in app.events("ran")[self._seen.get(app, 0):]]

    def has_run(self, name):
        until(f"{name} runs", lambda: name in self.ran())


def play(test, situations, ways):
    """The ways play at once. The variable ONLY chooses by a part of a situation's name and its way."""
    def play_way(way):
        chosen = [one for one in situations if os.getenv("ONLY", "") in f"{one.__name__}-{way}"]
        failures = {}
        with Stage(test, "q", way) as stage:
            if chosen:
                stage.start()
            for situation in chosen:
                try:
                    stage.reset()
                    situation(stage)
                except Exception as error:
                    error.add_note(stage.outputs()[-3000:])
                    failures[f"{situation.__name__}-{way}"] = error
                if len(failures) == FAILURES_MAX:
                    break
        return failures

    if any(map(is_go, ways)):
        compile_go()
    with ThreadPoolExecutor(len(ways)) as pool:
        for failures in pool.map(play_way, ways):
            for name, error in failures.items():
                with test.subTest(name):
                    raise error
