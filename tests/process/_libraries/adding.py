"""Situations of an application that adds jobs."""
import json
import time

from .proxy import CUT_ANSWER
from .scene import has, same, until


def stored(scene):
    return [json.loads(value)["data"] for value in scene.http.values(scene.queue)]


def one_library_adds_and_the_other_runs(scene):
    scene.create(unique_until="finished")
    call = scene.caller().call
    data = {"to": ["名前", "a\ud800", None, 1.5], "text": "€" * 40_000}
    added = call("add", "grüße", data, key="ключ")["value"]
    for is_repeat in (False, True):
        has(call("add", "later", None, delay=3600, unique_id="ü")["value"], id="ü", offset=1, is_repeat=is_repeat)
    same(round((call("get", "ü")["value"]["due_ms"] / 1000 - time.time()) / 3600), 1)
    scene.language = {"python": "typescript", "typescript": "go", "go": "python"}[scene.language]
    has(scene.worker().awaits("start"), id=added["id"], name="grüße", data=data, key="ключ")
    has(call("wait", added), value=None)


def a_lost_answer_stores_one_job(scene):
    scene.create(partitions=3)
    proxy = scene.proxy()
    proxy.fate = lambda path: CUT_ANSWER
    added = scene.caller([proxy.url, *scene.urls[1:]]).call("add_many", [{"name": "job", "data": n} for n in range(9)])
    same([job["is_repeat"] for job in added["value"]], [False] * 9)
    same((bool(proxy.requests), sorted(stored(scene))), (True, list(range(9))))
    has(scene.caller([proxy.url], timeout=5).call("add", "job", 9), kind="Unavailable")
    until("the job is stored all the same", lambda: 9 in stored(scene))
    same(len(stored(scene)), 10)


def a_bad_add_stores_nothing(scene):
    call = scene.caller().call
    has(call("add", "job", 1), kind="KontikiError", status=404)
    assert scene.queue not in scene.http.get("/topics")
    scene.create(unique_until="off")
    setting = {"python": "unique_until", "typescript": "uniqueUntil", "go": "UniqueUntil"}[scene.language]
    slips = () if scene.is_go else (("delay", {"delay": "soon"}), ("dealy", {"dealy": 1}), ("key", {"key": 7}))
    for text, options in (*slips, ("empty", {"unique_id": ""}), (setting, {"unique_id": "u"})):
        assert text in call("add", "job", 1, **options)["message"], options
        assert text in call("add_many", [{"name": "fine"}, {"name": "job", **options}])["message"], options
    has(call("add_many", []), value=[])
    same(stored(scene), [])


def many_jobs_keep_their_order(scene):
    scene.create()
    call = scene.caller().call
    data = [*range(1100), *["x" * 400_000] * 3]
    added = call("add_many", [{"name": "job", "data": one} for one in data])["value"]
    same(([job["offset"] for job in added], stored(scene) == data), (list(range(len(data))), True))
    refused = call("add_many", [{"name": "job", "data": one} for one in (1, 2, "x" * 1_100_000, 3)])
    same((refused["status"], refused["message"].startswith("The first 2 jobs are stored")), (413, True))


def concurrent_adds_share_requests_but_no_mistake(scene):
    scene.create(unique_until=None)
    proxy = scene.proxy()
    proxy.fate = lambda path: time.sleep(0.05)
    jobs = [{"name": "job", "data": n, "key": "k"} for n in range(1100)]
    jobs[-10]["unique_id"] = "refused"
    answers = scene.caller([proxy.url]).call("add_at_once", jobs)["value"]
    has(answers.pop(-10), status=400)
    offsets = [job["offset"] for job in answers]
    same(sorted(offsets) if scene.is_go else offsets, list(range(1099)))  # goroutines have no order
    assert len(proxy.requests) < len(jobs) / 2, len(proxy.requests)


def a_schedule_is_declared_at_each_start(scene):
    scene.create()
    call = scene.caller().call
    for _ in range(2):
        has(call("schedule", scene.queue, "report", 1, cron="30 2 29 2 *", zone="Europe/Berlin"), value=None)
    has(scene.http.get(f"/api/schedules/{scene.queue}"), cron="30 2 29 2 *", zone="Europe/Berlin")
    assert "either cron or every" in call("schedule", scene.queue, "report", 1)["message"].lower()
    has(call("schedule", scene.queue, "report", 2, every=1, skip_unfinished=True), value=None)
    scene.worker().awaits("start", name="report", data=2, key=scene.queue)
    has(call("unschedule", scene.queue), value=None)


def a_worker_has_a_name(scene):
    scene.create()
    scene.add(first=["hold"], second=["hold"])
    for options in ({"name": "mailer@eu-1"}, {}):
        worker = scene.worker(**options)
        shown = scene.job(worker.awaits("start")["id"], state="locked")["worker"]
        assert options.get("name", f":{worker.process.pid}") in shown, shown
