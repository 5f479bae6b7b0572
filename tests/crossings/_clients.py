"""The clients of the table: one user's commands, HTTP requests and librdkafka, and the four ways to write.

A record is a dictionary with key, value and partition. It may have headers and timestamp_ms, as
`kontiki produce --input json` has them.
"""
import itertools
import json
import subprocess
import sys
import tempfile
from pathlib import Path

import confluent_kafka
from kafka.partitioner.default import murmur2

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "process"))

from _cluster import HANG_SECONDS, KONTIKI, Brokers, die_with_parent  # noqa: E402
from _http import Http, v2_type  # noqa: E402


class Refused(Exception):
    """A client ended with an error. The text is what its user sees."""


class Running:
    """A program that runs beside the test."""

    def __init__(self, folder, words):
        self.path = Path(tempfile.mkdtemp(dir=folder))
        with open(self.path / "out", "wb") as out, open(self.path / "err", "wb") as err:
            self.process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=out, stderr=err,
                                            preexec_fn=die_with_parent)
        self.read_bytes = 0

    def take(self, end):
        """Returns the new pieces of its output that are complete, and whether they are the last."""
        has_ended = self.process.poll() is not None
        with open(self.path / "out", "rb") as out:
            out.seek(self.read_bytes)
            *pieces, _ = out.read().split(end)
        self.read_bytes += sum(len(piece) + len(end) for piece in pieces)
        return [piece.decode() for piece in pieces], has_ended

    def last_words(self):
        return (self.path / "out").read_bytes()[self.read_bytes:].decode() + (self.path / "err").read_text()

    def stop(self):
        self.process.terminate()
        self.process.wait(HANG_SECONDS)


class User:
    """Without a name it does not log in. With one, its password is its name."""

    def __init__(self, brokers, folder, name=None, clock=None):
        self.brokers, self.folder, self.name, self.clock = brokers, folder, name, clock
        self.http = Http(brokers[0], name and f"{name}:{name}")
        self.flags = ["-b", Brokers.addresses(brokers)]
        self.settings = {"bootstrap.servers": Brokers.addresses(brokers), "reconnect.backoff.max.ms": 500}
        if name:
            login = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN", "sasl.username": name,
                     "sasl.password": name}
            self.settings.update(login)
            file = Path(folder, f"{name}.conf")
            file.write_text("".join(f"{key}={value}\n" for key, value in login.items()))
            self.flags += ["-F", str(file)]

    def attempt(self, line, stdin=""):
        """Returns the exit code, the output and the errors of `kontiki line`."""
        return Brokers.try_kontiki(*line.split(), *self.flags, stdin=stdin)

    def do(self, line, stdin=""):
        """Returns the output of `kontiki line`."""
        code, out, err = self.attempt(line, stdin)
        if code != 0:
            raise Refused(f"exit code {code}: {err}")
        return out

    def ask(self, line):
        return json.loads(self.do(line + " --json"))

    def spawn(self, line, *variables):
        return Running(self.folder, ["env", *variables, KONTIKI, *line.split(), *self.flags])

    def values(self, topic):
        return self.do(f"consume {topic} -e").splitlines()

    def first_offsets(self, topic):
        """Returns the earliest offset of each partition, and 0 for one that does not answer."""
        status, answer = self.http.ask("GET", f"/api/topics/{topic}")
        return [one["start"] or 0 for one in answer["partitions"]] if status == 200 else [0]

    def dated(self, records, age_seconds=0):
        """A Kafka client dates its records itself, so it must follow the brokers' stepped clock."""
        if self.clock is None:
            return records
        return [{"timestamp_ms": self.clock.now_ms() - age_seconds * 1000, **one} for one in records]

    def request(self, method, path, body=None, **headers):
        status, answer = self.http.ask(method, path, body, **headers)
        if status >= 300:
            raise Refused(f"status {status}: {answer}")
        return answer

    def producer(self, **settings):
        return confluent_kafka.Producer({**self.settings, "log_level": 0, "enable.idempotence": True,
                                         **{name.replace("_", "."): value for name, value in settings.items()}})


def java_key(stem, partition, partitions):
    """Returns a key that Java's partitioner puts into this partition, as SQS and the libraries do."""
    keys = (f"{stem}-{number}" for number in itertools.count())
    return next(one for one in keys if (murmur2(one.encode()) & 0x7fffffff) % partitions == partition)


def send(producer, topic, records):
    errors = []
    producer.list_topics(topic, HANG_SECONDS)  # without this, the producer looks for the topic a second later
    for one in records:
        producer.produce(topic, one["value"], one["key"], one["partition"], timestamp=one.get("timestamp_ms", 0),
                         headers=[(header["name"], header["value"]) for header in one.get("headers", [])],
                         on_delivery=lambda error, _: errors.append(error))
    assert producer.flush(HANG_SECONDS) == 0, "the producer got no answer"
    if any(errors):
        raise Refused(str({str(error) for error in errors}))


# The writers. One that is not `patient` gives up as early as its client allows.

def by_librdkafka(user, topic, records, patient):
    producer = user.producer() if patient else user.producer(enable_idempotence=False, retries=0)
    send(producer, topic, user.dated(records))


def by_command(user, topic, records, patient):
    user.do(f"produce {topic} --input json -t {HANG_SECONDS * 1000 if patient else 8000}",
            "".join(json.dumps(one) + "\n" for one in user.dated(records)))


def by_http_v2(user, topic, records, _patient):
    user.request("POST", f"/topics/{topic}", {"records": records}, Content_Type=v2_type("text"))


def by_http_v3(user, topic, records, _patient):
    cluster = user.request("GET", "/v3/clusters")["data"][0]["cluster_id"]
    body = "".join(json.dumps({"partition_id": one["partition"], "key": {"type": "STRING", "data": one["key"]},
                               "value": {"type": "STRING", "data": one["value"]}}) for one in records)
    with user.http.open("POST", f"/v3/clusters/{cluster}/topics/{topic}/records", body) as answer:
        results = [json.loads(line) for line in answer.read().splitlines()]
    if [one["error_code"] for one in results] != [200] * len(records):
        raise Refused(str([one for one in results if one["error_code"] != 200]))
