"""What a row of the table offers to the columns, and the checks that all cells share."""
import copy
from collections import Counter, deque

from _clients import Refused, by_command, send
from _cluster import HANG_SECONDS, wait_until

POLL_SECONDS = 0.1
TRIES = 5  # the default of queues, subscriptions and share groups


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
    is_named_queue = False  # the commands of `kontiki queue` know it
    has_alerts = False  # an alert fires for its dead letters
    is_slow = False  # each message costs the test a request of its own
    keeps_order = False  # the messages of a line come in the order of their writing
    holds = False  # a message that is under way stays unfinished until the next read()
    keeps_copies = False  # a message that is under way outlasts the topic
    needs_original = False  # a message that is under way is refused once its record is gone
    waits_for_assignment = False  # an open reader goes on in a topic that was made anew when its group assigns that
    fetches_by_name = False  # an open reader cannot tell a topic from an earlier one of that name
    keeps_position = False  # the reader keeps its offsets itself, so a restore cannot translate them
    lives_in_broker = False  # the reader ends with its broker
    is_tiered = False
    guards_keys = False  # added partitions break an order that its user relies on

    def __init__(self, name, admin):
        self.name = self.group = self.topic = self.inlet = name  # writers use the inlet
        self.topics = [name]
        self.further_topics = []  # the reader must be allowed to read these, too
        self.user = self.admin = admin
        self.partitions = 0
        self.got = Counter()
        self.due = set()  # each must come once
        self.allowed = set()  # each may come once
        self.turns = {}  # the line and the turn, by value
        self.last_turns = {}  # the turn of the last message that has come, by line
        self.is_told = self.is_verified = False

    # ---- a row overrides these

    def create(self, partitions=2, settings=""):
        self.partitions = partitions
        self.create_topic(self.topic, settings)

    def stamp(self, records):
        """Returns the records as this way writes them."""
        return records

    def line_of(self, record):
        return record["partition"]

    def begin(self, records):
        """Writes the records, and takes them as far as they can go without being finished."""
        self.write(records)

    def hold(self, count):
        """Takes so many messages, which are written already, to another topic in which they wait."""

    def read(self):
        """Finishes some messages and returns their values. It starts a reader if none runs, which then stays."""
        raise NotImplementedError

    def fail_some(self):
        """Lets some tries fail, and returns their values."""
        raise NotImplementedError

    def fail(self, records):
        """Writes the records, and lets their handlers use all tries. Returns the number of dead letters."""
        self.write(records)
        self.use_tries(values_of(records))
        return len(records)

    def redrive(self):
        """Sends all dead letters back."""
        self.admin.do(f"dlq redrive dlq.{self.group} --rate 100000")
        self.allow_reordering()

    def allow_reordering(self):
        """The next messages may be older than those that have come."""
        self.last_turns.clear()

    def stored(self, topic=None):
        """Returns the values that a new consumer of the topic gets."""
        return self.admin.values(topic or self.topic)

    def notice_deletion(self):
        """Reads until the reader says that its topic is gone."""
        self.refusal()

    def days_have_passed(self):
        """Some rows have messages of their own that are due now."""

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
        self.note_turns(records)

    def feed(self, producer, records, is_due=True):
        """Writes with somebody else's producer."""
        send(producer, self.inlet, self.admin.dated(self.stamp(records)))
        self.note_turns(records)
        if is_due:
            self.due.update(values_of(records))

    def note_turns(self, records):
        for one in records if self.keeps_order else ():
            self.turns[one["value"]] = self.line_of(one), len(self.turns)

    def use_tries(self, values):
        left = Counter(dict.fromkeys(values, TRIES))
        wait_until("all tries are used", lambda: left.subtract(self.fail_some()) or not +left, HANG_SECONDS)
        assert not -left, f"these had too many tries: {brief(-left)}"

    def open_letters(self):
        return sum(one["messages"] for one in self.admin.ask(f"dlq list dlq.{self.group}"))

    def withdraw(self, values):
        """Those of these messages that have not come yet must not come any more."""
        self.allowed.update(self.got.keys() & set(values))
        self.due.difference_update(values)

    def start_again(self):
        """The reader's own position is refused in another cluster. Its user then reads the topic from the start."""
        reason = self.refusal()
        assert "created again" in reason, reason
        self.got -= Counter(self.stored())
        self.forget_order()

    def forget_order(self):
        """Only the messages that are written from now on must keep their order."""
        self.turns.clear()
        self.allow_reordering()

    def memory(self):
        """Returns a copy of all that the row has counted. `recall` goes back to it."""
        return copy.deepcopy({name: value for name, value in vars(self).items()
                              if isinstance(value, (int, set, dict, list, deque))})

    def recall(self, memory):
        vars(self).update(memory)

    def excuse(self, values):
        """These messages need not come any more."""
        self.allowed.update(values)
        self.due.difference_update(values)

    def step(self):
        self.receive(self.read())

    def receive(self, values):
        self.got.update(values)
        wrong = self.got.keys() - self.due - self.allowed
        assert not wrong, f"these must not be served: {brief(wrong)}"
        again = [value for value, count in self.got.items() if count > 1]
        assert not again, f"these came again: {brief(again)}"
        for value in filter(self.turns.__contains__, values):
            line, turn = self.turns[value]
            assert turn > self.last_turns.get(line, -1), f"{value[:20]} came after a later message"
            self.last_turns[line] = turn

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

    def refusal_of(self, action):
        """Returns the reason if the action is refused, which tells its user. Otherwise it returns None."""
        try:
            action()
        except Refused as refused:
            self.is_told = True
            return str(refused)
        return None

    def refusal(self):
        """Reads until that is refused, and returns the reason."""
        return wait_until("the reader is refused", lambda: self.refusal_of(self.step), HANG_SECONDS, POLL_SECONDS)

    def await_notice(self, what, condition):
        """Waits until a finding or an alert tells the user."""
        wait_until(what, condition, HANG_SECONDS, 0.5)
        self.is_told = True

    def verify(self):
        """Ends a cell. A last message follows in each partition, so a repeated one has had its chance to come."""
        self.finish(settles=False)
        self.write(self.records("last", self.partitions))
        self.finish()
        self.is_verified = True
