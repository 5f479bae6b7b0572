"""The steps, waits and children of a FakeClient's jobs. Jobs are the entries of `Memory`."""
import itertools
import json
import time
from collections.abc import Callable
from typing import Any

from ._errors import NOT_FOUND, KontikiError
from ._fake_batches import Entry
from ._fake_contents import Contents, contents_of, saved_numbers
from ._fake_rules import FakeRules
from ._job import Job
from ._steps.errors import SIGNAL_REFUSED, STEP_TOO_LARGE, refusal

Step = dict[str, Any]

STEPS_MAX = 1000
BYTES_MAX = 1 << 20
DEPTH_MAX = 16
CAUSES = {"cancelled": "cancelled", "dropped": "purged"}

_ends = itertools.count()


class FakeSteps:
    """The Link of the jobs. An entry has its steps under `saved`, and a child has its parent under `caller`.

    A call has the entries of its children under `jobs`, and their first `contents`. The `rank` of steps rises with
    their ends.
    """

    def __init__(self, entries: list[Entry], rules: FakeRules, store: Callable[[str, dict[str, Any]], Entry],
                 line_up: Callable[[Entry], None], cancel: Callable[[Entry], None]) -> None:
        self._entries = entries
        self._rules = rules
        self._store = store
        self._line_up = line_up
        self._cancel = cancel

    def is_stopping(self) -> bool:
        return False

    def prefix(self) -> str:
        return ""

    def send(self, job: Job[Any], route: str, body: dict[str, Any]) -> Any:
        entry = self._entries[job.offset]
        if route == "call":
            return {"step": self._call(entry, body)}
        kind = "step" if body["action"] == "save" else "cursor"
        state = "failed" if body.get("is_error") else "done"
        _put(entry, {"kind": kind, "name": body.get("name", ""), "state": state, "value": body["value"]})
        return {}

    def message_of(self, entry: Entry) -> dict[str, Any]:
        """An event has no steps."""
        if "saved" not in entry:
            return {}
        steps = sorted(entry["saved"].values(), key=lambda step: step["rank"])
        return {"keeps_steps": True, "steps": [_for_handler(one) for one in steps]}

    def wait(self, entry: Entry, waits: list[Step]) -> None:
        steps = []
        for wait in waits:
            step = entry["saved"].get(_key(wait)) or _put(entry, {"kind": wait["kind"], "name": wait["name"],
                                                                  "state": "waiting", **_until(wait.get("time"))})
            steps.append(step)
        for step in sorted((one for one in steps if one["kind"] == "sleep"), key=lambda one: one["until_ms"]):
            _end(step, "done")
        kinds = {step["kind"] for step in steps}
        entry.update(state="waiting", why="children" if "call" in kinds else "signal" if "signal" in kinds else "sleep")
        if any(step["state"] != "waiting" for step in steps):
            self._wake(entry)

    def signal(self, entry: Entry, name: str, value: str) -> dict[str, Any]:
        step = entry["saved"].get((True, name), {"state": "waiting"})
        if entry["state"] in ("dead", "finished") or (step["state"] != "waiting" and step.get("value") != value):
            raise KontikiError(f"The signal '{name}' is refused: the job has ended, its wait has timed out, or the "
                               "signal has another value.", 409, SIGNAL_REFUSED)
        if step["state"] == "waiting":
            _put(entry, {**step, "kind": "signal", "name": name, "state": "done", "value": value})
        if step["state"] == "waiting" and "name" in step:
            self._wake(entry)
        return {"partition": 0, "offset": entry["offset"], "is_repeat": step["state"] != "waiting"}

    def skip_timeouts(self) -> int:
        count = 0
        for entry in self._entries:
            for step in list(entry["saved"].values()) if entry["state"] == "waiting" else ():
                if step["state"] == "waiting" and "until_ms" in step:
                    count += 1
                    if "jobs" in step:
                        self._close(step, "timeout")
                    else:
                        _end(step, "done" if step["kind"] == "sleep" else "timed_out")
                    self._wake(entry)
        return count

    def end(self, entry: Entry, cause: str | None = None) -> None:
        """The entry has its final state. Its calls close, and its parent learns of it."""
        for step in entry.get("saved", {}).values():
            if step["state"] == "waiting" and "jobs" in step:
                step["is_closed"] = True
                self._close(step, "cancelled")
        if "caller" not in entry:
            return
        parent, call = entry["caller"]
        if entry["outcome"] != "accepted" or entry["result_error"] is not None:
            entry.setdefault("cause", cause or CAUSES.get(entry["outcome"], "result"))
        call["unfinished"] -= 1
        if call["unfinished"] == 0 and not call.get("is_closed"):
            _decide(call)
            self._wake(parent)

    def shown(self, entry: Entry) -> dict[str, Any]:
        steps = [] if entry["state"] == "finished" else [_for_operator(one) for one in entry["saved"].values()]
        if "caller" not in entry:
            return {"steps": steps}
        parent, call = entry["caller"]
        return {"steps": steps, "parent": {"queue": parent["topic"], "partition": 0, "offset": parent["offset"],
                                           "step": call["name"], "index": entry["index"]}}

    def children(self, entry: Entry, query: dict[str, str]) -> dict[str, Any]:
        if "jobs" not in (call := entry["saved"].get((False, query["step"]), {})):
            raise KontikiError(f"The job has no call '{query['step']}'.", 404, NOT_FOUND)
        found = [end for index, child in enumerate(call["jobs"])
                 if (end := _end_of(child) | {"index": index})["state"] == query.get("state", end["state"])]
        return {"total": len(found), "children": found[int(query["skip"]):][:int(query["limit"])]}

    def _call(self, entry: Entry, body: dict[str, Any]) -> Step:
        earlier = entry["saved"].get(_key(body), {})
        contents = list(map(contents_of, body["children"]))
        numbers = list(range(len(contents)))
        if earlier and earlier["digest"] != body["digest"]:
            numbers = saved_numbers(body["name"], earlier["contents"], contents)
        children = [job for _, job in sorted(zip(numbers, body["children"]))]
        is_open = earlier and not earlier.get("is_closed")
        step = _for_handler(earlier if is_open else self._open(entry, body | {"children": children}, contents, earlier))
        return step | ({"children": [step["children"][number] for number in numbers]} if "children" in step else {})

    def _open(self, entry: Entry, body: dict[str, Any], contents: list[Contents], earlier: Step) -> Step:
        children = body["children"]
        self._check(entry, children, "timeout" in body)
        call = _put(entry, {"kind": "call", "name": body["name"], "state": "waiting", "jobs": [], "unfinished": 0,
                            "digest": earlier.get("digest", body["digest"]),
                            "contents": earlier.get("contents", contents), **_until(body.get("timeout"))})
        for index, job in enumerate(children):
            child = next(iter(earlier.get("jobs", [])[index:index + 1]), None)
            if child is None or "cause" in child:
                steps = {} if child is None else steps_after_redrive(child)
                child = self._store(job.pop("queue"), job)
                child.update(saved=steps, caller=(entry, call), index=index)
                call["unfinished"] += 1
            call["jobs"].append(child)
        if call["unfinished"] == 0:
            _decide(call)
        return call

    def _check(self, entry: Entry, children: list[dict[str, Any]], has_timeout: bool) -> None:
        line = [entry]
        while "caller" in line[-1]:
            line.append(line[-1]["caller"][0])
        if len(line) > DEPTH_MAX and children:
            raise refusal(f"Calls may be nested {DEPTH_MAX} deep.")
        holds_key = any(self._is_ordered(one["topic"], one) for one in line)
        for job in children:
            self._rules.check(job["queue"], [job])
            if self._is_ordered(job["queue"], job):
                if (job["queue"], job["key"]) == (entry["topic"], entry["key"]):
                    raise refusal("A child with its parent's ordered key would wait for its parent for ever.")
                if holds_key and not has_timeout:
                    raise refusal("The job or an ancestor holds an ordered key, so a call of a child with such a key "
                                  "needs a timeout.")
        for job in children:
            self._rules.note_stored(job["queue"], job)

    def _is_ordered(self, queue: str, job: dict[str, Any]) -> bool:
        return job.get("key") is not None and bool(self._rules.of(queue).get("ordered"))

    def _close(self, call: Step, cause: str) -> None:
        for child in call["jobs"]:
            if child["state"] in ("ready", "waiting"):
                child["cause"] = cause
                self._cancel(child)

    def _wake(self, entry: Entry) -> None:
        if entry["state"] == "waiting" and entry["why"] != "batch":
            entry["why"] = None
            self._line_up(entry)


