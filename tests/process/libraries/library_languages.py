"""Jobs, results, steps, children and events cross between each pair of the libraries' languages."""
import itertools
import unittest

from _cluster import ProcessTest
from _http import Http
from _libraries import compile_go, compile_typescript
from _libraries.scene import LANGUAGES, Scene, has, same
from _libraries.stage import Stage, step

WAYS = {"python": "steps-threads", "typescript": "steps-typescript", "go": "steps-go"}
PAIRS = list(itertools.permutations(WAYS, 2))
VALUE = {"text": "ü\u2028\"\\<名前\0", "numbers": [0, -1.5, 2 ** 53 - 1], "nothing": None, "empty": [[], {}, ""]}


class LibraryLanguages(ProcessTest):
    def setUp(self):
        super().setUp()
        compile_typescript()
        compile_go()
        broker = self.one_broker()
        self.http, self.urls = Http(broker), [f"http://{broker.http}"]

    def stage(self):
        """Each language serves the queue of its name."""
        stage = self.enterContext(Stage(self, "q", WAYS["go"]))
        for language in WAYS:
            stage.declare(language)
        return stage

    def serve(self, stage, language, *queues):
        stage.language = WAYS[language]
        return stage.serve(language, *queues)

    def test_jobs_results_and_children(self):
        stage = self.stage()
        apps = {language: self.serve(stage, language) for language in WAYS}

        def result_of(caller, queue, instruction):
            stage.app = apps[caller]
            stage.ask("add", "run", instruction, queue=queue, id=(id := stage.new_id()))
            return stage.ask("wait", id, queue=queue)
        for one, other in PAIRS:
            with self.subTest(f"{one} adds and calls, and {other} runs"):
                same(result_of(one, other, ["value", VALUE]), VALUE)
                same(result_of(one, one, ["call", "child", other, ["value", VALUE]]), VALUE)
                has(result_of(one, one, ["catch", ["call", "child", other, ["reject"]]]), children=[["rejected", None]])
        for one, other in ("go", "python"), ("python", "go"):
            same(result_of(one, other, ["value", 2 ** 63 - 1]), 2 ** 63 - 1)
            same(result_of(one, one, ["call", "child", other, step("echo", 2 ** 63 - 1)]), 2 ** 63 - 1)

    def test_a_job_continues_in_another_language(self):
        stage = self.stage()
        child = ["call", "child", "go", step("inner", VALUE)]
        self.serve(stage, "go")
        jobs = {}
        # In the first round each language begins its jobs, and in the second it continues those of the others.
        for turn in 0, 1:
            for language in WAYS:
                queues = {pair: "-".join(pair) for pair in PAIRS if pair[turn] == language}
                for queue in () if turn else queues.values():
                    stage.declare(queue)
                stage.app = self.serve(stage, language, *queues.values())
                for pair, queue in queues.items():
                    if turn == 0:
                        jobs[pair] = stage.run(step("first", VALUE), child, ["wait_for", "go"], queue=queue)
                        stage.shown(jobs[pair], state="waiting", why="signal")
                    else:
                        stage.signal(jobs[pair], "go", VALUE)
                        same(stage.result(jobs[pair]), [VALUE] * 3)
                stage.app.process.terminate()
                stage.app.ends()
        same(sorted(stage.ran()), ["first"] * len(PAIRS) + ["inner"] * len(PAIRS))

    def test_events(self):
        scene = self.enterContext(Scene(self, "events", "go"))
        workers = []
        for scene.language in LANGUAGES:
            call = scene.caller().call
            for name in "orders/", f"orders/{scene.language}":
                has(call("ensure", queue=name), value=None)
            call("publish", "placed", VALUE, queue="orders/", id=scene.language, key="ключ", headers={"to": "é"})
            workers.append(scene.worker(queues=[f"orders/{scene.language}"]))
        for worker, publisher in itertools.product(workers, LANGUAGES):
            has(worker.awaits("start", id=publisher), name="placed", data=VALUE, key="ключ", headers={"to": "é"})


if __name__ == "__main__":
    unittest.main()
