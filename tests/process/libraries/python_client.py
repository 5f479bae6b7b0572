"""Python's client: connections, certificates, rules and times, gevent and freezegun, and the manual's recipes."""
import asyncio
import itertools
import shutil
import socket
import subprocess
import sys
import textwrap
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta, timezone
from pathlib import Path

from _certificates import Certificates
from _cluster import HANG_SECONDS, ProcessTest, die_with_parent, free_ports
from _http import Http
from _libraries import ROOT, WITH_PYTHON_LIBRARY
from _libraries.proxy import SILENCE, Proxy
from _libraries.python import kontiki, recipe
from _libraries.scene import until

sys.path.append(str(ROOT / "tools"))
from framework_python import framework_python  # noqa: E402

GUEST = """
import sys, time, unittest
{before}
import kontiki
def work(job):
    if job.data:
        job.aborted.wait(60)
        worker.stop()
client = kontiki.Client(sys.argv[1], ca_file="ca.pem")
worker = kontiki.Worker(client, ["jobs"], {options})
worker.handle("job", work, timeout=2)
{after}
if __name__ == "__main__":
    import threading
    queue, raises = client.queue("jobs"), unittest.TestCase().assertRaisesRegex
    queue.ensure(tries=1)
    sound, slow = queue.add("job", False), queue.add("job", True)
    raises(kontiki.WaitTimeout, "", queue.wait, sound, 0.2)
    running = threading.Thread(target=worker.run, daemon=True)
    running.start()
    queue.wait(sound)
    raises(kontiki.JobFailed, "timeout", queue.wait, slow)
    worker.stop()
    running.join()
"""
GEVENT = "import gevent.monkey; gevent.monkey.patch_all()"
FREEZEGUN = "import freezegun; freezegun.freeze_time('2020-01-01').start()"


