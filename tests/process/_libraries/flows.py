"""Situations with batches and flows. Each gets a `Flows`, which has real brokers or a library's fake client."""
import json
import re

from .proxy import CUT_ANSWER
from .scene import has, same, until

DEAD_FOLLOWER = {"state": "dead", "last_error": "a member of its batch has failed"}
WAITING = {"state": "waiting", "why": "batch", "due_ms": None}
CANCELLED = {"state": "finished", "outcome": "cancelled"}


def job(id, *data, **options):
    return {"name": "job", "id": id, "data": list(data), **options}


def unique(id, **options):
    return {"name": "job", "unique_id": id, **options}


class Flows:
    """A process of flow_application.py or its twin, and its queue. Each call of the queue is a method."""

    def __init__(self, scene, **client):
        self.scene = scene
        self.client = client
        self.application = scene.caller(**client)
        self.ensure(batches=True, results_ms=3_600_000, keep_ms=None, unique_until="finished")

    def __getattr__(self, method):
        def call(*arguments, **options):
            answer = self.application.call(method, *arguments, **options)
            assert "value" in answer, f"{method} has failed: {answer}"
            return answer["value"]
        return call

    def through_proxy(self, **client):
        proxy = self.scene.proxy()
        self.application = self.scene.caller([proxy.url], **self.client, **client)
        return proxy

    def refuses(self, pattern, method, *arguments, **options):
        answer = self.application.call(method, *arguments, **options)
        assert re.search(pattern, answer.get("message", "")), f"{answer} lacks {pattern!r}"
        return answer

    def runs(self, *steps):
        """Each step has ids that may run in any order. Returns what the tries have seen, by id."""
        tries = self.work(len(" ".join(steps).split()))
        ids = [one["id"] for one in tries]
        for step in map(str.split, steps):
            same(sorted(ids[:len(step)]), sorted(step))
            ids = ids[len(step):]
        same(ids, [])
        return {one["id"]: one for one in tries}

    def shows(self, ids, **fields):
        for id in ids.split():
            until(f"{id} has {fields}", lambda: fields.items() <= (self.get(id) or {}).items())

    def counts(self, name, unfinished=0, accepted=0, failed=0):
        wanted = {"name": name, "total": unfinished + accepted + failed, "unfinished": unfinished,
                  "accepted": accepted, "failed": failed}
        until(f"the batch has {wanted}", lambda: self.batch(name) == wanted)

    def mend(self, dead):
        """Lets the failing handlers succeed, once these jobs are dead."""
        (self.scene.folder / "mended").touch()
        for id in dead.split():
            until(f"{id} is dead", lambda: self.get(id)["state"] == "dead")


def a_flow_runs_step_by_step(flows):
    flow = flows.add_flow([[job("a", "return", 1), job("b", "return", {"é": [2]}), job("c")],
                           job("d", "results"), [], [job("e"), job("f")]],
                          on_failure=job("undo"), name="a b/é?&")
    one, two, three = batches = [f"a b/é?&/{number}" for number in (1, 2, 3)]
    has(flow, name="a b/é?&", batches=batches)
    same([(one["id"], one["offset"]) for one in flow["jobs"]], list(zip("abcdef", range(6))))
    has(flow["on_failure"], id="undo", offset=6)
    flows.shows("d e f undo", **WAITING)
    flows.shows("d", batch=two, after=one, when="accepted")
    flows.shows("undo", batch=None, after=three, when="failed")
    flows.counts(one, unfinished=3)

    seen = flows.runs("a b c", "d", "e f")
    results = [["a", 1], ["b", {"é": [2]}], ["c", None]]
    has(seen["a"], batch=one, after=None)
    has(seen["d"], batch=two, after=one, results=results)
    flows.shows("undo", **CANCELLED)
    flows.counts(three, accepted=2)
    same(flows.batch_results(one), results)
    same(flows.batch("other"), None)
    has(flows.refuses("other", "batch_results", "other"), status=404)