def steps_after_redrive(entry: Entry) -> dict[tuple[bool, str], Step]:
    """The failed step is repeated. A call then keeps its accepted children."""
    steps = {}
    for key, step in entry["saved"].items():
        if not step.get("is_failed"):
            steps[key] = dict(step)
        elif "jobs" in step:
            steps[key] = step | {"state": "waiting", "is_failed": False, "is_closed": True}
    return steps


def note_failed_steps(entry: Entry, steps: list[dict[str, str]]) -> None:
    for step in steps:
        if _key(step) in entry["saved"]:
            entry["saved"][_key(step)]["is_failed"] = True


def _key(step: Step) -> tuple[bool, str]:
    return step.get("kind") == "signal", step["name"]


def _now_ms() -> int:
    return round(time.time() * 1000)


def _until(duration: str | None) -> dict[str, int]:
    return {} if duration is None else {"until_ms": _now_ms() + int(duration.removesuffix("ms"))}


def _put(entry: Entry, step: Step) -> Step:
    steps = entry["saved"] | {_key(step): step}
    if len(steps) > STEPS_MAX or sum(len(one.get("value", "").encode()) for one in steps.values()) > BYTES_MAX:
        raise refusal(f"A job may have {STEPS_MAX} steps, with 1 MiB of values.", STEP_TOO_LARGE)
    step.update(at_ms=_now_ms(), rank=next(_ends))
    entry["saved"] = steps
    return step


