"""Situations of prefixes, of a job's own limits, of listeners, and of the calls for listed jobs."""
from .scene import has, same


def a_prefix_parts_two_sites(scene):
    sites = {site: f"{scene.queue}-{site}." for site in ("bakery", "brewery")}
    for site, prefix in sites.items():
        call = scene.caller(prefix=prefix).call
        has(call("ensure", queue="all"), value=None)
        for letters in ("all", "dlq.all"):
            has(call("ensure", queue="mail", tries=1, results_ms=600_000, dead_letters=letters), value=None)
        has(call("schedule", "nightly", "job", None, queue="mail", every=86400), value=None)
        has(scene.http.get(f"/api/schedules/{prefix}nightly"), queue=f"{prefix}mail")
        has(scene.http.get(f"/api/queues/{prefix}mail"), dead_letters=f"dlq.{prefix}all")
        call("add", "job", ["Reject", "spam"], queue="mail", id=f"dead-{site}")
        added = call("add", "job", None, queue="mail", id=site)["value"]
    scene.queue = f"{prefix}mail"
    worker = scene.worker(queues=["mail"], client={"prefix": prefix})
    scene.job("brewery", outcome="accepted")
    assert call("wait", added, queue="mail").get("status") is None
    same([(one["id"], one["queue"]) for one in worker.events("start")], [("dead-brewery", "mail"), ("brewery", "mail")])
    has(scene.http.get(f"/api/queues/{sites['bakery']}mail"), ready=2)
    scene.counts(dead=1)
    has(call("redrive", queue="mail"), value=1)
    has(call("unschedule", "nightly", queue="mail"), value=None)
    same([scene.http.ask("GET", f"/api/schedules/{one}nightly")[0] for one in sites.values()], [200, 404])
    assert "prefix must be" in scene.caller(prefix="a b").ends()["message"]


def a_job_has_its_own_tries_timeout_and_backoff(scene):
    scene.create(tries=3)
    call, fail = scene.caller().call, ["fail", "no stamp"]
    for id, tries in (("two", 2), ("many", 9), ("usual", None)):
        call("add", "job", fail, id=id, headers={"own": id}, **({"tries": tries} if tries else {}))
    call("add", "job", fail, id="patient", tries=2, backoff=3600)
    call("add", "job", ["obey"], id="slow", timeout=0.5)
    for wrong in ({"tries": 0}, {"timeout": 0}, {"backoff": -1}):
        assert " must be " in call("add", "job", None, **wrong)["message"]
    worker = scene.worker(handlers={"job": {"tries": 1}})
    for id, count in (("two", 2), ("many", 9), ("usual", 1)):
        scene.job(id, state="dead", delivery_count=count)
    patient = scene.job("patient", state="waiting", delivery_count=1)
    assert patient["due_ms"] >= patient["timestamp_ms"] + 3_000_000
    scene.job("slow", state="dead", last_error="timeout")
    has(worker.awaits("start", id="two"), headers={"own": "two"})


def a_job_expires(scene):
    scene.create()
    call = scene.caller().call
    call("add", "job", None, id="fresh", ttl=3600)
    call("add", "job", None, id="later", ttl=0.001, delay=3600)
    stale = call("add", "job", None, id="stale", ttl=0.001)["value"]
    scene.counts(ready=1, waiting=1, dead=1)
    has(call("wait", stale), kind="JobFailed", outcome="dead")
    has(scene.worker().awaits("start"), id="fresh", headers={})
    for wrong in (0, -1):
        assert " must be " in call("add", "job", None, ttl=wrong)["message"]


def listeners_get_each_end_and_a_burst_ends_the_worker(scene):
    scene.create(tries=2)
    scene.add(fine=None, bad=["fail", "no stamp"], spam=["Reject", "spam"], later=["Snooze", 3600])
    scene.add("slow", slow=["obey"])
    worker = scene.worker(handlers={"job": {}, "slow": {"timeout": 0.5, "tries": 1}}, burst=True, concurrency=2)
    same(worker.ends(), {})
    scene.counts(dead=3, waiting=1)
    same([one["id"] for one in worker.events("completed")], ["fine"])
    same(sorted((one["id"], one["is_dead"], one["message"]) for one in worker.events("failed")),
         [("bad", False, "no stamp"), ("bad", True, "no stamp"),
          ("slow", True, "The handler has exceeded its timeout."), ("spam", True, "spam")])


def listed_jobs_have_data_and_only_ready_ones_are_cancelled(scene):
    scene.create()
    scene.add(running=["hold"])
    scene.worker().awaits("start")
    call = scene.caller().call
    call("add", "job", None, id="later", delay=3600)
    scene.add(short={"to": "ada"}, long="x" * 5000)
    same([job.get("data", "unknown") for job in call("jobs", "ready")["value"]], [{"to": "ada"}, "unknown"])
    same([job["data"] for job in call("jobs", "ready", whole=True)["value"]], [{"to": "ada"}, "x" * 5000])
    scene.add(**dict.fromkeys(map(str, range(1100))))
    same([call("cancel_ready")["value"] for _ in range(2)], [1102, 0])
    scene.counts(locked=1, waiting=1)


def one_letter_is_redriven_or_dropped(scene):
    scene.create()
    scene.add(**dict.fromkeys(("again", "gone", "kept"), ["Reject", "spam"]))
    scene.worker()
    scene.counts(dead=3)
    call = scene.caller().call
    call("pause")
    for method, id in (("redrive_job", "again"), ("drop_job", "gone")):
        same([call(method, one)["value"] for one in (id, id, "unknown")], [True, False, False])
    scene.counts(dead=1, ready=1)
    scene.job("kept", state="dead")
