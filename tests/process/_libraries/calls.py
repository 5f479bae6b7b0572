"""Situations of Client and Queue."""
import time

from _cluster import free_ports

from .proxy import CUT_ANSWER, SILENCE
from .scene import has, same, until


def ensure_alters_only_its_rules(scene):
    proxy = scene.proxy()
    proxy.fate = lambda path: CUT_ANSWER if path.startswith("/api/queues?") and len(proxy.requests) == 1 else None
    call = scene.caller([proxy.url]).call
    has(call("describe", queue="misspelled"), kind="KontikiError", status=404)
    proxy.requests.clear()
    has(call("ensure", tries=7, lock_ms=9000), value=None)
    has(call("ensure", tries=None, partitions=1), value=None)
    has(call("ensure"), value=None)
    if not scene.is_go:
        has(call("ensure", trys=None), status=400)
    for method, paused in (("pause", True), ("resume", False)):
        has(call(method), value=None)
        has(call("describe")["value"], tries=None, lock_ms=9000, paused=paused)


def jobs_are_found_and_cancelled_by_id(scene):
    scene.create()
    id = "a/b &c+ü?#%"
    scene.add(**{id: None})
    call = scene.caller().call
    has(call("get", id)["value"], id=id, state="ready")
    has(call("get", "unknown"), value=None)
    same([call("cancel", one)["value"] for one in (id, id, "unknown")], [True, False, False])
    for method in ("get", "cancel"):
        has(call(method, id, queue="misspelled"), status=404)


def wait_tells_how_a_job_has_ended(scene):
    scene.create()
    scene.add(cancelled=None, rejected=["Reject", "spam"], fine=["hold"])
    cancelled, rejected, fine, unknown = ({"partition": 0, "offset": offset} for offset in range(4))
    call = scene.caller().call
    call("cancel", "cancelled")
    scene.worker()
    scene.counts(dead=1, locked=1)
    has(call("wait", fine, timeout=0.3), kind="WaitTimeout")
    scene.open("fine")
    has(call("wait", fine), value=None)
    has(call("wait", rejected), kind="JobFailed", outcome="dead", reason="spam")
    has(call("wait", cancelled), kind="JobFailed", outcome="cancelled")
    has(call("wait", unknown), kind="KontikiError", status=404)


def unschedule_keeps_to_its_queue(scene):
    scene.create()
    scene.http.post("/api/schedules", {"name": scene.queue, "queue": scene.queue, "every": "1h", "value": ""})
    proxy = scene.proxy()
    call = scene.caller([proxy.url]).call
    has(call("unschedule", scene.queue, queue="other"), status=409)
    fates = iter([None, CUT_ANSWER])
    proxy.fate = lambda path: next(fates, None)
    for _ in range(2):
        has(call("unschedule", scene.queue), value=None)
    same(scene.http.get(f"/api/schedules?queue={scene.queue}")["schedules"], [])


def calls_try_each_address_until_their_timeout(scene):
    silent, busy = scene.proxy(), scene.proxy()
    silent.fate, busy.fate = lambda path: SILENCE, lambda path: 503
    closed = f"http://127.0.0.1:{free_ports(1)[0]}"
    has(scene.caller([closed, busy.url, silent.url, *scene.urls * 3]).call("describe"), code=40401)
    began = time.monotonic()
    has(scene.caller([closed, busy.url, silent.url], timeout=1).call("describe"), kind="Unavailable")
    assert time.monotonic() - began >= 1


def every_form_of_an_answer_is_read(scene):
    proxy = scene.proxy()
    call = scene.caller([proxy.url]).call
    chunked = b"HTTP/1.1 200 OK\r\nConnection: close\r\ntransfer-encoding: chunked\r\n\r\n"
    broken = [b"SSH-2.0\r\n\r\n", chunked + b"zz\r\n", chunked + b"2\r\n{}\r\n", b"HTTP/1.1 200"]
    whole = [chunked + b'a;x=y\r\n{"name":"\xc3\r\n3\r\n\xbc"}\r\n0\r\nTrailer: 1\r\n\r\n',
             'HTTP/1.0 200 OK\r\n\r\n{"name":"ü"}'.encode(),
             'HTTP/1.1 103\r\n\r\nHTTP/1.1 200\r\nX-Content-Length:1\r\nCONTENT-LENGTH:13\r\n\r\n{"name":"ü"}'.encode()]
    answers = iter(broken + whole)
    proxy.fate = lambda path: next(answers)
    for _ in whole:
        has(call("describe")["value"], name="ü")


def a_missing_route_names_the_url_and_no_missing_job(scene):
    call = scene.caller([f"{scene.urls[0]}/no-such-prefix/"], timeout=5).call
    for method in ("get", "cancel", "unschedule"):
        error = call(method, "id")
        has(error, kind="Unavailable", code=None)
        assert "/no-such-prefix/" in error["message"] and "Check the URL" in error["message"], error


def mistakes_are_refused_at_once(scene):
    for text, mistake in (("http://HOST:PORT", {"urls": [scene.urls[0].removeprefix("http://")]}),
                          ("login", {"urls": [scene.urls[0].replace("//", "//ada:s3cret@")]}),
                          ("token", {"client": {"token": "s3cret\nmore"}}),
                          ("concurrency", {"concurrency": 0}),
                          *([] if scene.is_go else [("concurency", {"concurency": 2})]),
                          ("name of a worker", {"name": "a&b"}),
                          ("weight", {"queues": ["a:3", "b"]}),
                          ("timeout", {"handlers": {"job": {"timeout": -1}}})):
        message = scene.worker(**mistake).ends()["message"]
        assert text.lower() in message.lower() and "s3cret" not in message, message


def passwords_work_over_tls(scene):
    scene.create()
    scene.add(first=None)
    login = {"user": "admin", "password": "s3:crét", "ca_file": scene.test.ca_file}
    scene.worker(client=login)
    has(scene.caller(**login).call("wait", {"partition": 0, "offset": 0}), value=None)
    refused = scene.worker(client={**login, "password": "s3cond"}).ends()
    has(refused, status=401)
    assert "s3" not in refused["message"]
    assert "is not trusted" in scene.worker(client={**login, "ca_file": None}).ends()["message"]
    has(scene.worker(client={"token": scene.test.provider.token(), "ca_file": scene.test.ca_file}).ends(), status=403)


def an_expired_token_is_replaced(scene):
    scene.create()
    file, draft = scene.folder / "token", scene.folder / "draft"
    login = {"token_file": str(file), "ca_file": scene.test.ca_file}
    worker = scene.worker(client=login)
    assert "token function" in worker.awaits("error", kind="Unavailable")["message"]
    short, long = (scene.test.provider.token(sub="mailer", exp=time.time() + seconds) for seconds in (3, 3600))
    draft.write_text(f"{short}\n{long}")
    draft.rename(file)
    until("the first token expires",
          lambda: scene.http.ask("GET", "/topics", Authorization=f"Bearer {short}")[0] == 401)
    scene.add(first=None)
    scene.counts()
    same(len(worker.events("token")), 2)
    has(scene.caller(**login).call("get", "first")["value"], outcome="accepted")
