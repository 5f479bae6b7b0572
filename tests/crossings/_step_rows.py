"""The rows whose jobs have steps or children. They send the requests that the libraries send."""
from collections import Counter

from _clients import Refused, by_librdkafka
from _cluster import HANG_SECONDS, wait_until
from _queue_rows import NamedQueue
from _way import POLL_SECONDS

CHILDREN = 2


class NoRoom(Exception):
    """The broker asks for the same request later."""


def stem_of(value):
    return value[:20].rstrip(".")


class WithSteps(NamedQueue):
    """A job comes several times. Its handler runs from the top each time, and goes on behind its saved steps."""
    writer = staticmethod(by_librdkafka)
    is_slow = True

    def __init__(self, name, admin):
        super().__init__(name, admin)
        self.held = []  # these jobs are taken, and not answered yet
        self.failing = set()

    def stamp(self, records):
        return [{**one, "headers": [{"name": "x-opt-delivery-id", "value": stem_of(one["value"])}]} for one in records]

    def post(self, path, body, ignored=()):
        status, answer = self.user.http.ask("POST", path, body)
        if status in (429, 503):
            raise NoRoom(answer)
        if status != 200 and answer["error_code"] not in ignored:
            raise Refused(f"status {status}: {answer}")
        return answer

    def act(self, job, action, **fields):
        return self.post(f"/queues/{self.topic}/steps", {"receipt": job["receipt"], "action": action, **fields})

    def wait_for(self, job, **wait):
        self.act(job, "wait", **{"for": [wait]})

    def steps_of(self, job):
        steps = job.get("steps") or (self.act(job, "read")["steps"] if job.get("has_steps") else [])
        return {step["name"]: step for step in steps}

    def handle(self, job):
        """Returns True if the job is at its end. Otherwise it has given the job back."""
        raise NotImplementedError

    def work(self):
        """Handles some jobs, and returns those that are at their end. They are still locked."""
        self.held = self.held or self.take()
        ended, left = [], []
        for job in self.held:
            try:
                if self.handle(job):
                    ended.append(job)
            except NoRoom as refusal:
                print(f"{self.name} asks again after: {refusal}")
                left.append(job)
        self.held = left
        return ended

    def read(self):
        return self.answer("accept", self.work())

    def stop(self):
        held, self.held = self.held, []
        self.answer("release", held)


class Steps(WithSteps):
    """A job saves a step, and sleeps for a moment. One that is under way waits for a signal instead."""

    def __init__(self, name, admin):
        super().__init__(name, admin)
        self.saved = set()  # the jobs whose step is committed
        self.needs_signal = set()
        self.waiting = set()  # for their signals

    def handle(self, job):
        stem, steps = stem_of(job["value"]), self.steps_of(job)
        if "charge" in steps:
            assert steps["charge"]["value"] == f"{stem} is paid", f"{stem} has the step {steps['charge']}"
        else:
            assert stem not in self.saved, f"the committed step of {stem} runs again"
            self.act(job, "save", name="charge", value=f"{stem} is paid")
            self.saved.add(stem)
            # If the wait gets no room, the same delivery is handled again.
            job["steps"] = [*steps.values(), {"name": "charge", "value": f"{stem} is paid"}]
        pause = steps.get("pause", {})
        if pause.get("state") == "done":
            assert stem not in self.needs_signal or pause["value"] == f"{stem} may go", f"{stem} has got {pause}"
            return True
        if stem in self.needs_signal:
            self.wait_for(job, kind="signal", name="pause")
            self.waiting.add(stem)
        else:
            self.wait_for(job, kind="sleep", name="pause", time="1ms")
        return False

    def begin(self, records):
        stems = {stem_of(one["value"]) for one in records}
        self.needs_signal |= stems
        self.write(records)

        def all_wait():
            assert not self.work(), "a job has ended without its signal"
            return stems <= self.waiting
        wait_until("all jobs wait for their signals", all_wait, HANG_SECONDS)

    def read(self):
        """A purged job takes no signal. If a merge brings it back, it waits again."""
        for stem in sorted(self.waiting):
            try:
                self.post(f"/api/queues/{self.topic}/jobs/signal",
                          {"id": stem, "name": "pause", "value": f"{stem} may go"}, ignored=(40406, 40906))
            except NoRoom as refusal:
                print(f"{self.name} asks again after: {refusal}")
                break
            self.waiting.remove(stem)
        return super().read()

    def fail_some(self):
        return self.answer("release", self.work())


