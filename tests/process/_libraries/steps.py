"""Situations of steps, sleeps and signals. EVERYWHERE also holds for the fake clients."""
import signal
import time

from .proxy import CUT_ANSWER
from .scene import has, same, until
from .stage import DAY, flaky, step

KIB = 1024


def a_redrive_continues_at_the_failed_step(stage):
    job = stage.run(["tell", "first", ["step", "charge", ["random"]]], step("pack"), flaky("ship", "sent"))
    letter = stage.dies(job, "failed on purpose")
    same([(one["name"], one["state"]) for one in letter["steps"]], [("charge", "done"), ("pack", "done")])
    same(stage.ran(), ["charge", "pack", *["ship"] * (1 if stage.is_fake else 3)])
    stage.reset()
    stage.open("mended")
    stage.redrive(job)
    same(stage.result(job), [letter["steps"][0]["value"], None, "sent"])
    same({event["value"] for event in stage.app.events("got", id=job[1])}, {letter["steps"][0]["value"]})
    same(stage.ran(), ["ship"])


def a_redrive_from_the_start_and_a_new_add_have_no_steps(stage):
    program = step("charge"), flaky("ship", failure="reject")
    job = stage.run(*program)
    stage.dies(job, "rejected on purpose")
    stage.open("mended")
    stage.redrive(job, from_start=True)
    stage.result(job)
    stage.result(stage.run(*program, id=job[1]))
    same(stage.ran(), ["charge", "ship"] * 3)


def a_redrive_carries_a_mebibyte_of_steps(stage):
    job = stage.run(*(["length", ["step", f"part {number}", ["text", 255 * KIB]]] for number in range(4)),
                    flaky("last", failure="reject"))
    stage.dies(job, "rejected on purpose")
    stage.reset()
    stage.open("mended")
    stage.redrive(job)
    same((stage.result(job), stage.ran()), ([255 * KIB] * 4 + [None], ["last"]))


def the_first_run_gets_its_value_through_json(stage):
    same(stage.result(stage.run(["is_list", ["step", "pair", ["no_list"]]], step("text", "ü\u2028\"\\"))),
         [True, "ü\u2028\"\\"])


def a_mistake_rejects_the_job_at_once(stage):
    large = [["length", ["step", f"part {number}", ["text", 255 * KIB]]] for number in range(5)]
    for program, text, runs in (
        ([step("a"), step("a")], "used for two steps", 1),
        ([step("a"), ["sleep", "a", 1]], "used for two steps", 1),
        ([["step", "a", step("b")]], "cannot be nested", 1),
        ([["step", "a", ["wait_for", "b"]]], "cannot be nested", 1),
        ([["no_function"]], "needs a function", 0),
        ([step("")], "1 to 256 bytes", 0),
        ([step("é" * 129)], "1 to 256 bytes", 0),
        ([["sleep", "a", 367 * DAY]], "366 days", 0),
        ([["step", "a", ["no_json"]]], "cannot be stored", 1),
        ([["step", "a", ["text", 256 * KIB]]], "may have 262144", 1),
        (large, "StepRefused", 5),
    ):
        stage.reset()
        stage.dies(stage.run(*program), text)
        same(len(stage.ran()), runs)


def steps_match_by_name_and_kind(stage):
    job = stage.run(["either", "mended", ["each", step("b", 3), step("new", 4), step("a", 5)],
                     ["each", step("a", 1), step("b", 2), ["reject"]]])
    changed = stage.run(["either", "mended", ["sleep", "a", 1], ["each", step("a"), ["reject"]]])
    for one in job, changed:
        stage.dies(one, "rejected on purpose")
    stage.open("mended")
    for one in job, changed:
        stage.redrive(one)
    same(stage.result(job), [[2, 4, 1]])
    stage.dies(changed, "as a step, and it is now a sleep")


def steps_run_at_once(stage):
    same(stage.result(stage.run(["together", ["step", "a", ["each", ["unlatch", "a"], ["hold", "b"]]],
                                 ["step", "b", ["each", ["unlatch", "b"], ["hold", "a"]]]])),
         [[[None, None], [None, None]]])