def one_redrive_continues_a_failed_chain(flows):
    flows.add_flow([[job("a", "fail"), job("b", "return", 2)], job("c", "results"), job("d")],
                   on_failure=job("undo"), name="f")
    flows.runs("a b", "undo")
    flows.shows("c d", **DEAD_FOLLOWER)
    flows.counts("f/1", accepted=1, failed=1)
    flows.counts("f/3", failed=1)
    flows.mend("a c d")
    same(flows.redrive(), 3)
    flows.counts("f/1", accepted=1, unfinished=1)
    flows.shows("c d", **WAITING)
    has(flows.runs("a", "c", "d")["c"], results=[["a", None], ["b", 2]])
    flows.counts("f/1", accepted=2)
    flows.counts("f/3", accepted=1)
    flows.shows("undo", **CANCELLED)


def a_follower_that_is_redriven_alone_dies_again(flows):
    flows.add_flow([job("a", "fail"), job("b")], name="f")
    flows.runs("a")
    flows.mend("a b")
    same(flows.redrive_job("b"), True)
    flows.shows("b", offset=2, **DEAD_FOLLOWER)
    flows.mend("b")
    same(flows.redrive(after="f/2"), 0)
    same(flows.redrive(batch="f/1"), 2)
    flows.runs("a", "b")


def when_decides(flows):
    flows.add_many([job("good", batch="g"), job("bad", "fail", batch="b"), job("fine", "return", 1, batch="b"),
                    *(job(f"{batch}-{when}", "results", after=batch, when=when)
                      for batch in "gb" for when in ("accepted", "failed", "ended"))])
    seen = flows.runs("good bad fine g-accepted g-ended b-failed b-ended")
    flows.shows("g-failed", **CANCELLED)
    flows.shows("b-accepted", **DEAD_FOLLOWER)
    has(seen["b-failed"], results=[["fine", 1]])


def an_empty_batch_is_accepted(flows):
    has(flows.add_flow([[], []], on_failure=job("never")), batches=[], jobs=[], on_failure=None)
    flow = flows.add_flow([[], job("a", "results")])
    has(flow, batches=[flow["name"] + "/1"], on_failure=None)
    assert flows.add_flow([])["name"] != flow["name"]
    flows.add("job", ["results"], id="b", after="unknown", may_be_empty=True)
    flows.add("job", [], id="c", after="unknown", when="failed", may_be_empty=True)
    same([one["results"] for one in flows.runs("a b").values()], [[], []])
    flows.shows("c", **CANCELLED)
    flows.counts("unknown")
    same(flows.get("never"), None)


def members_add_members_and_form_trees(flows):
    more = [job("b", "add", [job("c", "return", 3)])]
    flows.add_many([job("a", "add", more, batch="leaves"), job("branch", "results", after="leaves", batch="branches"),
                    job("root", "results", after="branches")])
    seen = flows.runs("a", "b", "c", "branch", "root")
    has(seen["branch"], results=[["a", None], ["b", None], ["c", 3]])
    has(seen["root"], results=[["branch", None]])


def the_add_that_closes_a_circle_is_refused(flows):
    has(flows.refuses("for ever", "add_many", [job("a", batch="x", after="y"), job("b", batch="y", after="x")]),
        status=400)
    flows.add_many([job("a", batch="x"), job("b", batch="y", after="x"), job("c", batch="z", after="y")])
    has(flows.refuses("for ever", "add", "job", [], id="d", batch="x", after="z"), status=400)
    flows.runs("a", "b", "c")
    same(flows.get("d"), None)


def a_delayed_member_holds_its_follower(flows):
    flows.add_flow([[job("a"), job("b", delay=1.5)], job("c")])
    flows.runs("a b", "c")


def every_other_end_is_a_failure(flows):
    flows.add_flow([[job("a"), job("b")], job("c")], on_failure=job("undo"), name="f")
    same(flows.cancel("a"), True)
    flows.counts("f/1", unfinished=1, failed=1)
    flows.runs("b", "undo")
    flows.shows("c", **DEAD_FOLLOWER)

    flows.add_flow([job("d"), job("e"), job("f")], name="g")
    same(flows.cancel("e"), True)
    flows.shows("f", **DEAD_FOLLOWER)
    flows.add_many([job("x", batch="x", delay=3600), job("y", after="x")])
    same(flows.cancel_ready(), 1)
    flows.counts("g/1", failed=1)
    flows.shows("y", **WAITING)
    same(flows.purge(), 2)
    flows.counts("x", failed=1)
    flows.add("job", [], id="last")
    flows.runs("last")


