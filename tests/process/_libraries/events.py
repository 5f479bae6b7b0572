"""Situations of topics and subscriptions."""
import json

from .proxy import CUT_ANSWER
from .scene import has, same, until


def letters_of(scene, group):
    return sum(one["count"] for one in scene.http.get(f"/api/topics/dlq.{group}/dead-letters")["reasons"])


def each_subscription_has_its_own_tries_and_letters(scene):
    client = {"prefix": f"{scene.queue}."}
    call, topic = scene.caller(**client).call, f"{scene.queue}.orders"
    has(call("ensure", queue="orders/", partitions=2), value=None)
    has(call("ensure", queue="orders/billing"), value=None)
    first = call("publish", "placed", ["fail", "no stamp"], queue="orders/", key="Zoë", headers={"to": "é"})["value"]
    for _ in range(2):
        has(call("ensure", queue="orders/shipping", tries=2, backoff_ms=0), value=None)
    billing = scene.worker(queues=["orders/billing"], client=client, handlers={"placed": {"backoff": 0}})
    shipping = scene.worker(queues=["orders/shipping"], client=client)
    billing.awaits("failed", is_dead=True)
    shipping.awaits("failed", is_dead=True)
    for worker, tries in ((billing, 5), (shipping, 2)):
        same([one["attempt"] for one in worker.events("start")], [*range(1, tries + 1)])
        has(worker.awaits("start"), id=first["id"], name="placed", queue="orders", key="Zoë", headers={"to": "é"})
    until("each has its letter", lambda: all(letters_of(scene, f"{topic}.{name}") for name in ("billing", "shipping")))
    has(call("redrive", queue="orders/shipping"), value=1)
    shipping.awaits("failed", 2, is_dead=True)
    scene.add("placed", queue=topic, key="Zoë", foreign={"id": 17})
    for worker in (billing, shipping):
        worker.awaits("completed", id="foreign")
    same(len(billing.events("start")), 6)
    same(json.loads(next(one for one in scene.http.messages(topic) if one["key"] == "Zoë")["value"]),
         {"name": "placed", "data": ["fail", "no stamp"]})


def a_subscription_starts_where_it_is_told_and_only_once(scene):
    call, topic = scene.caller().call, f"{scene.queue}/"
    call("ensure", queue=topic, partitions=3)
    call("publish", "placed", None, queue=topic, id="old", key="ada")
    for name, start in (("all", "earliest"), ("new", "latest")):
        has(call("ensure", queue=topic + name, start=start, ordered=True), value=None)
    call("publish", "placed", None, queue=topic, id="new", key="ada")
    for name, ids in (("all", ["old", "new"]), ("new", ["new"])):
        has(call("ensure", queue=topic + name, start="latest"), value=None)
        worker = scene.worker(queues=[topic + name])
        worker.awaits("completed", id="new")
        same(worker.started(), ids)
    has(call("ensure", queue=f"{topic}all", start="middle"), status=400)
    assert scene.is_go or "no option 'rate'" in call("ensure", queue=f"{topic}all", rate="1/s")["message"]
    assert "no dot" in call("ensure", queue=f"{topic}a.b")["message"]


def an_unknown_event_waits_only_for_a_time(scene):
    call, topic = scene.caller().call, f"{scene.queue}/"
    for queue in topic, f"{topic}billing":
        call("ensure", queue=queue)
    call("publish", "shipped", None, queue=topic)
    worker = scene.worker(queues=[f"{topic}billing"], handlers={"placed": {}})
    assert "900 s" in worker.awaits("error", kind="UnknownName")["message"]


def a_topic_keeps_unfinished_events_and_a_slip_creates_nothing(scene):
    def settings():
        return {one["name"]: one["value"] for one in scene.http.get(f"/api/topics/{scene.queue}/settings")["settings"]}

    proxy, topic = scene.proxy(), f"{scene.queue}/"
    call = scene.caller([proxy.url]).call
    has(call("publish", "placed", None, queue=topic), status=404)
    has(call("ensure", queue=f"{topic}billing"), status=404)
    scene.http.post("/api/topics", {"name": scene.queue, "partitions": 1})
    has(call("ensure", queue=topic, retention=3600), value=None)
    has(call("ensure", queue=f"{topic}billing"), value=None)
    has(settings(), **{"retention.unfinished": "true", "retention.ms": "3600000"})
    assert "has only 1 partition" in call("ensure", queue=topic, partitions=2)["message"]
    advice = "Ensure first" if scene.is_go else "ensure() first"
    assert advice in scene.worker(queues=[f"{topic}biling"]).ends()["message"]
    assert "of its own" in scene.worker(queues=[f"{topic}billing", "mail"]).ends()["message"]

    fates = iter([CUT_ANSWER])
    proxy.fate = lambda path: next(fates, None) if path.startswith("/topics/") else None
    id = call("publish", "placed", None, queue=topic)["value"]["id"]
    for _ in range(2):
        call("publish", "placed", None, queue=topic, token="own")
    same([header["value"] for one in scene.http.messages(scene.queue) for header in one["headers"]], [id, "own"])


def the_acls_of_a_prefix_confine_a_site(scene):
    """The ACLs are those of docs/reference/library-client.md."""
    site = scene.language
    scene.http.ask("PUT", f"/api/user?name={site}", {"password": "s3cret-s3cret"})
    names = [("topic", f"{start}{site}.") for start in ("", "dlq.", "results.")]
    names += [("group", f"{start}{site}.") for start in ("", "kontiki-dlq.dlq.")]
    for resource, name in names:
        scene.http.post("/api/rules", {"user": site, "host": "*", "resource": resource, "name": name,
                                       "is_prefix": True, "allow": True, "operation": "all"})
    login = {"user": site, "password": "s3cret-s3cret", "ca_file": str(scene.test.ca_file)}
    client = {**login, "prefix": f"{site}."}
    call = scene.caller(**client).call
    has(call("ensure", queue="mail", results_ms=600_000), value=None)
    has(call("schedule", "nightly", "job", None, queue="mail", every=86400), value=None)
    for name in ("orders/", "orders/billing"):
        has(call("ensure", queue=name), value=None)
    for source, target, method in (("mail", "mail", "add"), ("orders/billing", "orders/", "publish")):
        call(method, "job", ["Reject", "spam"], queue=target)
        scene.worker(queues=[source], client=client).awaits("failed", is_dead=True)
        until("the letter is redriven", lambda: call("redrive", queue=source)["value"])
    has(scene.caller(**login, prefix="other.").call("ensure", queue="mail"), status=403)