def a_wait_lets_running_steps_finish(stage):
    slow = ["step", "mail", ["each", ["unlatch", "begun"], ["pause", 0.3]]]
    job = stage.run(["together", slow, ["each", ["hold", "begun"], ["wait_for", "approval"]]])
    shown = stage.shown(job, state="waiting", why="signal")
    same([(one["name"], one["state"]) for one in shown["steps"]], [("mail", "done"), ("approval", "waiting")])
    stage.signal(job, "approval", 1)
    stage.result(job)
    same(stage.ran(), ["mail"])
    if stage.is_concurrent:
        # The steps beside the wait may be those that ask for its signal.
        job = stage.run(["together", ["wait_for", "approval"], ["each", step("draft"), step("ask")], step("log")])
        stage.shown(job, state="waiting")
        same(sorted(stage.ran()), ["ask", "draft", "log", "mail"])


def a_failed_step_is_not_hidden_by_a_wait_beside_it(stage):
    failing = ["step", "mail", ["each", ["unlatch", "begun"], ["pause", 0.2], ["reject"]]]
    stage.dies(stage.run(["together", failing, ["each", ["hold", "begun"], ["wait_for", "never"]]]), "on purpose")
    stage.dies(stage.run(["together", ["wait_for", "never"], ["swallow", failing]] if stage.is_concurrent else
                         ["together", ["each", ["hold", "second"], ["unlatch", "waits"], ["wait_for", "never"]],
                          ["step", "mail", ["each", ["unlatch", "second"], ["hold", "waits"], ["pause", 1],
                                            ["reject"]]]]), "on purpose")


def waits_cost_no_try(stage):
    job = stage.run(*(["sleep", f"nap {number}", 0.05] for number in range(5)), ["note", "end"])
    stage.result(job)
    same([event["attempt"] for event in stage.app.events("ran", id=job[1])], [1])


def a_handler_that_swallows_its_wait_runs_no_step_and_is_not_accepted(stage):
    job = stage.run(["swallow", ["wait_for", "approval"]], ["swallow", step("ship", "sent")])
    stage.shown(job, state="waiting", why="signal")
    same(stage.ran(), [])
    stage.signal(job, "approval", "yes")
    same(stage.result(job), ["yes", "sent"])


def a_signal_is_kept_and_replaces_no_step(stage):
    job = stage.run(["wait_for", "first"], step("early", "of the step"), ["wait_for", "early"])
    stage.shown(job, state="waiting")
    same([stage.signal(job, "early", value) for value in ({"by": "ada"}, {"by": "ada"}, "other")], [200, 200, 409])
    stage.shown(job, state="waiting")
    same(stage.signal(job, "first", None), 200)
    same(stage.result(job), [None, "of the step", {"by": "ada"}])
    same((stage.signal(job, "late", 1), stage.signal(("main", "unknown"), "first", 1)), (409, 404))


def several_waits_end_in_any_order(stage):
    job = stage.run(["together", ["wait_for", "a"], ["wait_for", "b"]])
    for name in "ba":
        stage.shown(job, state="waiting")
        stage.signal(job, name, name)
    same(stage.result(job), [["a", "b"]])


def the_loser_of_a_race_holds_nothing_up(stage):
    if not stage.has_races:
        return
    waits = ["wait_for", "never"], ["sleep", "limit", DAY], ["wait_for", "early"]
    for race, between in ("race", ["value", None]), ("race_of_waits", ["pause", 0.1]):
        job = stage.run(["wait_for", "go"], [race, *waits], between, step("ship", "sent"), between)
        for name in "early", "go":
            stage.signal(job, name, name)
        same(stage.result(job), ["go", "early", None, "sent", None])


def a_race_keeps_its_winner(stage):
    if not stage.has_races:
        return
    job = stage.run(["race", ["wait_for", "a"], ["wait_for", "b"]], ["wait_for", "end"])
    stage.shown(job, state="waiting")
    for name in "b", "a", "end":
        same(stage.signal(job, name, name), 200)
    same(stage.result(job), ["b", "end"])


def the_loser_of_a_race_can_be_awaited_again(stage):
    if not stage.has_races:
        return
    job = stage.run(["remind", ["wait_for", "approval"], ["sleep", "patience", 0], step("remind")])
    stage.has_run("remind")
    stage.shown(job, state="waiting", why="signal")
    stage.signal(job, "approval", "yes")
    same((stage.result(job), stage.ran()), (["yes"], ["remind"]))


