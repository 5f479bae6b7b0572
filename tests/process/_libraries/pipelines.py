"""Situations of parents and children. EVERYWHERE also holds for the fake clients."""
from .scene import SHORT_LOCK_MS, has, same, until
from .stage import DAY, flaky, step


def child(instruction, queue="other", **options):
    return {"queue": queue, "data": instruction, **options}


def values_call(values):
    return ["call_many", "parts", [child(["value", value]) for value in values]]


def replayed(stage, first, later):
    stage.reset()
    job = stage.run(["either", "mended", later, first], ["wait_for", "go"])
    stage.shown(job, state="waiting", why="signal")
    stage.open("mended")
    stage.signal(job, "go", None)
    return job


def a_call_wakes_its_parent_once_with_the_results_in_order(stage):
    held = stage.new_id()
    children = [child(["wait_for", "go"], id=held), child(["value", 1], "main", priority="high"),
                child(["value", None])]
    job = stage.run(["note", "top"], ["call_many", "parts", children], ["call_many", "none", []])
    stage.shown(job, state="waiting", why="children")
    until("two children have ended", lambda: stage.shown(job)["steps"][0]["accepted"] == 2)
    has(stage.shown(("other", held), state="waiting")["parent"], queue=f"{stage.prefix}main", index=0)
    same([(one["index"], one["state"], one.get("result")) for one in stage.ask("children", job[1], "parts")],
         [(0, "unfinished", None), (1, "accepted", 1), (2, "accepted", None)])
    same(len(stage.ask("children", job[1], "parts", state="accepted")), 2)
    stage.signal(("other", held), "go", {"last": True})
    same((stage.result(job), stage.ran()), ([None, [{"last": True}, 1, None], []], ["top", "top"]))


def calls_run_at_once(stage):
    job = stage.run(["together", ["call", "a", "other", step("a", 1)], ["call", "b", "other", step("b", 2)]])
    same((stage.result(job), sorted(stage.ran())), ([[1, 2]], ["a", "b"]))


def await_idle_children(stage, count):
    """A look-up reads a job's state before its steps, so it does not show that the children are stored."""
    until("the children are stored", lambda: stage.is_fake or stage.ask("describe", queue="idle")["ready"] == count)


def one_redrive_repeats_the_failed_calls_of_all_threads(stage):
    if stage.is_concurrent:
        return
    # The step keeps the handler from unwinding until all threads have called.
    held = ["step", "held", ["each", ["unlatch", "held"], ["hold", "called"]]]
    calls = [["each", ["hold", "held"], ["call", name, "idle", step(name)]] for name in "abc"]
    # A call that begins after the handler has seen an error counts as a fallback. So the handler looks late.
    job = stage.run(["together", ["pause", 3], held, *calls])
    await_idle_children(stage, 3)
    stage.open("called")
    stage.shown(job, state="waiting")
    stage.ask("pause")
    same(stage.ask("purge", queue="idle"), 3)
    until("all calls have failed", lambda: [one["state"] for one in stage.shown(job)["steps"]].count("failed") == 3)
    stage.ask("resume")
    same(sorted(one["name"] for one in stage.dies(job, "ChildFailed")["steps"] if one.get("is_failed")), list("abc"))


def one_redrive_repeats_the_calls_that_have_failed_together(stage):
    if not stage.is_concurrent:
        return
    # A call of the idle queue fails at the purge, so all three have failed before the parent wakes.
    handled = ["catch", ["call", "handled", "other", ["reject"]], step("fallback")]
    job = stage.run(handled, ["together", *(["call", name, "idle", ["value", name]] for name in "abc")])
    await_idle_children(stage, 3)
    stage.shown(job, state="waiting")
    stage.ask("pause")
    same(stage.ask("purge", queue="idle"), 3)
    until("all calls have failed", lambda: [one["state"] for one in stage.shown(job)["steps"]].count("failed") == 4)
    stage.ask("resume")
    same(sorted(one["name"] for one in stage.dies(job, "ChildFailed")["steps"] if one.get("is_failed")), list("abc"))
    stage.redrive(job)
    await_idle_children(stage, 3)
    stage.shown(job, state="waiting", why="children")
    same((stage.ask("purge", queue="idle"), stage.ran()), (3, ["fallback"]))
    stage.dies(job, "ChildFailed")


