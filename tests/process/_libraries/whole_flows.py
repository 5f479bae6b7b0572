"""Situations in which a follower must get exactly its members' results, or must not run. Each gets a `Flows`."""
from .flows import CANCELLED, DEAD_FOLLOWER, WAITING, job, unique
from .scene import has, same


def an_empty_step_has_no_results(flows):
    flows.add_flow([job("a", "return", 4711), [], [], [job("b", "results"), job("c", "results")], job("d", "results")])
    flows.shows("b c", **WAITING)
    seen = flows.runs("a", "b c", "d")
    same([seen[id]["results"] for id in "bcd"], [[], [], [["b", None], ["c", None]]])


def a_unique_id_has_one_result(flows):
    for number, steps in (1, "x y"), (2, "y x"):
        flows.add_many([unique(id, data=["return", number], batch="b") for id in steps.split()])
        flows.runs(*steps.split())
        flows.counts("b", accepted=2 * number)
    flows.add("job", ["results"], id="total", after="b")
    has(flows.runs("total")["total"], results=[["x", 1], ["y", 1]])


def a_name_that_has_ended_begins_anew(flows):
    flows.add_flow([job("bad", "fail"), job("old")], name="hourly")
    flows.runs("bad")
    flows.shows("old", **DEAD_FOLLOWER)
    for hour in "12":
        flows.add_flow([job(f"count{hour}", "return", 10), job(f"total{hour}", "results")],
                       on_failure=job(f"undo{hour}"), name="hourly")
        has(flows.runs(f"count{hour}", f"total{hour}")[f"total{hour}"], results=[[f"count{hour}", 10]])
        flows.counts("hourly/2", accepted=1)
    flows.shows("undo1 undo2", **CANCELLED)

    flows.mend("bad old")
    same(flows.redrive(), 1)
    flows.runs("bad")
    flows.shows("old", **DEAD_FOLLOWER)
    same(flows.batch_results("hourly/1"), [["count2", 10]])


def a_named_flow_is_dropped_or_refused_as_a_whole(flows):
    def add(first, second, **options):
        return [one["is_repeat"] for one in flows.add_flow([first, second], name="f", **options)["jobs"]]

    same(add(unique("a"), unique("b")), [False, False])
    same(add(unique("a"), unique("b")), [True, True])
    for steps, options in (([job("c"), job("d")], {}), ([unique("a"), job("d")], {}), ([job("c"), unique("b")], {}),
                           ([unique("a"), unique("b")], {"on_failure": job("c")})):
        has(flows.refuses("has not ended.*ignore the refusal", "add_flow", steps, name="f", **options), status=400)
    same([flows.get("c"), flows.get("d")], [None, None])
    flows.runs("a", "b")
    same(add(unique("a"), unique("b")), [False, False])
    flows.runs("a", "b")
    flows.counts("f/2", accepted=1)


def on_failure_comes_behind_all_steps(flows):
    flows.add_flow([job("reserve"), job("charge"), job("ship")], on_failure=job("refund", "failure"), name="f")
    same(flows.cancel("ship"), True)
    flows.counts("f/3", failed=1)
    flows.shows("refund", **WAITING)
    has(flows.runs("reserve", "charge", "refund")["refund"]["failure"], step=3, batch="f/3", job_id=None, error=None)


def on_failure_learns_of_each_failure(flows):
    def fails_at(step, id, seen, results):
        has(seen["undo"]["failure"], step=step, batch=f"f/{step}", job_id=id, job_name="job")
        assert seen["undo"]["failure"]["error"].endswith(f"no {id}"), seen
        has(seen["undo"], results=results)
        (flows.scene.folder / id).touch()

    flows.add_flow([[job("a", "return", 1), job("b", "fail until", "b")], job("c", "fail until", "c"),
                    [job("d", "fail until", "d"), job("e", "return", 5)]], on_failure=job("undo", "failure"), name="f")
    fails_at(1, "b", flows.runs("a b", "undo"), [["a", 1]])
    flows.mend("b c d e")
    same(flows.redrive(), 4)
    fails_at(2, "c", flows.runs("b", "c", "undo"), [["a", 1], ["b", None]])
    flows.mend("c d e")
    same(flows.redrive_job("c"), True)
    fails_at(3, "d", flows.runs("c", "d e", "undo"), [["a", 1], ["b", None], ["c", None], ["e", 5]])
    same(flows.redrive_job("d"), True)
    flows.runs("d")
    flows.shows("undo", **CANCELLED)


