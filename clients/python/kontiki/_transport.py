"""Requests to a cluster: the choice of the broker, the login, JSON and repeats."""
import json
import logging
import math
import os
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple

from ._address import Address
from ._backoff import Backoff
from ._connection import Response
from ._errors import OLD_BROKER, WRONG_METHOD, KontikiError, Unavailable, error_in, foreign_error, is_final
from ._last_refusal import LastRefusal
from ._login import Login
from ._time import clock
from ._version import __version__

CALLS_MAX = 32  # under way; further ones wait
POLLS_MAX = 16
NOTICE_SECONDS = 1
SILENCE_SECONDS_FIRST = 1
SEARCH_SECONDS = 2  # A broker searches so long before it answers with a page.
SLOW_LINK_BYTES_PER_SECOND = 100_000
ATTEMPT_SECONDS_MAX = 60
ATTEMPT_SHARE_MAX = 0.8  # of the timeout. A single address may be a load balancer, so it gets a second attempt
# Brokers compare the library's version with their own. Those up to 0.7 refuse the parameter.
UNKNOWN_VERSION = 'The parameter "library" is unknown'
ENCODER = json.JSONEncoder(separators=(",", ":"))


class Request(NamedTuple):
    method: str
    path: str
    body: object = None  # bytes are JSON already
    has_tokens: bool = False
    may_repeat: bool = True  # also after it may have taken effect
    is_poll: bool = False
    on_lost_answer: Callable[[], object] | None = None
    is_search: bool = False

    @property
    def target(self) -> str:
        """The version comes first, because a broker names only the first parameter that it refuses."""
        path, _, query = self.path.partition("?")
        return f"{path}?library={__version__}{query and '&'}{query}"

    @property
    def first_silence(self) -> float:
        """How long the first attempt waits for a byte. It gives up early only if a repeat gets the same answer."""
        if self.method != "GET" and not self.has_tokens:
            return math.inf
        size = len(self.body) if isinstance(self.body, bytes) else 0
        return SILENCE_SECONDS_FIRST + SEARCH_SECONDS * self.is_search + size / SLOW_LINK_BYTES_PER_SECOND


class Answer(NamedTuple):
    """An answer to several verdicts can have both fields and an error."""

    fields: dict[str, Any]
    error: KontikiError | None = None


class Rooms:
    """Bounds the requests of one process. Polls have their own room and threads, so they hold up no other call."""

    def __init__(self) -> None:
        self.calls = threading.Semaphore(CALLS_MAX)
        self.polls = threading.Semaphore(POLLS_MAX)
        self.poll_threads = ThreadPoolExecutor(POLLS_MAX, "kontiki-poll")


