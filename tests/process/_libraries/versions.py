"""Situations in which a broker is older than the library."""
import re
import time

from . import ROOT
from .proxy import LATER_LIBRARY, OLD_BROKER
from .scene import has, same

VERSION = re.search(r'kVersion = "(.*)"', (ROOT / "src/cli/version.h").read_text())[1]
# By the proxy's fate: the versions of the library and of the broker.
VERSIONS = {OLD_BROKER: (VERSION, "0.7 or older"), LATER_LIBRARY: ("99.0.0", VERSION)}


def is_refused(error, fate):
    library, broker = VERSIONS[fate]
    has(error, status=412, code=41201,
        message=f"The library has version {library}, and the broker has {broker}. Upgrade the brokers first.")


def with_paths(proxy, make):
    """Returns a call's answer and requests. A library repeats a first attempt that gets no answer for a second."""
    proxy.requests.clear()
    began = time.monotonic()
    answer = make()
    paths = [request.path for request in proxy.requests]
    is_repeated = time.monotonic() - began >= 1 and paths == paths[:1] * 2
    return answer, paths[:1] if is_repeated else paths


def an_older_broker_refuses_each_call_once_and_stores_nothing(scene):
    scene.create()
    proxy = scene.proxy()
    call = scene.caller([proxy.url]).call
    calls = (lambda: call("add", "job", 1), lambda: call("get", "id"), lambda: call("ensure", tries=9),
             lambda: call("schedule", "id", "job", 1, every=60))
    for fate in VERSIONS:
        proxy.fate = lambda path: fate
        for make in calls:
            error, paths = with_paths(proxy, make)
            is_refused(error, fate)
            same(len(paths), 1)
    scene.counts()
    same(scene.http.get(f"/api/schedules?queue={scene.queue}")["total"], 0)
    proxy.fate = lambda path: None
    _, paths = with_paths(proxy, calls[0])
    scene.counts(ready=1)
    same(paths, [f"/queues/{scene.queue}/add?library={VERSION}"])


def an_older_broker_ends_a_worker_at_its_start_or_later(scene):
    scene.create()
    proxy = scene.proxy()
    for fate in VERSIONS:
        proxy.fate = lambda path: None
        scene.add(**{f"before-{len(proxy.requests)}": None})
        running = scene.worker([proxy.url])
        running.awaits("start")
        scene.counts()
        proxy.fate = lambda path: fate
        is_refused(running.ends(), fate)
        is_refused(scene.worker([proxy.url]).ends(), fate)