def a_failed_call_lets_the_calls_beside_it_end(stage):
    if not stage.is_concurrent:
        return
    held = stage.new_id()
    healthy = ["call", "healthy", "other", ["each", step("scan"), ["wait_for", "go"]], {"id": held}]
    job = stage.run(["note", "top"], ["together", ["call", "failing", "other", flaky("tag", 1, "reject")], healthy])
    until("the parent has seen the failure", lambda: stage.ran().count("top") >= 2)
    stage.shown(job, state="waiting", why="children")
    stage.shown(("other", held), state="waiting")
    same(stage.signal(("other", held), "go", 2), 200)
    stage.dies(job, "ChildFailed")
    stage.open("mended")
    stage.redrive(job)
    same((stage.result(job), stage.ran().count("scan")), ([None, [1, [None, 2]]], 1))


def a_call_that_fails_while_its_parent_runs_is_redriven_too(stage):
    if not stage.is_concurrent:
        return
    ids = {name: stage.new_id() for name in "ab"}
    calls = [["call", name, "other", ["each", ["wait_for", "go"], ["reject"]], {"id": id}] for name, id in ids.items()]
    pause = ["either", "armed", ["each", ["note", "woken"], ["hold", "go-on"]], ["value", None]]
    job = stage.run(pause, ["together", *calls])
    stage.shown(job, state="waiting", why="children")
    stage.open("armed")
    same(stage.signal(("other", ids["a"]), "go", 1), 200)
    until("the parent runs again", lambda: "woken" in stage.ran())
    same(stage.signal(("other", ids["b"]), "go", 1), 200)
    until("both calls have failed", lambda: [one["state"] for one in stage.shown(job)["steps"]] == ["failed"] * 2)
    stage.open("go-on")
    same(sorted(one["name"] for one in stage.dies(job, "ChildFailed")["steps"] if one.get("is_failed")), list("ab"))


def a_wrong_call_stores_no_child(stage):
    good = child(["note", "stored"])
    for children, text in (
        *(([good, child(["value", 1], **{option: "x"})], "a child cannot have")
          for option in ("unique_id", "batch", "after", "token")),
        ([good, {"data": 1}], "is not the name of a queue" if stage.is_go else "needs the field queue"),
        ([good, child(["value", 1], priority="urgent")], "priority must be"),
        ([good, child(["value", 1], "keyed", key="a", priority="high")], "ordered"),
    ):
        stage.dies(stage.run(["call_many", "parts", children]), text)
    same(stage.ran(), [])


def a_replayed_call_must_have_the_same_children(stage):
    for first, later, text in (([1], [1, 1], "another number of children"), ([1, 2], [1, 3], "other children"),
                               (["customer 1", "customer 2"], ["customer 3", "customer 4"], "differ only in values")):
        stage.dies(replayed(stage, values_call(first), values_call(later)), text)


def a_replayed_call_gets_its_results_in_its_own_order(stage):
    same(stage.result(replayed(stage, values_call([1, 2, 2, 3]), values_call([2, 3, 1, 2])))[0], [2, 3, 1, 2])
    same(stage.result(replayed(stage, ["stamped", "parts", [1, 2, 3]], ["stamped", "parts", [3, 1, 2]]))[0], [3, 1, 2])


def only_the_ids_that_a_handler_has_given_identify_its_children(stage):
    def call(*children):
        return ["call_many", "parts", [child(["value", value], **({"id": id} if id else {})) for value, id in children]]
    ids = [stage.new_id() for _ in range(5)]
    job = replayed(stage, call((1, ids[0]), (2, None), (2, None)), call((2, None), (1, ids[0]), (2, None)))
    same(stage.result(job)[0], [2, 1, 2])
    job = replayed(stage, call((7, ids[1]), (7, ids[2])), call((7, ids[3]), (7, ids[4])))
    stage.dies(job, "make the list of children in a step")


def a_redriven_call_in_another_order_repeats_only_its_failed_child(stage):
    children = [child(step("a", 1)), child(flaky("b", 2, "reject"), "main"), child(step("c", 3))]
    rotated = children[1:] + children[:1]
    job = stage.run(["either", "mended", ["call_many", "parts", rotated], ["call_many", "parts", children]])
    stage.dies(job, "ChildFailed")
    stage.reset()
    stage.open("mended")
    stage.redrive(job)
    same((stage.result(job), stage.ran()), ([[2, 3, 1]], ["b"]))