class Transport:
    """Stays with one address until it fails. Threads may share it."""

    has_rules = True  # unlike the transport of FakeClient

    def __init__(self, addresses: list[Address], login: Login, timeout: float, prefix: str = "") -> None:
        self.timeout = timeout
        self.prefix = prefix
        self._addresses = addresses
        self._login = login
        self._current = 0
        self._rooms: dict[int, Rooms] = {}  # by process, because a fork does not copy the callers
        self._may_warn = True

    @property
    def rooms(self) -> Rooms:
        return self._rooms.get(os.getpid()) or self._rooms.setdefault(os.getpid(), Rooms())

    def new_backoff(self) -> Backoff:
        return Backoff(len(self._addresses))

    def call(self, request: Request, timeout: float | None = None, deadline: float | None = None,
             refusal: LastRefusal | None = None) -> Any:
        """Repeats the request until the timeout, and returns the answer's fields."""
        timeout = self.timeout if timeout is None else timeout
        deadline = clock() + timeout if deadline is None else deadline
        refusal = refusal or LastRefusal()
        # One silent broker must not use all the time.
        share = min(self.timeout * min(1 / len(self._addresses), ATTEMPT_SHARE_MAX), ATTEMPT_SECONDS_MAX)
        backoff, silence, may_have_effect = self.new_backoff(), request.first_silence, False
        while True:
            fields, error = self._attempt_in_turn(request, share if request.may_repeat else timeout, silence, deadline)
            if error is None:
                return fields
            if not isinstance(error, Unavailable) or (error.may_have_effect and not request.may_repeat):
                raise error
            if error.may_have_effect and request.on_lost_answer:
                request.on_lost_answer()
            refusal.note(error)
            if self._may_warn and clock() >= deadline - timeout + NOTICE_SECONDS:
                self._may_warn = False
                logging.getLogger("kontiki").warning("Waiting up to %g s for a broker. %s", timeout, error)
            silence = math.inf
            may_have_effect |= error.may_have_effect
            time.sleep(max(0, min(backoff.after(error), deadline - clock())))
            if clock() >= deadline:
                message = f"No broker has served the call within {timeout:g} s. {error}"
                failure = refusal.explain(Unavailable(message, error.status, error.code), deadline - timeout)
                failure.may_have_effect, failure.retry_after = may_have_effect, error.retry_after
                raise failure from error.__cause__

    def call_unless(self, request: Request, *codes: int) -> Any:
        """Returns None in place of an error with one of these codes."""
        try:
            return self.call(request)
        except KontikiError as error:
            if error.code in codes:
                return None
            raise

    def attempt(self, request: Request, timeout: float, silence: float = math.inf) -> Answer:
        """Asks one broker. If that broker cannot serve, the next attempt goes to the next address."""
        index = self._current
        address = self._addresses[index]
        try:
            answer = self._exchange(address, request, clock() + timeout, silence)
        except KontikiError as error:
            return Answer({}, error)
        # Only a client that has never reached a broker warns, because its address may be wrong.
        if not isinstance(answer.error, Unavailable):
            self._may_warn = False
        if answer.error is not None and not is_final(answer.error) and self._current == index:
            self._current = (index + 1) % len(self._addresses)
        return answer

    def close(self) -> None:
        for address in self._addresses:
            address.close()

    def _attempt_in_turn(self, request: Request, timeout: float, silence: float, deadline: float) -> Answer:
        room, size = (self.rooms.polls, POLLS_MAX) if request.is_poll else (self.rooms.calls, CALLS_MAX)
        if not room.acquire(timeout=max(0, min(deadline - clock(), ATTEMPT_SECONDS_MAX))):
            failure = Unavailable(f"{size} other calls of this client are under way.")
            failure.may_have_effect = False
            return Answer({}, failure)
        try:
            return self.attempt(request, min(timeout, deadline - clock()), silence)
        finally:
            room.release()

    def _exchange(self, address: Address, request: Request, deadline: float, silence: float) -> Answer:
        body = b"" if request.body is None else request.body
        encoded = body if isinstance(body, bytes) else ENCODER.encode(body).encode()
        for _ in range(2):  # the second time with a new token
            login = self._login.header()
            sent = address.encode(request.method, request.target, encoded, login)
            response = address.exchange(sent, min(clock() + silence, deadline), deadline)
            if isinstance(response, KontikiError):
                return Answer({}, response)
            answer = _read(address, request, response)
            if isinstance(answer.error, Unavailable):
                answer.error.retry_after = response.retry_after
            if response.status != 401 or not self._login.discard(login):
                break
        return answer


def _read(address: Address, request: Request, response: Response) -> Answer:
    status = response.status
    try:
        fields = json.loads(response.body)
    except ValueError:
        fields = None
    if isinstance(fields, dict):
        if status == 200:
            return Answer(fields)
        if isinstance(fields.get("error_code"), int) and "message" in fields:
            if fields["error_code"] == WRONG_METHOD or str(fields["message"]).startswith(UNKNOWN_VERSION):
                fields = {"error_code": OLD_BROKER, "message": f"The library has version {__version__}, and the broker "
                                                               "has 0.7 or older. Upgrade the brokers first."}
            return Answer(fields, error_in(fields))
    route = f"{request.method} {request.path.partition('?')[0]}"
    return Answer({}, foreign_error(f"{address.url} has answered {route} with status {status}, and without the JSON of "
                                    "Kontiki's API. Check the URL, and any proxy before the brokers.", status))