class Pipeline(WithSteps):
    """A job calls two children in another queue, and needs their results in order. Under way, one child is left."""

    def __init__(self, name, admin):
        super().__init__(name, admin)
        self.children = f"{name}-children"
        self.further_topics = [self.children]
        self.accepted = Counter()  # children
        self.may_repeat = set()  # the parents whose children may run again
        self.held_children = []

    def create(self, partitions=2, settings=""):
        """The columns make the last broker the leader of the parents, so the first one leads the children."""
        super().create(partitions, settings)
        self.admin.do(f"queue create {self.children} -p 1 --lock 10m --backoff 0")
        if len(self.admin.brokers) == 3:
            self.admin.do(f"topic reassign {self.children} -p 0 --replicas 1,2,3")

    def withdraw(self, values):
        """A purge cancels the children, but not at once. After a merge, the parent calls them again."""
        super().withdraw(values)
        self.may_repeat.update(map(stem_of, values))

    def handle(self, job):
        stem = stem_of(job["value"])
        names = [f"{stem}/{number}" for number in range(CHILDREN)]
        call = self.steps_of(job).get("parts", {"state": "waiting"})
        if call["state"] == "waiting":
            call = self.post(f"/queues/{self.topic}/call", {
                "receipt": job["receipt"], "name": "parts",
                "children": [{"queue": self.children, "value": name} for name in names]})["step"]
        if call["state"] == "done":
            results = [child["result"] for child in call["children"]]
            assert results == [name.upper() for name in names], f"{stem} has got the results {results}"
            return True
        if call["state"] == "waiting":
            self.wait_for(job, kind="call", name="parts")
        else:
            causes = [child.get("cause") for child in call["children"]]
            assert stem in self.failing and causes == [None, "tries"], f"the call of {stem} has failed: {call}"
            self.post(f"/queues/{self.topic}/{self.topic}/reject",
                      {"receipts": [{"receipt": job["receipt"], "failed_step": {"kind": "call", "name": "parts"}}]})
        return False

    def take_children(self):
        """It returns the same ones until they are answered."""
        if not self.held_children:
            path = f"/queues/{self.children}/{self.children}/take?max=1000&wait=0s"
            status, answer = self.user.http.ask("POST", path)
            if status not in (200, 503):
                raise Refused(f"status {status}: {answer}")
            self.held_children = answer.get("messages", [])
        return self.held_children

    def answer_children(self, verdict, children):
        entries = [{"receipt": one["receipt"]} for one in children]
        if verdict == "accept":
            entries = [{**entry, "result": one["value"].upper()} for entry, one in zip(entries, children)]
        if entries:
            self.user.request("POST", f"/queues/{self.children}/{self.children}/{verdict}", {"receipts": entries})
        self.held_children = [one for one in self.held_children if one not in children]
        if verdict == "accept":
            self.accepted.update(one["value"] for one in children)
            again = [one["value"] for one in children if self.accepted[one["value"]] > 1
                     and one["value"].rpartition("/")[0] not in self.may_repeat]
            assert not again, f"these children ran again: {again[:8]}"

    def accept_first_children(self):
        """Returns the other children that it holds."""
        self.answer_children("accept", [one for one in self.take_children() if one["value"].endswith("/0")])
        return self.held_children

    def begin(self, records):
        self.write(records)
        firsts = {stem_of(one["value"]) + "/0" for one in records}
        others = []

        def are_half_done():
            assert not self.work(), "a parent has ended before its children"
            others.extend(self.accept_first_children())
            self.held_children = []
            return firsts <= self.accepted.keys()
        wait_until("the first children are accepted", are_half_done, HANG_SECONDS)
        self.held_children = others
        # A backup of that moment would have the children as unfinished.
        wait_until("the parents have the results", lambda: all(
            self.admin.http.get(f"/api/queues/{self.topic}/job?id={name[:-2]}")["steps"][0]["accepted"] == 1
            for name in firsts), HANG_SECONDS, POLL_SECONDS)

    def read(self):
        self.answer_children("accept", self.take_children())
        return super().read()

    def fail(self, records):
        """The second child of each parent uses its tries. Only the parent gets a letter."""
        self.failing = {stem_of(one["value"]) for one in records}
        letters = super().fail(records)
        wait_until("the parents are dead", lambda: self.work() or self.counts(self.topic)[:3] == [0, 0, 0],
                   HANG_SECONDS, POLL_SECONDS)
        assert self.counts(self.children)[3] == 0, "a child has a dead letter"
        self.failing = set()
        return letters

    def fail_some(self):
        assert not self.work(), "a parent has ended although its child fails"
        failing = self.accept_first_children()
        self.answer_children("release", failing)
        return [one["value"].rpartition("/")[0] for one in failing]

    def stop(self):
        super().stop()
        self.answer_children("release", self.held_children)

    def counts(self, queue):
        described = self.admin.ask(f"queue describe {queue}")
        return [described[state] for state in ("ready", "locked", "waiting", "dead")]

    def is_settled(self):
        return super().is_settled() and not any(self.counts(self.children))
