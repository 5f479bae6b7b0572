"""Events: a topic, and its subscriptions. A subscription is a share group."""
from collections.abc import Mapping
from datetime import timedelta
from typing import Literal, TypedDict, Unpack, cast

from . import _checks
from ._adder import Adder
from ._hooks import Extensions
from ._letters import move_letters
from ._new_job import Added, NewJob, hooked, pack_jobs
from ._time import Duration
from ._rules import ensure
from ._transport import Request, Transport
from ._types import SubscriptionInfo


class SubscriptionRules(TypedDict, total=False):
    """The arguments of `Subscription.ensure`. All but `start` are named like the rules of a queue."""

    start: Literal["earliest", "latest"]
    tries: int
    backoff_ms: int
    backoff_max_ms: int
    lock_ms: int
    ordered: bool


class Topic:
    """A topic, from `Client.topic`. Every call can raise `KontikiError`."""

    def __init__(self, transport: Transport, adder: Adder, name: str, extensions: Extensions) -> None:
        self.name = _checks.queue_name(name, "topic")
        self._transport = transport
        self._adder = adder
        self._encoder, self._hooks = extensions
        self._topic = transport.prefix + name

    def __repr__(self) -> str:
        return f"<kontiki.Topic {self.name!r}>"

    def ensure(self, *, partitions: int | None = None, retention_ms: int | timedelta | None = None,
               retention: Duration | None = None) -> None:
        """Creates the topic, or alters it. Many processes may call it at once.

        Args:
            partitions: The least number. An existing topic with fewer is an error.
            retention_ms: Events stay so long, and longer while a subscription has not finished them.
            retention: The same in seconds.
        """
        settings = {}
        if retention_ms is not None and retention is not None:
            raise ValueError("Give either retention_ms or retention.")
        if isinstance(retention_ms, timedelta):
            retention = retention_ms
        elif retention_ms is not None:
            settings["retention.ms"] = str(_checks.count("retention_ms", retention_ms))
        if retention is not None:
            settings["retention.ms"] = str(_checks.seconds_as_ms("retention", retention))
        wanted = {} if partitions is None else {"partitions": _checks.count("partitions", partitions)}
        if self._transport.has_rules:
            ensure(self._transport, f"/api/topics/{self._topic}", {"settings": settings, **wanted})

    def publish(self, name: str, data: object = None, *, key: str | None = None,
                headers: Mapping[str, str] | None = None, id: str | None = None, token: str | None = None) -> Added:
        """Stores an event, and returns once it is on disk. The topic gets one event, also if an answer is lost.

        Args:
            name: Chooses the handler.
            data: Any value that JSON can hold.
            key: Chooses the partition.
            headers: The handler gets them as `job.headers`.
            id: The handler gets it as `job.id`. The default is the token.
            token: Replaces the random token. Calls with the same token within two minutes store one event.
        """
        event = NewJob(name=name, data=data, key=key, headers=headers, id=id, token=token)
        with hooked(self._hooks, self.name, [event]) as events:
            return self._adder.add(self._topic, pack_jobs(events, self._encoder))[0]

    async def publish_async(self, name: str, data: object = None, *, key: str | None = None,
                            headers: Mapping[str, str] | None = None, id: str | None = None,
                            token: str | None = None) -> Added:
        """Like `publish`, without blocking the event loop. A cancelled call may still store its event."""
        event = NewJob(name=name, data=data, key=key, headers=headers, id=id, token=token)
        with hooked(self._hooks, self.name, [event]) as events:
            return (await self._adder.add_async(self._topic, pack_jobs(events, self._encoder)))[0]

    def subscription(self, name: str) -> "Subscription":
        """Names a subscription of this topic. This sends no request, and creates nothing."""
        return Subscription(self, name)


class Subscription:
    """Gets each event of its topic, and has its own tries and dead letters. Give it to a `Worker`."""

    def __init__(self, topic: Topic, name: str) -> None:
        self.topic = topic
        self.name = _checks.queue_name(name, "subscription")
        self._transport = topic._transport
        self._group = f"{topic._topic}.{name}"
        self._path = f"/api/topics/{topic._topic}/subscriptions/{name}"
        if "." in name:
            raise ValueError(f"The name of a subscription has no dot, unlike {name!r}.")

    def __repr__(self) -> str:
        return f"<kontiki.Subscription {self.name!r} of {self.topic.name!r}>"

    def ensure(self, **rules: Unpack[SubscriptionRules]) -> None:
        """Creates the subscription, or alters only the given rules. Many processes may call it at once.

        A new one starts at the topic's oldest event. With `start="latest"` it gets only later events.
        The topic then keeps each event until the subscription has finished it.
        """
        known = SubscriptionRules.__annotations__
        if unknown := rules.keys() - known.keys():
            raise TypeError(f"There is no option {unknown.pop()!r}. Use {', '.join(known)}.")
        body = {rule: _checks.seconds_as_ms(rule, value) if isinstance(value, timedelta) else value
                for rule, value in rules.items()}
        self._transport.call(Request("PUT", self._path, body))

    def describe(self) -> SubscriptionInfo:
        """Counts the events that the subscription has not finished, and its dead letters."""
        return cast(SubscriptionInfo, self._transport.call(Request("GET", self._path)))

    def redrive(self, *, reason: str | None = None, error_contains: str | None = None, name: str | None = None) -> int:
        """Gives its dead letters to this subscription again, and returns their number. It filters as a queue does."""
        return move_letters(self._transport, f"dlq.{self._group}", "redrive", self.topic._topic, reason=reason,
                            error_contains=error_contains, name=name)