def each_end_of_a_child_raises_in_its_parent(stage):
    cancelled = stage.new_id()
    children = [child(["value", 1]), child(["reject"]), child(["fail"]), child(["no_json"]),
                child(["wait_for", "never"], id=cancelled), child(["value", 2], "idle")]
    job = stage.run(["catch", ["call_many", "parts", children]])
    stage.shown(("other", cancelled), state="waiting")
    stage.shown(job, state="waiting")
    same((stage.ask("cancel", cancelled, queue="other"), stage.ask("purge", queue="idle")), (True, 1))
    [failure] = stage.result(job)
    has(failure, error="ChildFailed", children=[[None, 1], *([cause, None] for cause in (
        "rejected", "tries", "result", "cancelled", "purged"))])
    assert all(failure["errors"]) and "rejected on purpose" in failure["errors"][0], failure


def results_beyond_a_mebibyte_fail_the_call(stage):
    stage.dies(stage.run(["length", ["call_many", "parts", [child(["text", 250_000])] * 5]]), "ChildFailed")


def a_hook_runs_at_each_failure_and_in_a_step_only_once(stage):
    job = stage.run(["hook", ["call", "ocr", "other", ["reject"]], ["each", ["note", "outside"], step("inside")]])
    same(stage.dies(job, "rejected on purpose")["delivery_count"], 1)
    stage.redrive(job)
    stage.dies(job, "rejected on purpose")
    same(stage.ran(), ["outside", "inside", "outside"])


def a_handled_failure_is_not_repeated(stage):
    job = stage.run(["catch", ["call", "ocr", "other", flaky("scan", failure="reject")],
                     flaky("fallback", failure="reject")])
    stage.dies(job, "rejected on purpose")
    stage.open("mended")
    stage.redrive(job)
    has(stage.result(job)[0], error="ChildFailed")
    same(stage.ran(), ["scan", "fallback", "fallback"])


def a_pipeline_has_one_letter_and_its_redrive_runs_only_the_failed(stage):
    def page(number):
        last = flaky(f"tag {number}", number, "reject") if number in (17, 83) else ["value", number]
        return child(["each", step(f"scan {number}"), last], "main")
    parts = [child(["call_many", "pages", [page(10 * part + one) for one in range(10)]]) for part in range(10)]
    letters = stage.letters()
    job = stage.run(["call_many", "parts", parts])
    stage.dies(job, "ChildFailed")
    same(stage.letters(), letters + 1)
    same(len(stage.ran()), 102)
    stage.reset()
    stage.open("mended")
    stage.redrive(job)
    same([value for part in stage.result(job)[0] for _, value in part], list(range(100)))
    same(sorted(stage.ran()), ["tag 17", "tag 83"])


def the_end_of_a_call_cancels_all_descendants(stage):
    for ends in ("cancel", "timeout"):
        middle, leaves = stage.new_id(), [stage.new_id() for _ in range(3)]
        inner = ["call_many", "leaves", [child(["wait_for", "never"], "main", id=id) for id in leaves]]
        options = {"id": middle, "timeout": DAY if stage.is_fake else 8} if ends == "timeout" else {"id": middle}
        job = stage.run(["catch", ["call", "middle", "other", inner, options]])
        if ends == "cancel":
            stage.shown(("main", leaves[-1]), state="waiting")
            same(stage.ask("cancel", job[1]), True)
        else:
            if stage.is_fake:
                stage.time_out(job)
            has(stage.result(job)[0], error="ChildFailed", children=[["timeout", None]])
        stage.shown(("other", middle), outcome="cancelled")
        # On a slow machine, the timeout may come before the leaves are added.
        for id in leaves:
            if ends == "cancel" or stage.ask("get", id):
                stage.shown(("main", id), outcome="cancelled")


def calls_are_nested_sixteen_deep(stage):
    def nested(depth):
        return ["call", "deeper", "other", nested(depth - 1)] if depth else ["value", "bottom"]
    same(stage.result(stage.run(nested(16))), ["bottom"])
    stage.dies(stage.run(nested(17)), "ChildFailed")


