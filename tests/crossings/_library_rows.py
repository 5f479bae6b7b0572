"""The rows that the Python library drives: subscriptions and flows. Their handlers run on threads of the test."""
import json
import threading
from collections import defaultdict, deque
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import contextmanager

from _clients import Refused, java_key
from _cluster import HANG_SECONDS, wait_until
from _libraries.remote import Raised, library
from _way import POLL_SECONDS, Way, values_of

SLOTS = 8
LOCK_MS = 600_000
KEYS = 2  # of an ordered subscription, in each partition


def drain(values):
    return [values.popleft() for _ in range(len(values))]


def result_of(value):
    return value[:20]


class Library(Way):
    """A message that is under way is in its handler, which waits for the next read()."""
    is_queue = has_alerts = is_slow = True
    worker = running = held = None

    def __init__(self, name, admin):
        super().__init__(name, admin)
        self.handled, self.failed = deque(), deque()
        self.failing = set()
        self.is_held, self.may_go = threading.Event(), threading.Event()
        self.is_stopping = False

    @staticmethod
    def client(user, patient=True):
        return library().Client([f"http://{broker.http}" for broker in user.brokers], user.name, user.name,
                                timeout=HANG_SECONDS if patient else 15)

    @contextmanager
    def calling(self, user, patient=True):
        try:
            with self.client(user, patient) as client:
                yield client
        except Raised as error:
            if not error.is_a(library().KontikiError):
                raise
            raise Refused(str(error)) from error

    def source(self, client):
        """Returns what the worker takes from."""
        raise NotImplementedError

    def set_topic(self, name, settings):
        if settings.split():
            self.admin.do(f"topic alter {name} " + " ".join(f"--set {one}" for one in settings.split()))

    def write(self, records, patient=True):
        try:
            super().write(records, patient)
        except Refused as refused:
            # The library repeats a call until its timeout. Its error says if the last attempt may still be stored.
            cause = refused.__cause__
            if isinstance(cause, Raised) and cause.is_a(library().Unavailable) and cause.error.may_have_effect:
                self.excuse(values_of(records))
            raise

    def stored(self, topic=None):
        return [json.loads(one)["data"] if one.startswith("{") else one for one in super().stored(topic)]

    def handle(self, job):
        if job.data == self.held:
            self.is_held.set()
            self.may_go.wait()
            if self.is_stopping:
                raise Raised(library().Snooze(0))
        if job.data in self.failing:
            self.failed.append(job.data)
            raise ConnectionError("as the test wants")
        self.handled.append(self.work(job))
        return result_of(job.data)

    def work(self, job):
        """Returns the value that counts as come."""
        return job.data

    def note_error(self, error, job):
        if job is None or job.data not in self.failing:
            print(f"{self.name} goes on after: {error!r}")

    def start(self, slots=SLOTS):
        def run():
            with client:
                worker.run()
        client = self.client(self.user)
        self.worker = worker = library().Worker(client, self.source(client), slots, HANG_SECONDS, self.note_error,
                                                signals=False)
        worker.handle("*", self.handle)
        pool = ThreadPoolExecutor(1)
        self.running = pool.submit(run)
        pool.shutdown(wait=False)

    def begin(self, records, slots=1):
        self.stop()
        self.write(records)
        self.held = records[0]["value"]
        self.is_held.clear()
        self.may_go.clear()
        self.start(slots)
        assert self.is_held.wait(HANG_SECONDS), "no handler has begun"

    def read(self):
        if self.worker is None:
            self.start()
        self.worker.concurrency = SLOTS
        self.may_go.set()
        has_ended = wait([self.running], POLL_SECONDS).done
        if has_ended and not self.handled:
            self.worker = None
            raise Refused(str(self.running.exception()))
        return drain(self.handled)

    def fail_some(self):
        if self.worker is None:
            self.start()
        return drain(self.failed)

    def use_tries(self, values):
        super().use_tries(values)
        self.stop()
        self.failing.clear()

    def fail(self, records):
        self.failing.update(values_of(records))
        return super().fail(records)

    def stop(self):
        if self.worker is None:
            return
        self.worker.stop()
        self.is_stopping = True
        self.may_go.set()
        if error := self.running.exception(2 * HANG_SECONDS):
            print(f"{self.name} has ended with: {error}")
        self.worker = self.held = None
        self.is_stopping = False


