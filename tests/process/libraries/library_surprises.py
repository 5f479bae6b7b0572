"""A cancellation outlasts a lost answer, and a worker says which of its options cannot take effect."""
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


def warnings_of_tries(scene, handler):
    scene.create(tries=2)
    scene.add(first=["fail", "no"], second=["fail", "no"])
    worker = scene.worker(handlers={"job": handler})
    scene.counts(dead=2)
    worker.process.terminate()
    worker.process.wait()
    return worker.output.with_suffix(".err").read_text().count(LACKS_TRIES)


def more_tries_than_the_queue_warn_once(scene):
    same(warnings_of_tries(scene, {"tries": 3}), 1)


def as_many_tries_do_not_warn(scene):
    same(warnings_of_tries(scene, {"tries": 2}), 0)


def no_own_tries_do_not_warn(scene):
    same(warnings_of_tries(scene, {}), 0)


class LibrarySurprises(NodeTest):
    def test_both_libraries(self):
        self.serve()
        self.urls = [self.url]
        situations = (a_lost_answer_hides_no_cancellation, more_tries_than_the_queue_warn_once,
                      as_many_tries_do_not_warn, no_own_tries_do_not_warn)
        play(self, [(one, language) for one in situations for language in LANGUAGES], at_once=2)

    def test_guards_of_a_handler_in_nest(self):
        self.serve()
        self.link_with_peers()
        self.save("nest_guards.mjs", (HERE / "nest_guards.mjs").read_text())
        Program(self, "node", "nest_guards.mjs", self.url).ends()


if __name__ == "__main__":
    unittest.main()
