"""One situation with one library: its queue, its folder and its processes."""
import json
import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

from _cluster import HANG_SECONDS, wait_until
from _http import b64, v2_type

from . import GO_APPLICATION, RACE_OPTIONS, WITH_PYTHON_LIBRARY, compile_go
from .proxy import Proxy

HERE = Path(__file__).resolve().parent
LANGUAGES = {"python": (sys.executable, HERE / "application.py"), "typescript": ("node", HERE / "application.mjs"),
             "go": (GO_APPLICATION, "situations")}
PROGRAMS = LANGUAGES | {way: (sys.executable, HERE / "python_worker.py", way)
                        for way in ("threads", "asyncio", "fork", "spawn", "forkserver")}
FLOW_PROGRAMS = {"python-flows": (sys.executable, HERE / "flow_application.py"),
                 "typescript-flows": ("node", HERE / "flow_application.mjs")}
PYTHON_WAYS = {f"python-{way}": (*LANGUAGES["python"], way) for way in ("coroutines", "children")}
PROGRAMS |= FLOW_PROGRAMS | PYTHON_WAYS
STEP_PROGRAMS = {f"steps-{way}": (sys.executable, HERE / "step_application.py", way)
                 for way in ("threads", "asyncio", "processes", "fake", "fake-asyncio")}
STEP_PROGRAMS |= {"steps-typescript": ("node", HERE / "step_application.mjs", "worker"),
                  "steps-typescript-fake": ("node", HERE / "step_application.mjs", "fake"),
                  "steps-go": (GO_APPLICATION, "steps")}
PROGRAMS |= STEP_PROGRAMS
LONG_LOCK_MS = 300_000
SHORT_LOCK_MS = 6000


def is_go(program):
    return PROGRAMS[program][0] == GO_APPLICATION


def until(what, condition):
    return wait_until(what, condition, HANG_SECONDS, every=0.1)


def same(actual, expected):
    assert actual == expected, f"{actual!r} is not {expected!r}"


def has(fields, **expected):
    assert expected.items() <= fields.items(), f"{fields!r} lacks {expected!r}"


class Application:
    """A process of one of the PROGRAMS."""

    def __init__(self, scene, plan):
        self.queue = scene.queue
        self.output = scene.folder / f"{len(list(scene.folder.glob('*.out')))}.out"
        command = ["setpriv", "--pdeathsig", "KILL", *PROGRAMS[scene.language], json.dumps(plan)]
        with open(self.output, "w") as output, open(self.output.with_suffix(".err"), "w") as errors:
            self.process = scene.enter_context(subprocess.Popen(
                command, stdin=subprocess.PIPE, stdout=output, stderr=errors, text=True, cwd=scene.folder,
                env=WITH_PYTHON_LIBRARY | RACE_OPTIONS))
        scene.callback(self.has_no_data_race)
        scene.callback(self.process.kill)

    def has_no_data_race(self):
        log = self.output.with_suffix(".err").read_text(errors="replace")
        assert "DATA RACE" not in log, log[log.find("DATA RACE"):]

    def events(self, event, **fields):
        lines = map(json.loads, self.output.read_bytes().split(b"\n")[:-1])
        return [line for line in lines if {"event": event, **fields}.items() <= line.items()]

    def awaits(self, event, count=1, **fields):
        """Returns the count-th event with these fields."""
        def find():
            has_ended = self.process.poll() is not None
            found = self.events(event, **fields)[count - 1:]
            assert found or not has_ended, f"the application has ended without the event {event} {fields}"
            return found
        return wait_until(f"{count} of the event {event} {fields}", find, HANG_SECONDS)[0]

    def logs(self, text):
        until(f"the log has {text!r}", lambda: text in self.output.with_suffix(".err").read_text())

    def started(self):
        return [event["id"] for event in self.events("start")]

    def ends(self):
        """Waits until the process ends by itself. Returns the fields of its error, or {}."""
        same(self.process.wait(HANG_SECONDS), 0)
        return {name: value for name, value in self.awaits("end").items() if name != "event"}

    def call(self, method, *arguments, queue=None, **options):
        """Returns {"value": ...}, or the fields of the error."""
        count = len(self.events("answer"))
        print(json.dumps([queue or self.queue, method, arguments, options]), file=self.process.stdin, flush=True)
        return self.awaits("answer", count + 1)


