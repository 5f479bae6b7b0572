"""The two rows that take jobs by HTTP, on which the other rows of queues build."""
from _clients import Refused, by_http_v3
from _cluster import HANG_SECONDS, wait_until
from _way import Way, values_of


def is_served(way, status, answer):
    """A reader asks again after 503, which a broker on an overloaded machine may answer."""
    if status == 503:
        print(f"{way.name} asks again after: {answer}")
    elif status != 200:
        raise Refused(f"status {status}: {answer}")
    return status == 200


class HttpQueue(Way):
    """v3 records, take and accept. A message that is under way is locked."""
    writer = staticmethod(by_http_v3)
    is_queue = True
    holds = True
    held = ()

    def create(self, partitions=2, settings=""):
        super().create(partitions, settings)
        self.set_group("share.record.lock.duration.ms=10m")

    def take(self):
        status, answer = self.user.http.ask("POST", f"/queues/{self.topic}/{self.group}/take?max=1000&wait=200ms")
        return answer["messages"] if is_served(self, status, answer) else []

    def answer(self, verdict, messages):
        if messages:
            self.user.request("POST", f"/queues/{self.topic}/{self.group}/{verdict}",
                              {"receipts": [one["receipt"] for one in messages]})
        return values_of(messages)

    def begin(self, records):
        self.write(records)
        self.held = wait_until("a message is taken", self.take, HANG_SECONDS)

    def read(self):
        values = self.answer("accept", self.held or self.take())
        self.held = ()
        return values

    def fail_some(self):
        return self.answer("release", self.take())

    def stop(self):
        held, self.held = self.held, ()
        self.answer("release", held)


class NamedQueue(HttpQueue):
    """The same on a queue that `kontiki queue create` has made. Its own counts say when all is finished."""
    is_named_queue = has_alerts = True

    def create(self, partitions=2, settings=""):
        self.partitions = partitions
        self.create_topic(self.topic, settings)

    def create_topic(self, name, settings=""):
        self.admin.do(f"queue create {name} -p {self.partitions} --lock 10m --backoff 0 "
                      + " ".join(f"-c {one}" for one in settings.split()))

    def set_group(self, *settings):
        """The rules of a queue come before those of its group."""

    def is_settled(self):
        queue = self.admin.ask(f"queue describe {self.topic}")
        return [queue[count] for count in ("ready", "locked", "waiting", "dead")] == [0, 0, 0, 0]
