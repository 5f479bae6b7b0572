"""Situations in which the brokers refuse a request until its time is over."""
import time

from .proxy import SILENCE
from .scene import SHORT_LOCK_MS, has, same

REASON = b'{"error_code":50301,"message":"The disk is full."}'
NO_LOGIN = b'{"error_code":40101,"message":"The login has failed."}'
ANSWER = b"HTTP/1.1 %d No\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
REFUSAL = ANSWER % (503, len(REASON), REASON)
REFUSED_LOGIN = ANSWER % (401, len(NO_LOGIN), NO_LOGIN)


def refusing(scene, count, then):
    proxy = scene.proxy()
    proxy.fate = lambda path: REFUSAL if len(proxy.requests) < count else then
    return proxy, scene.caller([proxy.url], timeout=5).call


def has_the_reason(error):
    has(error, kind="Unavailable", status=503, code=50301)
    assert error["message"].count("The disk is full.") == 1, error


def a_later_failure_does_not_hide_the_reason(scene):
    for then in (SILENCE, 502):
        _, call = refusing(scene, 1, then)
        has_the_reason(call("describe"))


def silence_does_not_hide_the_answer_of_a_proxy(scene):
    proxy = scene.proxy()
    proxy.fate = lambda path: SILENCE if proxy.requests else 520
    has(scene.caller([proxy.url], timeout=5).call("describe"), kind="Unavailable", status=520, code=None)


def adds_that_wait_get_the_reason_and_later_ones_do_not(scene):
    proxy, call = refusing(scene, 5, SILENCE)  # all adds have begun before the last refusal
    jobs = [{"name": "job", "data": None, "key": "one"}] * 5
    for error, _ in zip(call("add_at_once", jobs)["value"], jobs, strict=True):
        has_the_reason(error)
        assert sum(map(error["message"].count, ("may be stored all the same", "are not stored"))) == 1, error
    proxy.fate = lambda path: SILENCE
    later = call("add", "job", 1)
    has(later, kind="Unavailable")
    assert "full" not in later["message"], later


def a_search_may_take_two_seconds(scene):
    scene.create()
    proxy = scene.proxy()
    call = scene.caller([proxy.url], timeout=20).call
    call("describe")
    seen = len(proxy.requests)
    proxy.fate = lambda path: None if len(proxy.requests) > seen else SILENCE
    began = time.monotonic()
    same(call("jobs", "ready")["value"], [])
    assert time.monotonic() - began > 2, "the first attempt was given up while a broker could still search"


def a_single_address_gets_a_second_attempt(scene):
    proxy = scene.proxy()
    proxy.fate = lambda path: REFUSAL if proxy.requests else SILENCE
    has_the_reason(scene.caller([proxy.url], timeout=20).call("add", "job", 1))


def a_refused_login_aborts_a_job_at_the_end_of_its_lock(scene):
    scene.create(lock_ms=SHORT_LOCK_MS)
    scene.add(first=["obey"])
    proxy = scene.proxy()
    worker = scene.worker([proxy.url])
    worker.awaits("start")
    proxy.fate = lambda path: REFUSED_LOGIN
    worker.awaits("abort", id="first")
    refused = [request for request in proxy.seen("/extend") if request.fate == REFUSED_LOGIN]
    assert len(refused) > 1, "one refusal has aborted the job"
    has(worker.ends(), status=401)


def only_an_answer_of_a_broker_is_final(scene):
    def first_of_each_route(statuses):
        return lambda path: dict(enumerate(statuses)).get(len(proxy.seen(path.partition("?")[0])))

    scene.create()
    proxy = scene.proxy()
    proxy.fate = first_of_each_route([404, 520, 200, 302])
    has(scene.caller([proxy.url]).call("add", "job", [], id="first")["value"], offset=0)
    proxy.fate = first_of_each_route([404, 403, 401, 409])
    worker = scene.worker([proxy.url])
    scene.counts()
    same(worker.started(), ["first"])
    proxy.fate = lambda path: 404
    has(scene.caller([proxy.url], timeout=1).call("describe"), kind="Unavailable", code=None)