class Scene(ExitStack):
    def __init__(self, test, name, language):
        super().__init__()
        self.test = test
        self.language = language
        self.queue = f"{name}-{language}"
        self.folder = Path(test.folder, self.queue)
        self.folder.mkdir()
        self.http = test.http
        self.urls = test.urls
        # In Go, a misspelt option or a value of a wrong type does not compile.
        self.is_go = is_go(language)

    def outputs(self):
        files = sorted([*self.folder.glob("*.out"), *self.folder.glob("*.err")])
        return "\n".join(f"--- {file.name}\n{file.read_text(errors='replace')[-2000:]}" for file in files)

    def proxy(self):
        proxy = self.enter_context(Proxy(self.test.brokers[0]))
        self.callback(proxy.shutdown)
        return proxy

    def worker(self, urls=None, queues=None, handlers=None, client=None, **options):
        return Application(self, {"urls": urls or self.urls, "client": client or {}, "queues": queues or [self.queue],
                                  "worker": options, "handlers": handlers or {"*": {}}})

    def caller(self, urls=None, **options):
        return Application(self, {"urls": urls or self.urls, "client": options})

    def create(self, queue=None, **rules):
        usual = {"lock_ms": LONG_LOCK_MS, "backoff_ms": 0, "backoff_max_ms": 0, "keep_ms": None}
        self.http.post("/api/queues", {"name": queue or self.queue, **usual, **rules})

    def add(self, name="job", key=None, queue=None, **data_by_id):
        self.send([{"value": b64(json.dumps({"name": name, "data": data})), "key": key and b64(key),
                    "headers": [{"key": "x-opt-delivery-id", "value": b64(id)}]}
                   for id, data in data_by_id.items()], queue)

    def send(self, records, queue=None):
        self.http.post(f"/topics/{queue or self.queue}", {"records": records}, Content_Type=v2_type("binary"))

    def open(self, *ids):
        """Lets the handlers return that hold these jobs."""
        for id in ids:
            (self.folder / f"open-{id}").touch()

    def job(self, id, **fields):
        """Waits until the broker shows the job with these fields."""
        return self._shows(f"/job?id={id}", fields)

    def counts(self, **counts):
        """Waits until the queue has these counts, and no other jobs."""
        self._shows("", {"ready": 0, "locked": 0, "waiting": 0, "dead": 0, **counts})

    def outlasts_its_lock(self, id):
        """Waits for a renewal that comes after the end of the job's present lock."""
        ends_ms = self.job(id, state="locked")["lock_ends_ms"]
        wait_until(f"the lock of {id} is renewed",
                   lambda: self.job(id, state="locked")["lock_ends_ms"] > ends_ms + SHORT_LOCK_MS, HANG_SECONDS, 0.3)

    def _shows(self, path, fields):
        answers = []

        def matches():
            status, answer = self.http.ask("GET", f"/api/queues/{self.queue}{path}")
            answers.append(answer)
            return status == 200 and fields.items() <= answer.items() and answer
        try:
            return until(f"{self.queue}{path} has {fields}", matches)
        except AssertionError as error:
            error.add_note(f"last answer: {answers[-1]}")
            raise


def play(test, rows, at_once):
    """Each row has a situation, and one of the PROGRAMS. The variable ONLY chooses rows by a part of their name."""
    def play_one(situation, language):
        with Scene(test, situation.__name__, language) as scene:
            try:
                situation(scene)
            except Exception as error:
                error.add_note(scene.outputs())
                raise

    named = {f"{situation.__name__}-{language}": (situation, language) for situation, language in rows}
    if any(is_go(language) for _, language in rows):
        compile_go()
    with ThreadPoolExecutor(at_once) as pool:
        playing = {name: pool.submit(play_one, *row) for name, row in named.items() if os.getenv("ONLY", "") in name}
        for name, outcome in playing.items():
            with test.subTest(name):
                outcome.result()