def a_caught_error_stays(stage):
    charge = ["step", "charge", ["either", "paid", ["value", "paid"], ["decline"]]]
    for fallback, runs in (step("invoice"), ["invoice"]), (["value", None], []):
        stage.reset()
        job = stage.run(["unless_declined", charge, fallback], ["wait_for", "go"], flaky("end", failure="reject"))
        stage.shown(job, state="waiting", why="signal")
        stage.open("paid")
        stage.signal(job, "go", None)
        has(stage.dies(job, "rejected on purpose")["steps"][0], name="charge", state="failed")
        stage.open("mended")
        stage.redrive(job)
        same(stage.result(job)[0], [51, "declined with 51", None])
        same(stage.ran(), ["charge", *runs, "end", "end"])


def an_error_that_is_raised_again_repeats_its_step(stage):
    charge = ["step", "charge", ["either", "mended", ["value", "paid"], ["decline"]]]
    job = stage.run(["unless_declined", charge, step("notify"), True])
    stage.dies(job, "declined")
    stage.open("mended")
    stage.redrive(job)
    same((stage.result(job), stage.ran()), (["paid"], ["charge", "notify", *["charge"] * (1 if stage.is_fake else 3)]))


def a_snooze_for_an_error_repeats_its_step(stage):
    if stage.is_go:  # a snooze has no cause there
        return
    charge = ["step", "charge", ["either", "mended", ["value", "paid"], ["decline"]]]
    job = stage.run(["unless_declined", charge, step("notify"), "snooze"])
    until("the error is saved", lambda: "notify" in stage.ran())
    stage.open("mended")
    same(stage.result(job), ["paid"])


def a_thread_of_a_step_cannot_wait(stage):
    if stage.is_concurrent:
        return
    for is_pooled in False, True:
        letter = stage.dies(stage.run(["step", "outer", ["on_thread", ["wait_for", "inner"], is_pooled]]), "be nested")
        same(letter["steps"], [])


def a_handled_timeout_stays(stage):
    job = stage.run(["catch", ["wait_for", "approval", DAY], step("fallback")], flaky("end", failure="reject"))
    stage.time_out(job)
    stage.dies(job, "rejected on purpose")
    stage.open("mended")
    stage.redrive(job)
    has(stage.result(job)[0], error="WaitTimeout")
    same(stage.ran(), ["fallback", "end", "end"])


def a_signal_after_the_timeout_is_refused(stage):
    job = stage.run(["catch", ["wait_for", "approval", DAY]], ["wait_for", "end"])
    stage.time_out(job)
    until("the job waits again", lambda: len(stage.shown(job, state="waiting")["steps"]) == 2)
    same([stage.signal(job, name, 1) for name in ("approval", "end")], [409, 200])
    has(stage.result(job)[0], error="WaitTimeout")


def a_redrive_repeats_an_uncaught_timeout(stage):
    plain = ["wait_for", "approval", DAY]
    for wait, text in (plain, "WaitTimeout"), (["wrap", plain], "wrapped"):
        stage.reset()
        job = stage.run(step("ask"), wait)
        stage.time_out(job)
        letter = stage.dies(job, text)
        same([one["name"] for one in letter["steps"] if one.get("is_failed")], ["approval"])
        # In Go, wrapping is the usual way to pass an error on.
        same(letter["delivery_count"], 1 if stage.is_fake or stage.is_go or text == "WaitTimeout" else 3)
        stage.redrive(job)
        stage.shown(job, state="waiting", why="signal")
        stage.signal(job, "approval", "yes")
        same((stage.result(job), stage.ran()), ([None, "yes"], ["ask"]))


def a_loop_continues_at_its_cursor(stage):
    job = stage.run(["loop", 4, [2, ["either", "mended", ["value", None], ["reject"]]]])
    stage.dies(job, "rejected on purpose")
    stage.open("mended")
    stage.redrive(job)
    same((stage.result(job), stage.ran()), ([4], [f"item {number}" for number in (0, 1, 2, 2, 3)]))


