"""What only Python has for flows: tasks, hooks, encoders and child processes."""
import asyncio
import re
import threading
import unittest
from contextlib import contextmanager
from decimal import Decimal

from _cluster import HANG_SECONDS
from _libraries import ROOT
from _libraries.proxy import SILENCE, Proxy
from _libraries.python import FakeClient, PythonTest, kontiki

TASKS = """
import decimal, os, kontiki
app = kontiki.App(kontiki.Client("http://localhost:9094", encoder=kontiki.Encoder()))

@app.task
def price(cents):
    return decimal.Decimal(cents) / 100

@app.task(tries=1)
def total():
    return sum(kontiki.current_job().results().values())

@app.task(tries=1)
def forking():
    if (child := os.fork()) == 0:
        try:
            kontiki.current_job().results()
        except kontiki.KontikiError:
            os._exit(7)
        os._exit(0)
    return [os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), len(kontiki.current_job().results())]
"""


def app_of(client, **options):
    app = kontiki.App(client, **options)

    @app.task(name="f")
    def f(number):
        return 12 // number

    @app.task(name="g")
    def g():
        return list(kontiki.current_job().results().values())
    return app, f, g


class WithoutBroker(unittest.TestCase):
    def test_the_page_for_celery(self):
        page = (ROOT / "docs/learn/from-celery.md").read_text()
        rows = dict(re.findall(r"^\| `(group|chain|chord)\b.*`([^`]+)` \|$", page, re.M))
        app, f, _ = app_of(FakeClient())
        names = {"kontiki": kontiki, "f": f, "xs": [2, 3]}

        @app.task(name="wrap")
        def wrap(value):
            return [value]

        @app.task(name="parent")
        def parent(code):
            return eval(code, {**names, "g": wrap})
        group = eval(rows["group"], names)
        chain, chord = parent.add(rows["chain"]), parent.add(rows["chord"])
        app.client.drain(app.worker())
        self.assertEqual([f.queue.wait(one) for one in (*group, chain, chord)], [6, 4, [12], [[6, 4]]])

    def test_the_next_drain_runs_on_failure(self):
        app, f, g = app_of(FakeClient())
        flow = asyncio.run(app.add_flow_async([[f.job(3), f.job(0)]], on_failure=g.job(), name="n"))
        self.assertEqual([(job.batch, job.after, job.when) for job in app.client.jobs],
                         [("n/1", None, None), ("n/1", None, None), (None, "n/1", "failed")])
        self.assertRaises(ZeroDivisionError, app.client.drain, app.worker())
        self.assertEqual(asyncio.run(app.client.drain_async(app.worker())), 1)
        self.assertEqual(g.queue.wait(flow.on_failure), [4])

    def test_a_step_keeps_its_arguments_options_and_queue(self):
        app, f, g = app_of(FakeClient())
        self.assertRaisesRegex(TypeError, "wrong arguments", f.job)
        elsewhere = g.using(queue="other").job()
        self.assertRaisesRegex(ValueError, "belongs to the queue 'other'", app.add_flow, [f.job(1), elsewhere])
        self.assertRaisesRegex(ValueError, "belongs to the queue 'other'", f.queue.add_many, [elsewhere])
        self.assertRaisesRegex(TypeError, "Step 1 must be", app.add_flow, [f])
        self.assertRaisesRegex(TypeError, "task.job", app.add_flow, [{"name": "f"}])
        self.assertEqual([app.client.jobs, app.add_flow([[]]).jobs], [[], []])
        step = f.using(key="ada", priority="high").job(1)
        app.add_flow([step, step], name="n")
        g.using(after="n/2", when="ended", batch="outer").add()
        self.assertEqual([(job.key, job.priority, job.batch, job.when) for job in app.client.jobs],
                         [("ada", "high", "n/1", None), ("ada", "high", "n/2", "accepted"),
                          (None, "normal", "outer", "ended")])
        self.assertNotIn("batch", step)

    def test_the_rules_of_an_app_can_forbid_flows(self):
        app, f, _ = app_of(FakeClient(), rules={"default": {"batches": False}})
        self.assertRaisesRegex(kontiki.KontikiError, "batches", app.add_flow, [f.job(1)])

    def test_a_hook_surrounds_a_whole_flow(self):
        calls = []

        class Noting(kontiki.Hook):
            @contextmanager
            def around_add(self, queue, jobs):
                calls.append([job.name for job in jobs])
                for job in jobs:
                    job.headers["tenant"] = "ada"
                yield

        client = FakeClient(hooks=[Noting()])
        client.queue("q").add_flow([({"name": name} for name in "ab"), {"name": "c"}], {"name": "undo"})
        self.assertEqual(calls, [["a", "b", "c", "undo"]])
        self.assertEqual([job.headers for job in client.jobs], [{"tenant": "ada"}] * 4)


