"""What a row of the table offers to the columns, and the checks that all cells share."""
from collections import Counter

from _clients import Refused, by_command, send
from _cluster import HANG_SECONDS, wait_until

POLL_SECONDS = 0.1


def values_of(records):
    return [one["value"] for one in records]


def brief(values):
    return f"{len(values)} messages, first {[value[:20] for value in sorted(values)[:8]]}"


class Way:
    """One way through the broker, with topics and a group of its own. Every value is written once.

    `user` writes and reads. `admin` prepares and checks.
    """
    writer = staticmethod(by_command)
    is_queue = False  # a share group reads the topic
    holds = False  # a message that is under way stays unfinished until the next read()
    keeps_copies = False  # a message that is under way outlasts the topic
    needs_original = False  # a message that is under way is refused once its record is gone
    waits_for_assignment = False  # an open reader goes on in a topic that was made anew when its group assigns that
    fetches_by_name = False  # an open reader cannot tell a topic from an earlier one of that name
    keeps_position = False  # the reader keeps its offsets itself, so a restore cannot translate them
    lives_in_broker = False  # the reader ends with its broker

    def __init__(self, name, admin):
        self.name = self.group = self.topic = self.inlet = name  # writers use the inlet
        self.topics = [name]
        self.user = self.admin = admin
        self.partitions = 0
        self.got = Counter()
        self.due = set()  # each must come once
        self.allowed = set()  # each may come once
        self.is_verified = False

    # ---- a row overrides these

    def create(self, partitions=2, settings=""):
        self.partitions = partitions
        self.create_topic(self.topic, settings)

    def stamp(self, records):
        """Returns the records as this way writes them."""
        return records

    def begin(self, records):
        """Writes the records, and takes them as far as they can go without being finished."""
        self.write(records)

    def hold(self, count):
        """Takes so many messages, which are written already, to another topic in which they wait."""

    def read(self):
        """Finishes some messages and returns their values. It starts a reader if none runs, which then stays."""
        raise NotImplementedError

    def stop(self):
        """Ends the reader in an orderly way."""

    def is_settled(self):
        """Returns whether the brokers know that all messages are finished."""
        return [one["messages"] for one in self.admin.ask(f"group lag {self.group}")] == [0]

    # ---- the columns use these

    def create_topic(self, name, settings=""):
        self.admin.do(f"topic create {name} -p {self.partitions} " + " ".join(f"-c {one}" for one in settings.split()))

    def set_group(self, *settings):
        self.admin.do(f"group alter {self.group} " + " ".join(f"--set {one}" for one in settings))

    def records(self, label, count=6, padding=0):
        return [{"key": f"{label}-{i}", "value": f"{label}-{i}" + "." * padding, "partition": i % self.partitions}
                for i in range(count)]

    def write(self, records, patient=True):
        self.writer(self.user, self.inlet, self.stamp(records), patient)
        self.due.update(values_of(records))

    def feed(self, producer, records, is_due=True):
        """Writes with somebody else's producer."""
        send(producer, self.inlet, self.stamp(records))
        if is_due:
            self.due.update(values_of(records))

    def excuse(self, values):
        """These messages need not come any more."""
        self.allowed.update(values)
        self.due.difference_update(values)

    def step(self):
        self.got.update(self.read())
        wrong = self.got.keys() - self.due - self.allowed
        assert not wrong, f"these must not be served: {brief(wrong)}"
        again = [value for value, count in self.got.items() if count > 1]
        assert not again, f"these came again: {brief(again)}"

    def finish(self, settles=True):
        """Reads until all messages that are due have come."""
        def has_all():
            self.step()
            return self.due <= self.got.keys()
        try:
            wait_until("all messages have come", has_all, HANG_SECONDS, POLL_SECONDS)
        except AssertionError as error:
            raise AssertionError(f"{error}; missing: {brief(self.due - self.got.keys())}") from None
        if settles:
            wait_until("all messages count as finished", lambda: self.step() or self.is_settled(), HANG_SECONDS,
                       POLL_SECONDS)

    def pass_on(self, label, count=6):
        self.write(self.records(label, count))
        self.finish()

    def refusal(self):
        """Reads until that is refused, and returns the reason."""
        def reason():
            try:
                return self.step()
            except Refused as refused:
                return str(refused)
        return wait_until("the reader is refused", reason, HANG_SECONDS, POLL_SECONDS)

    def verify(self):
        """Ends a cell. A last message follows in each partition, so a repeated one has had its chance to come."""
        self.finish(settles=False)
        self.write(self.records("last", self.partitions))
        self.finish()
        self.is_verified = True