def a_waiting_job_keeps_its_unique_id_and_its_batch(stage):
    job = stage.run(["wait_for", "go"], ["note", "member"], unique_id=stage.new_id(), batch="b")
    follower = stage.run(["note", "follower"], ["wait_for", "go"], after="b")
    stage.shown(job, state="waiting", why="signal")
    stage.run(["note", "twin"], unique_id=job[1], batch="b")
    stage.shown(follower, state="waiting", why="batch")
    stage.signal(job, "go", None)
    stage.shown(follower, state="waiting", why="signal")
    same(stage.ran(), ["member", "follower"])


def a_waiting_job_keeps_its_key_and_its_ttl_runs_on(stage):
    first = stage.run(["wait_for", "go"], ["note", "first"], queue="keyed", key="ada")
    second = stage.run(["note", "second"], queue="keyed", key="ada")
    stage.shown(first, state="waiting", why="signal")
    stage.result(stage.run(["note", "other"], queue="keyed", key="eve"))
    stage.signal(first, "go", None)
    stage.result(second)
    same(stage.ran(), ["other", "first", "second"])
    stage.dies(stage.run(["sleep", "nap", 1.5], ["note", "expired"], ttl=1), "expired")
    assert "expired" not in stage.ran()


def the_first_call_fixes_the_end_of_a_wait(stage):
    job = stage.run(["together", ["either", "mended", ["sleep", "long", 0], ["sleep", "long", 30 * DAY]],
                     ["wait_for", "poke"]], ["note", "end"])

    def end_of_sleep(**fields):
        return next(one["until_ms"] for one in stage.shown(job, **fields)["steps"] if one["name"] == "long")
    ends = end_of_sleep(state="waiting")
    assert abs(ends / 1000 - time.time() - 30 * DAY) < 600, ends
    stage.open("mended")
    stage.signal(job, "poke", None)
    same((end_of_sleep(state="waiting", why="sleep"), stage.ran()), (ends, []))
    stage.time_out(job)
    stage.result(job)


def waits_end_by_the_clock_and_each_delivery_has_its_own_timeout(stage):
    began = time.time()
    job = stage.run(["sleep", "nap", 5.5], ["catch", ["wait_for", "never", 1]], timeout=6, tries=1)
    has(stage.result(job)[1], error="WaitTimeout")
    assert time.time() - began >= 6.5


def each_waking_costs_a_delivery_of_the_rate(stage):
    queue = stage.declare(rate="1/h")
    stage.serve(queue)
    job = stage.run(["note", "top"], ["sleep", "nap", 0], queue=queue)
    stage.has_run("top")
    stage.shown(job, state="ready")
    until("the rate holds the job", lambda: stage.ask("describe", queue=queue)["limited_by"] == "rate")
    same(stage.ran(), ["top"])


def a_stop_gives_the_job_back_at_its_next_step(stage):
    for program, rest in (
        (["each", ["step", "held", ["hold", "step"]], step("next")], ["next"]),
        (["loop", 3, [1, ["each", ["note", "held"], ["hold", "step"]]]], ["item 2"]),
        (["step", "all", ["loop", 3, [1, ["each", ["note", "held"], ["hold", "step"]]]]], ["all", "item 2"]),
    ):
        stage.reset()
        queue = stage.declare(tries=1)
        worker = stage.serve(queue)
        job = stage.run(program, queue=queue)
        stage.has_run("held")
        worker.process.terminate()
        worker.logs("is stopping")
        stage.open("step")
        worker.ends()
        has(stage.shown(job), state="ready")
        stage.reset()
        stage.serve(queue)
        stage.result(job)
        same(stage.ran(), rest)


def only_the_holder_of_the_lock_saves(stage):
    queue = stage.declare(lock_ms=2000, tries=20)  # each stall can cost a try
    frozen = stage.serve(queue)
    job = stage.run(["step", "charge", ["either", "second", ["value", "second"], ["hold", "first"]]],
                    ["sleep", "nap", DAY], queue=queue)
    stage.has_run("charge")
    frozen.process.send_signal(signal.SIGSTOP)
    stage.open("second")
    stage.serve(queue)
    stage.shown(job, state="waiting", why="sleep")
    stage.open("first")
    frozen.process.send_signal(signal.SIGCONT)
    frozen.awaits("error", error="LockLost")
    frozen.process.terminate()
    frozen.ends()
    same(stage.shown(job, state="waiting", why="sleep")["steps"][0]["value"], "second")


