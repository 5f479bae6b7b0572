"""Messages and jobs that flow until their brokers are killed, and the ledger of what was acknowledged."""
import http.client
import threading

from confluent_kafka import Producer

from _http import Http

TOPIC = "stream"
BUSY = "busy"  # the topic of the jobs, and their share group
MESSAGES_MAX = 50_000
JOBS_MAX = 5000


class Load:
    """A message's value and a job's value are its number."""

    def __init__(self, brokers):
        self.producer = Producer({"bootstrap.servers": ",".join(broker.kafka for broker in brokers),
                                  "enable.idempotence": True, "linger.ms": 100, "log_level": 0})
        self.http = Http(brokers[0])
        self.is_doomed = threading.Event()  # from then on a request may fail
        self.has_ended = threading.Event()
        self.messages = []  # partition, offset, number
        self.sent = 0
        self.added, self.accepted = [], []
        self.in_doubt = set()  # the jobs of a request without an answer

    def note(self, error, message):
        if error is None:
            self.messages.append([message.partition(), message.offset(), int(message.value())])

    def send_messages(self):
        while self.sent < MESSAGES_MAX and not self.has_ended.wait(0.02):
            self.producer.produce(TOPIC, str(self.sent), f"key {self.sent % 50}", on_delivery=self.note)
            self.sent += 1
            self.producer.poll(0)
        self.producer.poll(0.5)

    def work_once(self, numbers):
        """Adds three jobs, takes two, and accepts one. So some jobs are always ready, and some are locked."""
        self.in_doubt = set(numbers)
        places = self.http.produce(BUSY, map(str, numbers))
        assert all(place["offset"] is not None for place in places), places
        self.added += numbers
        self.in_doubt = set()
        for job in self.http.post(f"/queues/{BUSY}/{BUSY}/take?max=2")["messages"][:1]:
            self.in_doubt = {int(job["value"])}
            assert self.http.post(f"/queues/{BUSY}/{BUSY}/accept", {"receipts": [job["receipt"]]})["done"] == 1
            self.accepted.append(int(job["value"]))
            self.in_doubt = set()

    def work(self):
        try:
            for first in range(0, JOBS_MAX, 3):
                if self.has_ended.wait(0.1):
                    return
                self.work_once(range(first, first + 3))
        except (OSError, http.client.HTTPException, AssertionError):
            if not self.is_doomed.is_set():
                raise

    def ledger(self):
        return {"messages": sorted(self.messages), "sent": self.sent, "added": self.added, "accepted": self.accepted,
                "in_doubt": sorted(self.in_doubt)}