def no_limit_and_no_key_leads_to_a_deadlock(stage):
    same(stage.result(stage.run(["call", "inner", "single", ["value", 1]], queue="single")), [1])

    def keyed(**options):
        return ["call", "inner", "keyed", ["value", 1], options]
    stage.dies(stage.run(keyed(key="a", timeout=60), queue="keyed", key="a"), "StepRefused")
    stage.dies(stage.run(keyed(key="c"), queue="keyed", key="b"), "timeout")
    stage.dies(stage.run(["call", "middle", "other", keyed(key="e")], queue="keyed", key="d"), "ChildFailed")
    same(stage.result(stage.run(keyed(key="g", timeout=60), queue="keyed", key="f")), [1])
    same(stage.result(stage.run(keyed(key="h"))), [1])


def a_crashed_or_expired_child_raises_in_its_parent(stage):
    queue = stage.declare(lock_ms=SHORT_LOCK_MS, tries=1)
    worker = stage.serve(queue)
    children = [child(["step", "held", ["hold", "never"]], queue), child(["value", 1], queue, ttl=0.001)]
    job = stage.run(["catch", ["call_many", "parts", children]])
    stage.has_run("held")
    worker.process.kill()
    stage.serve(queue)
    has(stage.result(job)[0], children=[["tries", None], ["expired", None]])


def a_call_needs_its_queue(stage):
    has(stage.result(stage.run(["catch", ["call", "ocr", "missing", ["value", 1]]]))[0], status=404)


def the_refusal_of_a_later_call_reaches_its_handler_too(stage):
    queue, proxy = stage.declare(tries=1), stage.proxy()
    stage.serve(queue, urls=[proxy.url])
    same(stage.result(stage.run(["call", "good", "keyed", ["value", 1]], queue=queue)), [1])
    same(stage.result(stage.run(["call", "good", "keyed", ["value", 2]], queue=queue)), [2])
    # TypeScript has sent the second call with its verdict, so only the first had a request for its wait.
    assert "typescript" not in stage.prefix or len(proxy.seen("/steps")) == 1, proxy.seen("/steps")
    refused = ["call", "bad", "keyed", ["value", 3], {"key": "a", "priority": "high"}]
    has(stage.result(stage.run(["catch", refused], queue=queue))[0], error="StepRefused")


def no_descendant_outlives_a_root_that_is_cancelled_while_they_call(stage):
    queue = stage.declare()
    stage.serve(queue, concurrency=4)
    leaf = child(["wait_for", "never"], queue)
    middle = child(["each", ["note", "middle"], ["call_many", "leaves", [leaf] * 5]], queue)
    job = stage.run(["call_many", "parts", [middle] * 30], queue=queue)
    stage.has_run("middle")
    same(stage.ask("cancel", job[1], queue=queue), True)
    until("no descendant is left", lambda: {"ready": 0, "locked": 0, "waiting": 0, "dead": 0}.items()
          <= stage.ask("describe", queue=queue).items())


EVERYWHERE = (
    a_call_wakes_its_parent_once_with_the_results_in_order, calls_run_at_once, a_wrong_call_stores_no_child,
    a_replayed_call_must_have_the_same_children, each_end_of_a_child_raises_in_its_parent,
    a_replayed_call_gets_its_results_in_its_own_order, a_redriven_call_in_another_order_repeats_only_its_failed_child,
    only_the_ids_that_a_handler_has_given_identify_its_children,
    results_beyond_a_mebibyte_fail_the_call, a_hook_runs_at_each_failure_and_in_a_step_only_once,
    one_redrive_repeats_the_calls_that_have_failed_together, a_failed_call_lets_the_calls_beside_it_end,
    a_handled_failure_is_not_repeated, a_pipeline_has_one_letter_and_its_redrive_runs_only_the_failed,
    the_end_of_a_call_cancels_all_descendants, calls_are_nested_sixteen_deep, no_limit_and_no_key_leads_to_a_deadlock,
)
WITH_BROKERS = (
    a_crashed_or_expired_child_raises_in_its_parent, a_call_needs_its_queue,
    the_refusal_of_a_later_call_reaches_its_handler_too,
    no_descendant_outlives_a_root_that_is_cancelled_while_they_call,
    a_call_that_fails_while_its_parent_runs_is_redriven_too, one_redrive_repeats_the_failed_calls_of_all_threads,
)
