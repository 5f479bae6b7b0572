"""Changes of settings as Kafka's tools send them, in requests that python3-confluent-kafka cannot write."""
import socket
import struct

from _cluster import HANG_SECONDS

TOPIC, BROKER, GROUP = 2, 4, 32
SET, DELETE = 0, 1
FORM = ("cleanup.policy", "retention.ms", "retention.bytes", "max.message.bytes", "min.insync.replicas")


def text(value):
    return struct.pack(">h", -1) if value is None else struct.pack(">h", len(value.encode())) + value.encode()


class Tool:
    """Each change returns the reason of its refusal, or None."""

    def __init__(self, broker, client_id="adminclient-1"):
        self.address, self.client_id = broker.kafka.rsplit(":", 1), client_id

    def ask(self, key, version, kind, name, rest):
        """Returns the error's text and the rest of the answer about the one resource."""
        request = struct.pack(">hhi", key, version, 1) + text(self.client_id) + struct.pack(">ib", 1, kind)
        request += text(name) + rest
        with socket.create_connection((self.address[0], int(self.address[1])), HANG_SECONDS) as connection:
            connection.sendall(struct.pack(">i", len(request)) + request)
            with connection.makefile("rb") as answer:
                self.answer = answer.read(struct.unpack(">i", answer.read(4))[0])
        code = self.take(">iiih")[-1]
        message = self.take_text()
        self.take(">b")
        self.take_text()
        return (message or str(code)) if code else None

    def take(self, form):
        values = struct.unpack_from(form, self.answer)
        self.answer = self.answer[struct.calcsize(form):]
        return values

    def take_text(self):
        size, = self.take(">h")
        return None if size < 0 else self.take(f"{size}s")[0].decode()

    def describe(self, kind, name):
        """Returns all values, and those that are stored for the resource."""
        assert self.ask(32, 1, kind, name, struct.pack(">ib", -1, 0)) is None
        values, stored = {}, {}
        for _ in range(self.take(">i")[0]):
            setting = self.take_text()
            values[setting] = self.take_text()
            if self.take(">bbbi")[1] in (1, 2, 8):
                stored[setting] = values[setting]
        return values, stored

    def stored(self, kind, name):
        return self.describe(kind, name)[1]

    def replace(self, kind, name, settings):
        """AlterConfigs."""
        entries = b"".join(text(setting) + text(value) for setting, value in settings.items())
        return self.ask(33, 0, kind, name, struct.pack(">i", len(settings)) + entries + b"\0")

    def change(self, kind, name, changes):
        """IncrementalAlterConfigs. A change is a name, an operation and a value."""
        entries = b"".join(text(setting) + bytes([operation]) + text(value) for setting, operation, value in changes)
        return self.ask(44, 0, kind, name, struct.pack(">i", len(changes)) + entries + b"\0")

    def form(self, kind, name, settings):
        values = self.describe(kind, name)[0]
        return {**{one: values[one] for one in FORM if kind == TOPIC}, **settings}

    def replace_by_form(self, kind, name, settings):
        """As Kafka UI, if it does not know the broker's version."""
        return self.replace(kind, name, self.form(kind, name, settings))

    def change_by_form(self, kind, name, settings, sends_values=True):
        """As Kafka UI otherwise: it sets its form, and deletes each other stored setting."""
        form = self.form(kind, name, settings)
        deleted = [(setting, DELETE, value if sends_values else None)
                   for setting, value in self.stored(kind, name).items() if setting not in form]
        return self.change(kind, name, deleted + [(setting, SET, value) for setting, value in form.items()])