def a_job_that_is_cancelled_before_its_wait_frees_its_key(stage):
    first = stage.run(["note", "held"], ["hold", "first"], ["wait_for", "never"], queue="keyed", key="bob")
    stage.has_run("held")
    same(stage.ask("cancel", first[1], queue="keyed"), True)
    stage.open("first")
    stage.result(stage.run(step("next"), queue="keyed", key="bob"))


def lost_answers_and_refusals_repeat_no_step(stage):
    queue, proxy = stage.declare(tries=1), stage.proxy()
    fates = iter([CUT_ANSWER, 503, None] * 5)
    proxy.fate = lambda path: next(fates, None) if "/steps" in path or "/call" in path else None
    worker = stage.serve(queue, urls=[proxy.url])
    job = stage.run(step("charge", 1), ["sleep", "nap", 0.5], ["call", "child", "other", step("inner", 2)], queue=queue)
    same((stage.result(job), sorted(stage.ran())), ([1, None, 2], ["charge", "inner"]))
    same(worker.events("error", id=job[1]), [])


def a_signal_whose_answer_is_lost_does_not_count_as_refused(stage):
    queue, proxy = stage.declare(), stage.proxy()
    worker = stage.serve(queue, urls=[proxy.url])
    job = stage.run(["wait_for", "go"], queue=queue)
    stage.shown(job, state="waiting")

    def fate(path):
        if "/signal" not in path:
            return None
        if not proxy.seen("/signal"):
            return CUT_ANSWER
        return None if stage.http.get(f"/api/queues/{stage.prefix}{queue}/job?id={job[1]}")["outcome"] else 503
    proxy.fate = fate
    has(worker.call("signal", job[1], "go", 1, queue=queue), error="Unavailable")
    same(stage.result(job), [1])


def a_wait_that_is_refused_rejects_the_job(stage):
    queue, proxy = stage.declare(), stage.proxy()
    proxy.fate = lambda path: 413 if "/steps" in path else None
    stage.serve(queue, urls=[proxy.url])
    same(stage.dies(stage.run(["sleep", "nap", DAY], queue=queue), "413")["delivery_count"], 1)


EVERYWHERE = (
    a_redrive_continues_at_the_failed_step, a_redrive_from_the_start_and_a_new_add_have_no_steps,
    a_redrive_carries_a_mebibyte_of_steps, the_first_run_gets_its_value_through_json, a_mistake_rejects_the_job_at_once,
    steps_match_by_name_and_kind, steps_run_at_once, a_wait_lets_running_steps_finish,
    a_failed_step_is_not_hidden_by_a_wait_beside_it, waits_cost_no_try,
    a_handler_that_swallows_its_wait_runs_no_step_and_is_not_accepted, a_signal_is_kept_and_replaces_no_step,
    several_waits_end_in_any_order, a_handled_timeout_stays, a_signal_after_the_timeout_is_refused,
    a_redrive_repeats_an_uncaught_timeout, a_loop_continues_at_its_cursor,
    a_waiting_job_keeps_its_unique_id_and_its_batch, the_loser_of_a_race_holds_nothing_up,
    a_race_keeps_its_winner, the_loser_of_a_race_can_be_awaited_again, a_caught_error_stays,
    an_error_that_is_raised_again_repeats_its_step, a_thread_of_a_step_cannot_wait,
)
WITH_BROKERS = (
    a_waiting_job_keeps_its_key_and_its_ttl_runs_on, the_first_call_fixes_the_end_of_a_wait,
    waits_end_by_the_clock_and_each_delivery_has_its_own_timeout, each_waking_costs_a_delivery_of_the_rate,
    a_stop_gives_the_job_back_at_its_next_step, only_the_holder_of_the_lock_saves,
    a_job_that_is_cancelled_before_its_wait_frees_its_key,
    lost_answers_and_refusals_repeat_no_step, a_wait_that_is_refused_rejects_the_job,
    a_signal_whose_answer_is_lost_does_not_count_as_refused, a_snooze_for_an_error_repeats_its_step,
)
