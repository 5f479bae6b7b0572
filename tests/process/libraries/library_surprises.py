"""A cancellation outlasts a lost answer, and a handler gets its tries, or a warning."""
import unittest

from _libraries.proxy import CUT_ANSWER
from _libraries.scene import LANGUAGES, has, play, same
from _node_workers import HERE, NodeTest, Program

LACKS_TRIES = "asks for more tries"


def a_lost_answer_hides_no_cancellation(scene):
    scene.create()
    scene.add(open=None)
    proxy = scene.proxy()
    proxy.fate = lambda path: CUT_ANSWER if "/cancel" in path and len(proxy.seen("/cancel")) % 2 == 0 else None
    call = scene.caller([proxy.url]).call
    has(call("cancel", "open"), value=True)
    has(call("cancel", "unknown"), value=False)
    same([request.fate for request in proxy.seen("/cancel")], [CUT_ANSWER, None] * 2)
    has(scene.caller().call("cancel", "open"), value=False)


def tries_and_warnings(scene, queue_tries, handler, data=("fail", "no")):
    """Returns whether each failure of a job has counted as its last, and the number of warnings."""
    scene.create(tries=queue_tries)
    scene.add(first=data, second=data)
    worker = scene.worker(handlers={"job": handler})
    scene.counts(dead=2)
    worker.process.terminate()
    worker.process.wait()
    ends = [event["is_dead"] for event in worker.events("failed", id="first")]
    has(scene.job("first"), delivery_count=len(ends))
    return ends, worker.output.with_suffix(".err").read_text().count(LACKS_TRIES)


def a_handler_gets_more_tries_than_its_queue(scene):
    same(tries_and_warnings(scene, 2, {"tries": 4}), ([False, False, False, True], 0))


def timeouts_get_those_tries_too(scene):
    same(tries_and_warnings(scene, 2, {"tries": 3, "timeout": 0.05}, ["obey"]), ([False, False, True], 0))


def a_queue_with_one_try_warns_once(scene):
    same(tries_and_warnings(scene, 1, {"tries": 3}), ([True], 1))


def without_own_tries_those_of_the_queue_count(scene):
    same(tries_and_warnings(scene, 2, {}), ([False, True], 0))


class LibrarySurprises(NodeTest):
    def test_both_libraries(self):
        self.serve()
        self.urls = [self.url]
        situations = (a_lost_answer_hides_no_cancellation, a_handler_gets_more_tries_than_its_queue,
                      timeouts_get_those_tries_too, a_queue_with_one_try_warns_once,
                      without_own_tries_those_of_the_queue_count)
        play(self, [(one, language) for one in situations for language in LANGUAGES], at_once=2)

    def test_guards_of_a_handler_in_nest(self):
        self.serve()
        self.link_with_peers()
        self.save("nest_guards.mjs", (HERE / "nest_guards.mjs").read_text())
        Program(self, "node", "nest_guards.mjs", self.url).ends()


if __name__ == "__main__":
    unittest.main()
