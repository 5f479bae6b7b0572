"""Events: a topic, and its subscriptions. A subscription is a share group."""
import asyncio
import os
from base64 import b64encode
from collections.abc import Mapping
from typing import Any

from . import _checks
from ._errors import NO_GROUP, NO_QUEUE, TOPIC_EXISTS, KontikiError
from ._hooks import Extensions
from ._letters import move_letters
from ._new_job import Added, NewJob, hooked, job_value
from ._time import Duration
from ._transport import Request, Transport

TEXT_RECORDS = "application/vnd.kafka.text.v2+json"
# A broker names the dead letters of a longer group after its topic, so subscriptions would share them.
GROUP_LENGTH_MAX = 200


class Topic:
    """A topic, from `Client.topic`. Every call can raise `KontikiError`."""

    def __init__(self, transport: Transport, name: str, extensions: Extensions) -> None:
        self.name = _checks.queue_name(name, "topic")
        self._transport = transport
        self._encoder, self._hooks = extensions
        self._topic = transport.prefix + name

    def __repr__(self) -> str:
        return f"<kontiki.Topic {self.name!r}>"

    def ensure(self, *, partitions: int | None = None, retention: Duration | None = None) -> None:
        """Creates the topic, or alters it. It keeps each event until all its subscriptions have finished it.

        Args:
            partitions: The least number. An existing topic with fewer is an error.
            retention: Finished events stay so many seconds after their publication. A new topic has the brokers'.
        """
        settings = {"retention.unfinished": "true"}
        if retention is not None:
            settings["retention.ms"] = str(_checks.seconds_as_ms("retention", retention))
        wanted = {} if partitions is None else {"partitions": _checks.count("partitions", partitions)}
        if not self._transport.has_rules:
            return
        found = self._transport.call_unless(self._listing, NO_QUEUE)
        creation = Request("POST", "/api/topics", {"name": self._topic, "settings": settings, **wanted})
        if found is None and self._transport.call_unless(creation, TOPIC_EXISTS):
            return
        if (count := (found or self._transport.call(self._listing))["total"]) < (partitions or 0):
            raise KontikiError(f"The topic '{self._topic}' has only {count} partition(s). More would move its keys. "
                               f"To add them: kontiki topic alter {self._topic} --partitions {partitions}")
        path = f"/api/topics/{self._topic}/settings"
        shown = {one["name"]: one["value"] for one in self._transport.call(Request("GET", path))["settings"]}
        if changes := {name: value for name, value in settings.items() if shown.get(name) != value}:
            self._transport.call(Request("PATCH", path, {"settings": changes}))

    def publish(self, name: str, data: object = None, *, key: str | None = None,
                headers: Mapping[str, str] | None = None, id: str | None = None) -> Added:
        """Stores an event, and returns once it is on disk. After a lost answer it may be stored twice, with one id.

        Args:
            name: Chooses the handler.
            data: Any value that JSON can hold.
            key: Chooses the partition.
            headers: The handler gets them as `job.headers`.
            id: The handler gets it as `job.id`. The default is random.
        """
        with hooked(self._hooks, self.name, [NewJob(name=name, data=data, key=key, headers=headers, id=id)]) as [event]:
            return self._send(event)

    async def publish_async(self, name: str, data: object = None, *, key: str | None = None,
                            headers: Mapping[str, str] | None = None, id: str | None = None) -> Added:
        """Like `publish`, without blocking the event loop. A cancelled call may still store its event."""
        with hooked(self._hooks, self.name, [NewJob(name=name, data=data, key=key, headers=headers, id=id)]) as [event]:
            return await asyncio.to_thread(self._send, event)

    def subscription(self, name: str) -> "Subscription":
        """Names a subscription of this topic. This sends no request, and creates nothing."""
        return Subscription(self, name)

    @property
    def _listing(self) -> Request:
        return Request("GET", f"/api/topics/{self._topic}?limit=1")

    def _send(self, event: NewJob) -> Added:
        key, id = event["key"], event["id"]
        id = os.urandom(16).hex() if id is None else _checks.text("id", id)
        headers = {**_checks.headers(event["headers"] or {}), "x-opt-delivery-id": id}
        record: dict[str, Any] = {
            "key": None if key is None else _checks.text("key", key),
            "value": job_value(event["name"], event["data"], self._encoder),
            "headers": [{"key": name, "value": b64encode(text.encode()).decode()} for name, text in headers.items()],
        }
        # The route below would create a misspelled topic.
        if self._transport.has_rules and self._topic not in self._transport.seen_topics:
            self._transport.call(self._listing)
            self._transport.seen_topics.add(self._topic)
        request = Request("POST", f"/topics/{self._topic}", {"records": [record]}, media_type=TEXT_RECORDS)
        [place] = self._transport.call(request)["offsets"]
        return Added(place["partition"], place["offset"], id, is_repeat=False)


class Subscription:
    """Gets each event of its topic, and has its own tries and dead letters. Give it to a `Worker`."""

    def __init__(self, topic: Topic, name: str) -> None:
        self.topic = topic
        self.name = _checks.queue_name(name, "subscription")
        self._transport = topic._transport
        self._group = f"{topic._topic}.{name}"
        if len(self._group) > GROUP_LENGTH_MAX:
            raise ValueError(f"The name {self._group!r} is longer than {GROUP_LENGTH_MAX} characters.")

    def __repr__(self) -> str:
        return f"<kontiki.Subscription {self.name!r} of {self.topic.name!r}>"

    def ensure(self) -> None:
        """Creates the subscription, which starts at the topic's oldest event. Many processes may call it at once."""
        transport, path = self._transport, f"/queues/{self.topic._topic}/{self._group}"
        if not transport.has_rules:
            return
        found = transport.call_unless(Request("GET", f"/api/group?name={self._group}&limit=1"), NO_GROUP)
        # A broker sets a group up at its first take. The event that is given back has used no try.
        if found is None or not found["total"]:
            for taken in transport.call(Request("POST", f"{path}/take"))["messages"]:
                receipts = [{"receipt": taken["receipt"], "keep_place": True}]
                transport.call(Request("POST", f"{path}/give-back", {"receipts": receipts}))
        if transport.call_unless(Request("GET", f"/api/topics/dlq.{self._group}?limit=1"), NO_QUEUE) is None:
            raise KontikiError(
                f"The subscription lacks the topic dlq.{self._group}, so it would drop failed events. Allow this user "
                f"describe-configs and alter-configs on the group {self._group}, and create on that topic. "
                f"Then run `kontiki group delete {self._group}`, and call ensure again.")

    def redrive(self, *, reason: str | None = None) -> int:
        """Gives its dead letters, or those with this reason, to this subscription again. Returns their number."""
        return move_letters(self._transport, f"dlq.{self._group}", "redrive", self.topic._topic, reason=reason)
