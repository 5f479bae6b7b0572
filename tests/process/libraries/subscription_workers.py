"""The workers of both libraries on a subscription, and the manual's example and role for them."""
import os
import re
import subprocess
import sys
import unittest
from pathlib import Path

from _cluster import HANG_SECONDS, KONTIKI, die_with_parent
from _commands import CommandTest
from _http import Http
from _libraries import WITH_PYTHON_LIBRARY, compile_typescript
from _libraries.scene import LANGUAGES, SHORT_LOCK_MS, has, play, same, until
from _transcript import FILE

DOCS = Path(__file__).resolve().parents[3] / "docs"
BEFORE_EXAMPLE = """
import asyncio, os, signal, sys, time, kontiki
client = kontiki.Client([sys.argv[1]], user="worker", password="secret")
started = []

def work(job):
    started.append(job.name)
    while len(started) < 2:
        time.sleep(0.01)
    if job.name == "placed":
        os.kill(os.getpid(), signal.SIGTERM)
    time.sleep(0.5)

bill = send_welcome = work
"""


def subscribe(scene, **rules):
    scene.http.post("/api/topics", {"name": scene.queue, "partitions": 1})
    scene.http.must("PUT", f"/api/topics/{scene.queue}/subscriptions/billing", {"backoff_ms": 0, **rules})
    return f"/api/group?name={scene.queue}.billing"


def it_is_deleted_only_once_its_worker_has_stopped(scene):
    group = subscribe(scene)
    worker = scene.worker(queues=[f"{scene.queue}/billing"], handlers={"placed": {}})
    scene.add("shipped", unwanted=None)
    has(worker.awaits("error"), id="unwanted")
    assert ("HandleOthers" if scene.is_go else "handler '*'") in worker.awaits("error")["message"]
    same(scene.http.ask("DELETE", f"{group}&force=true")[0], 409)
    worker.process.terminate()
    worker.ends()
    assert "have not finished its events (1)" in scene.http.ask("DELETE", group)[1]["message"]
    scene.http.must("DELETE", f"{group}&force=true")


def a_crashing_event_kills_no_neighbour(scene):
    group = subscribe(scene, tries=2, lock_ms=SHORT_LOCK_MS)
    scene.add(sound=["hold"], bad=["hold"], other=["hold"])
    first = scene.worker(queues=[f"{scene.queue}/billing"], concurrency=4)
    first.awaits("start", 3)
    first.process.kill()
    second = scene.worker(queues=[f"{scene.queue}/billing"], concurrency=4)
    second.awaits("start", id="sound", attempt=2)
    scene.open("sound", "other")
    second.awaits("start", id="bad")
    second.process.kill()
    scene.worker(queues=[f"{scene.queue}/billing"], concurrency=4)
    expected = {"ready": 0, "locked": 0, "succeeded": 2, "dead": 1}
    until("only the bad event is dead", lambda: expected.items() <= scene.http.get(group)["subscription"].items())


class SubscriptionWorkers(CommandTest):
    def test_both_libraries(self):
        compile_typescript()
        broker = self.one_broker()
        self.http, self.urls = Http(broker), [f"http://{broker.http}"]
        situations = it_is_deleted_only_once_its_worker_has_stopped, a_crashing_event_kills_no_neighbour
        play(self, [(situation, language) for situation in situations for language in LANGUAGES], at_once=4)

    def test_the_role_runs_the_example_and_a_signal_stops_both_workers(self):
        self.use_secured_broker()
        admin = Http(self.brokers[0], "admin:secret")
        roles = dict(FILE.findall((DOCS / "run/securing.md").read_text()))["roles.sh"]
        for user in re.search("for user in (.*?);", roles)[1].split():
            (self.home / f"{user}.password").write_text("secret\n")
        as_admin = f'kontiki() {{ "$0" "$@" {" ".join(self.at)}; }}\n'
        subprocess.run(["sh", "-c", as_admin + roles, os.path.abspath(KONTIKI)], cwd=self.home, check=True,
                       stdout=subprocess.DEVNULL, timeout=2 * HANG_SECONDS)
        self.do("queue create payouts")
        self.do("produce payouts", stdin='{"name":"welcome"}\n')
        self.do("produce orders", stdin='{"name":"shipped"}\n{"name":"placed"}\n')
        admin.must("PUT", "/api/topics/orders/subscriptions/billing", {})

        example = re.search(r"## Events.*?```python\n(.*?)```", (DOCS / "build/libraries.md").read_text(), re.S)[1]
        program = BEFORE_EXAMPLE + example.replace('"mail"', '"payouts"')
        subprocess.run([sys.executable, "-c", program, f"http://{self.brokers[0].http}"], env=WITH_PYTHON_LIBRARY,
                       check=True, timeout=HANG_SECONDS, preexec_fn=die_with_parent)
        has(admin.get("/api/group?name=orders.billing")["subscription"], ready=0, locked=0, succeeded=2, failed=0)
        has(admin.get("/api/queues/payouts"), ready=0, locked=0, succeeded=1, failed=0)


if __name__ == "__main__":
    unittest.main()