class Subscription(Library):
    """Events that `publish` stores, and a worker of their subscription."""
    rules = {}

    def __init__(self, name, admin):
        super().__init__(name, admin)
        self.group = f"{name}.service"

    def source(self, client):
        return client.topic(self.topic).subscription("service")

    def create_topic(self, name, settings=""):
        with self.calling(self.admin) as client:
            client.topic(name).ensure(partitions=self.partitions)
            self.set_topic(name, settings)
            self.source(client).ensure(lock_ms=LOCK_MS, backoff_ms=1, backoff_max_ms=1, **self.rules)

    def stamp(self, records):
        return [{**one, "key": self.line_of(one)} for one in records]

    def line_of(self, record):
        return java_key(record["key"], record["partition"], self.partitions)

    def begin(self, records, slots=1):
        """All events lie in one partition, so that the worker gets the first of them first."""
        super().begin([{**one, "partition": 0} for one in records], slots)

    def writer(self, user, topic, records, patient):
        def publish(events):
            for one in events:
                client.topic(topic).publish("event", one["value"], key=one["key"])
        by_partition = defaultdict(list)
        for one in records:
            by_partition[one["partition"]].append(one)
        with self.calling(user, patient) as client, ThreadPoolExecutor(SLOTS) as pool:
            list(pool.map(publish, by_partition.values()))

    def redrive(self):
        with self.calling(self.admin) as client:
            self.source(client).redrive()
        self.allow_reordering()


class OrderedSubscription(Subscription):
    """The same with `ordered`. The events share a few keys."""
    rules = {"ordered": True}
    keeps_order = guards_keys = True

    def line_of(self, record):
        number = int(record["key"].rpartition("-")[2]) // self.partitions % KEYS
        return super().line_of({**record, "key": f"order-{number}"})


class Flow(Library):
    """The last job of each label follows the others, and needs their results in order. A flow has an `on_failure`."""
    is_named_queue = True

    def __init__(self, name, admin):
        super().__init__(name, admin)
        self.further_topics = [f"results.{name}"]
        self.members_of = {}

    def source(self, client):
        return self.topic

    def create(self, partitions=1, settings=""):
        super().create(1, settings)

    def create_topic(self, name, settings=""):
        with self.calling(self.admin) as client:
            client.queue(name).ensure(batches=True, results_ms=365 * 86_400_000, lock_ms=LOCK_MS, backoff_ms=0)
        self.set_topic(name, settings)

    def set_group(self, *settings):
        """The rules of a queue come before those of its group."""

    def records(self, label, count=6, padding=0):
        *members, follower = records = super().records(label, count, padding)
        if members:
            self.members_of[follower["value"]] = values_of(members)
        return records

    def link_of(self, record):
        """Returns the option that puts a single job into its flow."""
        return "after" if record["value"] in self.members_of else "batch", record["key"].rpartition("-")[0]

    def stamp(self, records):
        return [{**one, "headers": [{"name": f"x-opt-{option}", "value": batch}]}
                for one, (option, batch) in zip(records, map(self.link_of, records))]

    def writer(self, user, topic, records, patient):
        jobs = [{"name": "step", "data": one["value"], "id": one["key"]} for one in records]
        *members, follower = values_of(records)
        with self.calling(user, patient) as client:
            if members == self.members_of.get(follower):
                client.queue(topic).add_flow([jobs[:-1], jobs[-1]], {"name": "undo", "data": "undo-" + follower})
            else:
                client.queue(topic).add_many([{**job, **dict([self.link_of(one)])} for job, one in zip(jobs, records)])

    def work(self, job):
        if job.data in self.members_of:
            results = list(job.results().values())
            if results != [result_of(one) for one in self.members_of[job.data]]:
                print(f"{self.name}: {result_of(job.data)} has got the results {results[:10]}")
                return "wrong results"
        return job.data

    def counts(self):
        with self.calling(self.admin) as client:
            queue = client.queue(self.topic).describe()
        return {name: queue[name] for name in ("ready", "locked", "waiting", "dead")}

    def begin(self, records, slots=2):
        """Only the first member is left, so its result is the last to be stored."""
        super().begin(records, slots)
        wait_until("the other members are finished", lambda: len(self.handled) == len(records) - 2
                   and self.counts()["locked"] == 1, HANG_SECONDS, POLL_SECONDS)
        self.receive(drain(self.handled))

    def fail(self, records):
        """The last member succeeds, so a redriven result must go before its one. `on_failure` runs once."""
        *doomed, _, follower = values_of(records)
        self.failing.update(doomed)
        self.write(records)
        self.due.add("undo-" + follower)
        Way.use_tries(self, doomed)
        wait_until("on_failure has run", lambda: self.step() or "undo-" + follower in self.got, HANG_SECONDS)
        self.stop()
        self.failing.clear()
        return len(doomed) + 1

    def redrive(self):
        with self.calling(self.admin) as client:
            client.queue(self.topic).redrive()

    def is_settled(self):
        return not any(self.counts().values())