def _end(step: Step, state: str) -> None:
    step.update(state=state, rank=next(_ends))


def _decide(call: Step) -> None:
    size = 0
    for child in call["jobs"]:
        size += len((child["result"] or "").encode())
        if size > BYTES_MAX and child["result"] is not None:
            child.update(cause="result", result=None, result_error="The results of the call have more than 1 MiB.")
    failed = [end for end in map(_end_of, call["jobs"]) if end["state"] == "failed"]
    _end(call, "failed" if failed else "done")
    if failed:
        call["error"] = (f"{len(failed)} of {len(call['jobs'])} children of the call {json.dumps(call['name'])} have "
                         f"failed. The first: {failed[0]['error']}")


def _end_of(child: Entry) -> dict[str, Any]:
    place = {"queue": child["topic"], "partition": 0, "offset": child["offset"]}
    if "cause" in child:
        error = child["last_error"] or child["result_error"] or f"The child has ended: {child['cause']}."
        return place | {"state": "failed", "cause": child["cause"], "error": error}
    return place | ({"state": "accepted", "result": child["result"]} if child["outcome"] else {"state": "unfinished"})


def _public(step: Step) -> Step:
    hidden = "jobs", "unfinished", "is_closed", "digest", "contents", "rank"
    return {name: value for name, value in step.items() if name not in hidden}


def _for_handler(step: Step) -> Step:
    if "jobs" not in step or step["state"] == "waiting":
        return _public(step)
    return _public(step) | {"digest": step["digest"], "children": [_end_of(child) for child in step["jobs"]]}


def _for_operator(step: Step) -> Step:
    if "jobs" not in step:
        return _public(step)
    states = [_end_of(child)["state"] for child in step["jobs"]]
    return _public(step) | {"count": len(states)} | {one: states.count(one)
                                                     for one in ("accepted", "failed", "unfinished")}