class WithBroker(PythonTest):
    def run_worker(self, worker):
        thread = threading.Thread(target=worker.run, daemon=True)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(worker.stop)

    def test_only_a_flow_sets_the_rule(self):
        app, f, g = app_of(self.library)
        app.declare()
        f.add(1)
        self.assertIs(f.queue.describe()["batches"], False)
        flow = f.queue.add_flow([f.job(2), g.job()])
        self.assertIs(f.queue.describe()["batches"], True)
        self.run_worker(app.worker())
        self.assertEqual(g.queue.wait(flow.jobs[-1], HANG_SECONDS), [6])

        added = asyncio.run(g.using(queue="new", after="nothing", may_be_empty=True).add_async())
        self.assertEqual(self.library.queue("new").get(added.id)["after"], "nothing")

    def test_a_queue_with_partitions_refuses_only_flows(self):
        app, f, _ = app_of(self.library, rules={"default": {"partitions": 2}})
        with self.assertNoLogs("kontiki"):
            app.declare()
        self.assertRaisesRegex(kontiki.KontikiError, "refused.*one partition", app.add_flow, [f.job(1)])
        self.assertEqual(f.queue.describe()["written"], 0)
        self.assertEqual(f.add(1).offset, 0)

    def test_the_command_gives_results_to_its_children(self):
        self.save("tasks.py", TASKS)
        self.program("-m", "kontiki", "worker", "tasks:app", "--processes", "1", "--max-jobs", "2").logs("has started")
        self.program("-c", """if True:
            from tasks import *
            flow = app.add_flow([[price.job(110), price.job(225)], [total.job(), forking.job(), total.job()]])
            results = [total.queue.wait(one) for one in flow.jobs[2:]]
            assert results == [decimal.Decimal("3.35"), [7, 2], decimal.Decimal("3.35")], results
            """).ends()

    def test_a_child_that_waits_for_results_times_out(self):
        proxy = self.enterContext(Proxy(self.broker))
        self.addCleanup(proxy.shutdown)
        proxy.fate = lambda path: SILENCE if "/batch/results" in path else None
        queue = self.library.queue("q")
        queue.ensure(batches=True, results_ms=60_000, backoff_ms=0)
        added = queue.add("job", after="nothing", may_be_empty=True, timeout=0.5, tries=1)
        self.save("work.py", f"""if True:
            import kontiki
            worker = kontiki.Worker(kontiki.Client("{proxy.url}"), "q", processes=1, start_method="fork")
            worker.handle("job", lambda job: job.results())
            worker.run()""")
        self.program("work.py")
        self.assertRaisesRegex(kontiki.JobFailed, "timeout", queue.wait, added, HANG_SECONDS)
        proxy.fate = lambda path: None
        self.assertEqual(queue.wait(queue.add("job", after="nothing", may_be_empty=True), HANG_SECONDS), {})

    def test_results_pass_the_encoder(self):
        client = self.enterContext(kontiki.Client(self.url, encoder=kontiki.Encoder()))
        app, f, _ = app_of(client)
        flow = app.add_flow([f.using(id="a").job(Decimal(4))])
        self.run_worker(app.worker())
        f.queue.wait(flow.jobs[0], HANG_SECONDS)
        self.assertEqual(repr(f.queue.batch_results(flow.batches[0])), "{'a': Decimal('3')}")


class WithoutBatches(PythonTest):
    def test_tasks_work_and_a_flow_says_why_the_queue_refuses_it(self):
        app, f, _ = app_of(self.library)
        self.library.queue(f.queue.name).ensure(partitions=2)
        with self.assertNoLogs("kontiki"):
            app.declare()
        self.assertRaisesRegex(kontiki.KontikiError, "refused.*one partition", app.add_flow, [f.job(1)])
        self.assertEqual(f.queue.describe()["written"], 0)
        self.assertEqual(f.add(1).offset, 0)


if __name__ == "__main__":
    unittest.main()
