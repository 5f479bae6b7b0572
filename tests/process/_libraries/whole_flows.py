"""Situations in which a follower must get exactly its members' results, or must not run. Each gets a `Flows`."""
from .flows import CANCELLED, DEAD_FOLLOWER, WAITING, job, unique
from .scene import has, same, until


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


def a_flow_that_joins_an_unfinished_run_warns(flows):
    def warnings():
        return flows.application.output.with_suffix(".err").read_text().count("has joined an earlier run")

    flows.add_flow([job("a1"), job("b1")], name="hourly")
    flows.runs("a1", "b1")
    for _ in range(2):
        flows.add_flow([unique("a2"), unique("b2")], name="hourly")
    flows.counts("hourly/1", unfinished=1)
    same(warnings(), 0)
    flows.add_flow([job("a3"), job("b3")], name="hourly")
    until("the library has warned once", lambda: warnings() == 1)


def on_failure_comes_behind_all_steps(flows):
    # The first step waits for a gate, which follows itself until it is cancelled.
    flows.add_many([job("gate", batch="x", after="y"), job("circle", batch="y", after="x"),
                    job("reserve", batch="1", after="x", when="ended"), job("charge", batch="2", after="1"),
                    job("ship", batch="3", after="2"), job("refund", after="3", when="failed")])
    same(flows.cancel("ship"), True)
    flows.counts("3", failed=1)
    flows.add("job", [], id="probe", after="nothing")
    flows.runs("probe")
    flows.shows("refund", **WAITING)
    same(flows.cancel("gate"), True)
    flows.runs("reserve", "charge", "refund")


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


def an_add_says_that_its_batch_is_empty(flows):
    flows.add("job", [], id="a", batch="right")
    added = flows.add_many([job("b", after="right"), job("c", after="rihgt"), job("d")])
    same([bool(one.get("follows_empty_batch")) for one in added], [False, True, False])


def a_burst_waits_for_a_redriven_follower(flows):
    flows.add_many([job("a", "fail", batch="b"), job("sweep", "fail", after="b", when="ended")])
    flows.runs("a", "sweep")
    flows.mend("a sweep")
    same(flows.redrive_job("sweep"), True)
    same([one["id"] for one in flows.work(1, 1, True)], ["sweep"])
