"""The entry to a cluster."""
from collections.abc import Callable, Sequence
from typing import Self, cast

from . import _checks
from ._adder import EVENTS, Adder
from ._address import Address
from ._encoder import Encoder, Plain
from ._hooks import Extensions, Hook
from ._listing import listed
from ._login import Login
from ._queue import Queue
from ._schedules import list_schedules
from ._time import Duration
from ._tls import File, Tls
from ._topic import Topic
from ._transport import Transport
from ._types import QueueInfo, ScheduleInfo
from ._watcher import Watchers


class Client:
    """The addresses of a cluster, and a login. It connects when it is used, and is safe across threads and `fork`.

    Args:
        urls: The HTTP addresses of the brokers, such as `["http://localhost:9094"]`. Any broker serves any call.
        user: The name for a login with `password`.
        password: The user's password.
        token: A bearer token, or a function that returns one. The function is called again when a broker
            refuses its last token. Several threads may call it at once.
        ca_file: A PEM file with the authorities to trust, in place of the system's.
        timeout: The seconds for which a call is repeated before it raises `Unavailable`. For adds, 100 at most.
        cert_file: A PEM file with the client's certificate, for mTLS. New connections use a renewed file.
        key_file: A PEM file with its key, unless `cert_file` has it.
        encoder: Carries further types in data, results and progress. Producers and workers need the same.
        hooks: They surround this client's adds, and its workers' runs. The first is the outermost.
        prefix: The cluster's names of this client's queues, topics and schedules begin with it, such as `"shop."`.
    """

    def __init__(
        self,
        urls: str | Sequence[str],
        user: str | None = None,
        password: str | None = None,
        token: str | Callable[[], str] | None = None,
        ca_file: File = None,
        timeout: Duration = 30,
        *,
        cert_file: File = None,
        key_file: File = None,
        encoder: Encoder | None = None,
        hooks: Sequence[Hook] = (),
        prefix: str = "",
    ) -> None:
        tls = Tls(ca_file, cert_file, key_file)
        addresses = [Address(url, tls) for url in ([urls] if isinstance(urls, str) else urls)]
        if not addresses:
            raise ValueError("Give at least one URL, such as http://localhost:9094.")
        timeout = _checks.seconds("timeout", timeout, may_be_zero=False)
        transport = Transport(addresses, Login(user, password, token), timeout, _checks.prefix(prefix))
        self._set_up(transport, encoder, hooks)

    def _set_up(self, transport: Transport, encoder: Encoder | None, hooks: Sequence[Hook]) -> None:
        if encoder is not None and not isinstance(encoder, Encoder):
            raise TypeError(f"encoder must be an instance of kontiki.Encoder, not {encoder!r}.")
        if not isinstance(hooks, Sequence) or not all(isinstance(hook, Hook) for hook in hooks):
            raise TypeError(f"hooks must be a list of instances of kontiki.Hook, not {hooks!r}.")
        self._transport = transport
        self._adder = Adder(transport)
        self._publisher = Adder(transport, EVENTS)
        self._watchers = Watchers(transport)
        self._extensions = Extensions(encoder or Plain(), tuple(hooks))

    def queue(self, name: str) -> Queue:
        """Names a queue. This sends no request, and creates nothing."""
        return Queue(self._transport, self._adder, name, self._extensions, self._watchers)

    def queues(self) -> list[QueueInfo]:
        """Lists the queues that the user may describe, with their rules and counts. Each `name` lacks the prefix."""
        prefix = self._transport.prefix
        return [cast(QueueInfo, row | {"name": row["name"].removeprefix(prefix)})
                for row in listed(self._transport, "queues")]

    def schedules(self) -> list[ScheduleInfo]:
        """Lists the schedules of those queues."""
        return list_schedules(self._transport, self._extensions.encoder)

    def topic(self, name: str) -> Topic:
        """Names a topic for events. This sends no request, and creates nothing."""
        return Topic(self._transport, self._publisher, name, self._extensions)

    def close(self) -> None:
        """Closes the idle connections. A later call connects again."""
        self._transport.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()