def one_member_takes_only_its_own_flow_along(flows):
    flows.add_flow([[job("a", "fail"), job("b", "fail")], job("c"), job("d")])
    flows.add_flow([job("x", "fail"), job("y")])
    flows.runs("a b x")
    flows.mend("a b c d x y")
    same(flows.redrive_job("a"), True)
    flows.runs("a")
    flows.shows("c d", **DEAD_FOLLOWER)
    same(flows.redrive_job("b"), True)
    flows.runs("b", "c", "d")
    flows.shows("y", offset=5, **DEAD_FOLLOWER)


def an_ordered_queue_refuses_later_steps_with_a_key(flows):
    flows.application.queue = f"{flows.scene.queue}-ordered"
    flows.ensure(batches=True, ordered=True)
    has(flows.refuses("would overtake", "add_flow", [job("a", key="k"), job("b", key="k")]), status=400)
    same(flows.get("a"), None)
    flows.add_flow([job("a", key="k"), job("b")])
    flows.runs("a", "b")


def a_flow_with_a_job_that_is_too_large_stores_nothing(flows):
    steps = [job("charge"), job("mail", "x" * 2_000_000)]
    has(flows.refuses("No job is stored", "add_flow", steps, on_failure=job("refund")), status=413)
    same(flows.get("charge"), None)


def a_follower_of_a_flows_name_is_refused(flows):
    flows.add_flow([job("a"), job("b")], name="import")
    has(flows.refuses("names a flow", "add", "job", [], id="early", after="import"), status=400)
    has(flows.refuses("names a flow", "add_many", [job("c", batch="f/1"), job("early", after="f")]), status=400)
    same([flows.get("early"), flows.get("c")], [None, None])
    flows.add_many([job("d", batch="import"), job("e", after="import")])


def a_follower_in_another_queue_is_refused(flows):
    flows.add("job", [], id="part", batch="split")
    home = flows.scene.queue
    flows.application.queue = f"{home}-other"
    flows.ensure(batches=True)
    has(flows.refuses(f"are in the queue '{home}'", "add", "job", [], id="delete", after="split"), status=400)
    same(flows.get("delete"), None)
    flows.add_many([job("own", batch="split"), job("delete", after="split")])
    flows.shows("delete", **WAITING)


def a_follower_of_an_empty_batch_is_refused(flows):
    flows.add("job", [], id="a", batch="right")
    has(flows.refuses("'rihgt' has no members", "add_many", [job("b", after="right"), job("c", after="rihgt")]),
        status=400)
    same(flows.get("b"), None)
    flows.add_many([job("b", after="later"), job("c", batch="later"), job("d", after="none", may_be_empty=True)])
    flows.runs("a b c d")


def a_burst_waits_for_a_redriven_follower(flows):
    flows.add_many([job("a", "fail", batch="b"), job("sweep", "fail", after="b", when="ended")])
    flows.runs("a", "sweep")
    flows.mend("a sweep")
    same(flows.redrive_job("sweep"), True)
    same([one["id"] for one in flows.work(1, 1, True)], ["sweep"])


def a_burst_runs_a_job_that_gets_ready_behind_its_take(flows):
    proxy, added = flows.through_proxy(), []

    def add_behind_the_take(path):
        if path.startswith("/api/queues/") and proxy.seen("/take") and not added:
            late = {"value": '{"name":"job","data":[]}', "id": "late"}
            added.append(flows.scene.http.post(f"/queues/{flows.scene.queue}/add", {"jobs": [late]}))
    proxy.fate = add_behind_the_take
    same([one["id"] for one in flows.work(1, 1, True)], ["late"])