class PythonClient(ProcessTest):
    def broker_with(self, *options):
        [broker] = self.make_brokers(1, options=options)
        broker.start()
        broker.wait_ready(HANG_SECONDS)
        return broker

    def client(self, urls, **options):
        return self.enterContext(kontiki.Client(urls, **options))

    def proxy(self):
        proxy = self.enterContext(Proxy(self.broker_with()))
        self.addCleanup(proxy.shutdown)
        proxy.broker.post("/api/queues", {"name": "jobs"})
        return proxy

    def tls_url(self, *options):
        self.made = Certificates(self.folder)
        self.made.make_authority("ca")
        self.made.make("good", "ca")
        tls = "--tls-certificate", self.made.file("good"), "--tls-key", self.made.key("good")
        return f"https://{self.broker_with(*tls, *options).http}"

    def start_program(self, text, *words, python=sys.executable):
        Path(self.folder, "program.py").write_text(text)
        program = self.enterContext(subprocess.Popen(
            [python, "program.py", *words], cwd=self.folder, env=WITH_PYTHON_LIBRARY, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, preexec_fn=die_with_parent))
        self.addCleanup(program.kill)
        return program

    def output_of(self, program):
        output = program.communicate(timeout=HANG_SECONDS)[0]
        self.assertEqual(program.returncode, 0, output)
        return output

    def test_a_dead_address_or_connection_does_not_use_its_share_of_the_timeout(self):
        proxy = self.proxy()
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=0))
        self.enterContext(socket.create_connection(silent.getsockname()))
        began = time.monotonic()
        queue = self.client([f"http://127.0.0.1:{silent.getsockname()[1]}", proxy.url], timeout=100).queue("jobs")
        queue.resume()
        connections = set()  # the proxy has a thread for each
        proxy.fate = lambda path: connections.add(threading.current_thread()) or time.sleep(0.3)
        with ThreadPoolExecutor(3) as pool:
            list(pool.map(queue.get, "abc"))
        proxy.fate = lambda path: SILENCE if threading.current_thread() in connections else None
        self.assertEqual(queue.add("job").offset, 0)
        self.assertLess(time.monotonic() - began, 45)

    def test_repeats_obey_retry_after_and_connections_are_bounded(self):
        proxy = self.proxy()
        queue = self.client(proxy.url, timeout=100).queue("jobs")
        fates = iter([b"HTTP/1.0 %d No\r\nRetry-After: 1\r\n\r\n" % status for status in (429, 503)])
        proxy.fate = lambda path: next(fates, None)
        queue.resume()
        self.assertEqual([b.time - a.time >= 1 for a, b in itertools.pairwise(proxy.requests[:3])], [True, True])
        connections = set()
        proxy.fate = lambda path: connections.add(threading.current_thread()) or time.sleep(0.5)
        with ThreadPoolExecutor(50) as pool:
            self.assertFalse(any(pool.map(queue.cancel, ["unknown"] * 50)))
        self.assertLessEqual(len(connections), 32)

    def test_an_add_says_whether_it_was_sent(self):
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        closed, mute = (f"http://127.0.0.1:{port}" for port in (free_ports(1)[0], silent.getsockname()[1]))
        for urls, text in (([closed], "are not stored"), ([mute, closed, closed, closed], "may be stored")):
            with self.assertRaisesRegex(kontiki.Unavailable, text) as raised:
                self.client(urls, timeout=timedelta(seconds=2)).queue("jobs").add("job")
            self.assertEqual(raised.exception.may_have_effect, mute in urls)

    def test_client_certificates(self):
        url = self.tls_url("--tls-client-ca", f"{self.folder}/ca.pem")
        self.made.make_authority("own")
        for files in ({}, {"cert_file": self.made.file("own"), "key_file": self.made.key("own")}):
            queue = self.client(url, ca_file=self.made.file("ca"), **files).queue("jobs")
            self.assertRaisesRegex(kontiki.KontikiError, "Check cert_file", queue.ensure)
        for path_of in (self.made.file, self.made.key):
            shutil.copy(path_of("good"), path_of("own"))
        queue.ensure()
        self.assertEqual(queue.add("job").offset, 0)

    def test_bad_options_are_refused(self):
        for text, url, options in (("needs cert_file", "https", {"key_file": "k"}),
                                   ("must be a PEM", "https", {"cert_file": __file__}),
                                   ("Use https", "http", {"cert_file": "c"})):
            self.assertRaisesRegex(ValueError, text, kontiki.Client, f"{url}://localhost", **options)
        for text, options in (("processes must", {"processes": 0}), ("need processes", {"max_jobs": 1}),
                              ("either", {"processes": 2, "concurrency": 8}),
                              ("bytes", {"processes": 1, "max_memory": 500}),
                              ("one of", {"processes": 1, "start_method": "clone"})):
            self.assertRaisesRegex(ValueError, text, kontiki.Worker, self.client("http://localhost"), "q", **options)

    def test_an_unchanged_ensure_needs_no_right_to_alter(self):
        Path(self.folder, "users").write_text("admin:secret\n")
        broker = self.broker_with("--users", f"{self.folder}/users", "--acls", "true")
        admin = Http(broker, "admin:secret")
        admin.must("PUT", "/api/user?name=app", {"password": "secret"})
        for resource, operation in (("topic", "create"), ("topic", "read"), ("topic", "write"), ("group", "read")):
            admin.post("/api/rules", {"user": "app", "host": "*", "resource": resource, "name": "*",
                                      "is_prefix": False, "allow": True, "operation": operation})
        client = self.client(f"http://{broker.http}", user="app", password="secret")
        with self.assertLogs("kontiki", "WARNING"):
            for _ in range(2):
                client.queue("a").ensure(keep_ms=timedelta(hours=1), rate="5/60s", key_rate="unlimited",
                                         unique_until="off", replication_factor=1)
                client.queue("b").ensure(partitions=1)
                admin.must("PATCH", "/api/queues/b", {"partitions": 2})
        with self.assertRaises(kontiki.KontikiError) as raised:
            client.queue("a").ensure(keep_ms=3_600_000, rate="6/m")
        self.assertEqual(raised.exception.status, 403)

    def test_times_have_several_forms(self):
        queue = self.client(self.proxy().url).queue("jobs")
        for hours in (2, -2):
            span = timedelta(hours=hours)
            for delay in (hours * 3600, span, datetime.now() + span, datetime.now(timezone(span)) + span):
                job = queue.get(queue.add("job", delay=delay).id)
                waits = job["due_ms"] / 1000 - time.time() if job["due_ms"] else 0, kontiki.Retry(delay).wait
                self.assertEqual({round(wait / 3600) for wait in waits}, {max(hours, 0)})

    def test_gevent_and_freezegun(self):
        url = self.tls_url()
        for before, after, options in ((GEVENT, "", ""), ("", GEVENT, ""), (GEVENT, "", "processes=1"),
                                       (FREEZEGUN, "", ""), ("", FREEZEGUN, "processes=1")):
            with self.subTest(before=before, after=after, options=options):
                text = GUEST.format(before=before, after=after, options=options)
                self.output_of(self.start_program(text, url, python=framework_python()))

    def test_the_recipe_adds_one_follow_up_for_each_job(self):
        client = self.client(f"http://{self.broker_with().http}")
        uploads = client.queue("uploads")
        uploads.ensure(unique_until="finished")
        client.queue("thumbnails").ensure(unique_ms=3_600_000)

        def store(job):
            exec(recipe("libraries.md", "thumbnails"), {"client": client, "job": job})
            if job.attempt == 1:
                raise kontiki.Retry(0)

        async def serve():
            for picture in ("old.png", "new.png"):
                await asyncio.to_thread(uploads.wait, await uploads.add_async("store", picture, unique_id="ada"))

        def run_in_asyncio(queue, serve):
            names = {"asyncio": asyncio, "serve": serve, "worker": kontiki.Worker(client, [queue])}
            names["worker"].handle("store", store)
            exec(f"async def main():\n{textwrap.indent(recipe('python.md', 'serve()'), ' ')}asyncio.run(main())", names)
        run_in_asyncio("uploads", serve)
        self.assertEqual(client.queue("thumbnails").describe()["ready"], 2)
        self.assertRaises(ExceptionGroup, run_in_asyncio, "missing", lambda: asyncio.sleep(HANG_SECONDS))

    def test_the_recipe_for_processes(self):
        broker = self.broker_with()
        source = recipe("python.md", "processes=").replace("processes=", 'start_method="spawn", processes=')
        program = self.start_program(source.replace("localhost:9094", broker.http))
        path = "/api/queues/pictures/job?partition=0&offset=0"
        until("the job is accepted", lambda: Http(broker).ask("GET", path)[1].get("outcome") == "accepted")
        program.terminate()
        self.assertIn("resizing ada.png", self.output_of(program))


if __name__ == "__main__":
    unittest.main()