def equal_ids_shorten_no_list(flows):
    flows.add_flow([[job("a", "return", 0), job("a#2", "return", 1), job("a", "return", 2), job("7", "return", 3),
                     job("__proto__", "return", 4)], job("z", "results")])
    has(flows.runs("a a#2 a 7 __proto__", "z")["z"],
        results=[["a", 0], ["a#2", 1], ["a#2#2", 2], ["7", 3], ["__proto__", 4]])


def a_late_member_shortens_no_list(flows):
    flows.add("job", ["return", 1], id="a", batch="x")
    flows.runs("a")
    flows.add_many([job("b", "results", after="x"), job("c", "results", after="x", when="ended")])
    flows.shows("b c", state="ready")
    flows.add_many([job("gate", batch="y", after="w"), job("late", batch="x", after="y"), job("first", batch="w")])
    tries = flows.runs("b c", "first", "gate", "late")
    for seen in tries["b"], tries["c"]:
        assert "has an unfinished member" in seen["error"]["message"], seen

    flows.add("job", ["return", 2], id="d", batch="z")
    flows.runs("d")
    flows.add_many([job("e", "results", after="z"), job("f", "results", after="z", when="ended")])
    flows.shows("e f", state="ready")
    flows.add("job", [], id="cancelled", batch="z")
    same(flows.cancel("cancelled"), True)
    seen = flows.runs("e f")
    assert "has a failed member" in seen["e"]["error"]["message"], seen
    has(seen["f"], results=[["d", 2]])


def a_lost_result_raises(flows):
    flows.add_flow([[job("a", "return", 1), job("b", "return", "x" * 300_000)], job("c", "results")], name="f")
    seen = flows.runs("a b", "c")
    message = flows.refuses("member '?b'? of the batch 'f/1' has no result", "batch_results", "f/1")["message"]
    has(seen["c"]["error"], kind="KontikiError", message=message)


def a_repeat_counts_nothing_and_stays_in_its_batch(flows):
    steps = [[unique("a"), unique("a")], unique("b")]
    same([one["is_repeat"] for one in flows.add_flow(steps, name="f")["jobs"]], [False, True, False])
    same([one["is_repeat"] for one in flows.add_flow(steps, name="f")["jobs"]], [True, True, True])
    flows.counts("f/1", unfinished=1)
    has(flows.refuses("unique", "add_flow", [[job("c"), unique("a")], job("d")], name="g"), status=400)
    has(flows.refuses("unique", "add_many", [unique("e"), unique("e", batch="g/1")]), status=400)
    same([flows.batch("g/1"), flows.get("c"), flows.get("e")], [None] * 3)
    flows.runs("a", "b")


def the_end_of_the_rule_refuses_new_jobs_and_releases_none(flows):
    flows.add_flow([job("a"), job("b")])
    flows.ensure(batches=False)
    for options in ({"batch": "x"}, {"after": "x"}):
        has(flows.refuses("batches", "add_many", [job("c"), job("d", **options)]), status=400)
    flows.refuses("batches", "add_flow", [[job(f"n{number}") for number in range(1001)]])
    same(flows.get("c"), None)
    flows.shows("b", **WAITING)
    flows.runs("a", "b")


def a_mistake_stores_nothing(flows):
    # The mistake lies behind the first request of its call.
    large = [job("first", "x" * 500_000), job("second", "x" * 500_000)]
    for pattern, options in [
            ("1 to 256 bytes", {"batch": ""}), ("1 to 256 bytes", {"after": "é" * 129}),
            ("1 to 256 bytes", {"batch": "\ud800"}), ("string", {"batch": 7}),
            ("when must be accepted, failed or ended", {"after": "a", "when": "always"}),
            ("when needs after", {"when": "ended"}), ("wait for itself", {"batch": "a", "after": "a"}),
            ("cannot have a delay", {"after": "a", "delay": 0}),
            ("cannot have batch", {"batch": "a", "after": "b", "when": "failed"})]:
        has(flows.refuses(pattern, "add_many", [*large, job("bad", **options)]), status=None)
    for pattern, steps, options in [
            ("Step 2 .*batch", [job("bad", batch="a")], {}), ("Step 3 .*after", [[], job("bad", after="a")], {}),
            ("Job 2 of step 2 .*when", [[job("good"), job("bad", when="ended")]], {}),
            ("Step 2 .*token", [job("bad", token="t")], {}), ("Step 2.*cannot have a delay", [job("bad", delay=5)], {}),
            ("Step 3 .*repeats", [unique("u"), unique("u")], {}), ("Job 1 of step 2", [[[job("bad")]]], {}),
            ("Step 2", ["bad"], {}), ("priority", [job("bad", priority="top")], {}),
            ("on_?[fF]ailure.*cannot have a delay", [], {"on_failure": job("bad", delay=5)}),
            ("on_?[fF]ailure has .* bytes", [], {"on_failure": job("bad", "x" * 9000)}),
            ("on_?[fF]ailure", [], {"on_failure": [job("bad")]}), ("bytes", [], {"name": "n" * 255})]:
        has(flows.refuses(pattern, "add_flow", [large, *steps], **options), status=None)
    flows.refuses("list", "add_flow", job("bad"))
    same(flows.get("first"), None)
    same(flows.add_flow([job("a")], name="n" * 254)["jobs"][0]["offset"], 0)


def results_come_in_pages(flows):
    members = [job(f"m{number}", "return", number) for number in range(1100)]
    flows.add_flow([members, job("last", "results")])
    has(flows.work(len(members) + 1, 32)[-1], results=[[one["id"], one["data"][1]] for one in members])


def large_results_come_in_pages(flows):
    flows.add_flow([[job(id, "return", id * 250_000) for id in "abcdef"], job("last", "results")])
    has(flows.runs("a b c d e f", "last")["last"], results=[[id, id * 250_000] for id in "abcdef"])


def a_member_without_an_id_has_its_place(flows):
    scene = flows.scene
    value = json.dumps({"name": "job", "data": ["return", 5]})
    scene.http.post(f"/queues/{scene.queue}/add", {"jobs": [{"value": value, "batch": "b"}] * 2})
    flows.add("job", ["results"], id="z", after="b")
    has(flows.runs("0-0 0-1", "z")["z"], results=[["0-0", 5], ["0-1", 5]])


def results_need_their_rule(flows):
    flows.ensure(results_ms=0)
    flows.add_flow([job("a", "return", 1), job("b", "results")])
    has(flows.runs("a", "b")["b"]["error"], kind="KontikiError", status=409)


def lists_choose_members_and_followers(flows):
    flows.add_flow([[job("a"), job("b")], job("c"), job("d")], name="f")
    flows.add("job", [], id="e", delay=3600)
    flows.shows("d", **WAITING)
    for filters, ids in (({"batch": "f/1"}, "ab"), ({"after": "f/1"}, "c"), ({"why": "batch"}, "cd")):
        state = "waiting" if "why" in filters else "unfinished"
        same([one["id"] for one in flows.jobs(state, **filters)], list(ids))


def a_flow_is_one_request_and_a_lost_answer_stores_it_once(flows):
    proxy = flows.through_proxy()
    proxy.fate = lambda path: None if proxy.seen("/add") else CUT_ANSWER
    flow = flows.add_flow([[job(f"m{number}") for number in range(2500)], job("z")], on_failure=job("undo"), name="f")
    first, second = proxy.seen("/add")
    same(first.body, second.body)
    has(flow["on_failure"], offset=2501)
    flows.counts("f/1", unfinished=2500)


def a_large_flow_can_only_lack_its_end(flows):
    proxy = flows.through_proxy(timeout=8)
    proxy.fate_by_body = lambda body: 503 if re.search(b'"id": ?"c"', body) and b"dry_run" not in body else None
    members = [job(id, "x" * 500_000) for id in "abcd"]
    flows.refuses("first 2 jobs are stored", "add_flow", [members, job("z")], on_failure=job("undo"), name="f")
    bodies = [json.loads(request.body) for request in proxy.seen("/add")]
    same({one["id"] for body in bodies if "dry_run" not in body for one in body["jobs"]}, set("abc"))
    flows.counts("f/1", unfinished=2)
    same(flows.batch("f/2"), None)

    proxy.fate_by_body = lambda body: None
    flow = flows.add_flow([members, job("z")], name="g")
    same([one["offset"] for one in flow["jobs"]], list(range(2, 7)))
    flows.runs("a b a b c d", "z")


def a_prefix_holds_for_results(flows):
    flows = Flows(flows.scene, **flows.client, prefix="site.")
    flows.add_flow([job("a", "return", 1), job("b", "results")], name="f")
    has(flows.runs("a", "b")["b"], results=[["a", 1]])
    same(flows.batch_results("f/1"), [["a", 1]])
