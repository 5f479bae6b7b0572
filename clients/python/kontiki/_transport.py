"""Requests to a cluster: the choice of the broker, the login, JSON and repeats."""
import json
import ssl
import time
from typing import Any, NamedTuple

from ._address import Address
from ._errors import KontikiError, Unavailable, error_in, error_of, is_final
from ._last_refusal import LastRefusal
from ._login import Login

PAUSE_SECONDS = 0.1
ATTEMPT_SECONDS_MAX = 60
ATTEMPT_SHARE_MAX = 0.8  # of the timeout. A single address may be a load balancer, so it gets a second attempt
ENCODER = json.JSONEncoder(separators=(",", ":"))


class Request(NamedTuple):
    method: str
    path: str
    body: object = None  # bytes are JSON already
    since: str = "0.2.0"  # the first version of the broker that is sure to have the route


class Answer(NamedTuple):
    """An answer to several verdicts can have both fields and an error."""

    fields: dict[str, Any]
    error: KontikiError | None = None


class Transport:
    """Stays with one address until it fails. Threads may share it."""

    def __init__(self, addresses: list[Address], login: Login, timeout: float) -> None:
        self.timeout = timeout
        self._addresses = addresses
        self._login = login
        self._current = 0

    def call(self, request: Request, timeout: float | None = None, deadline: float | None = None,
             refusal: LastRefusal | None = None) -> Any:
        """Repeats the request until the timeout, and returns the answer's fields. It must be safe to repeat."""
        timeout = self.timeout if timeout is None else timeout
        deadline = time.monotonic() + timeout if deadline is None else deadline
        refusal = refusal or LastRefusal()
        # One silent broker must not use all the time.
        share = min(self.timeout * min(1 / len(self._addresses), ATTEMPT_SHARE_MAX), ATTEMPT_SECONDS_MAX)
        while True:
            fields, error = self.attempt(request, min(share, deadline - time.monotonic()))
            if error is None:
                return fields
            if not isinstance(error, Unavailable):
                raise error
            refusal.note(error)
            time.sleep(max(0, min(PAUSE_SECONDS, deadline - time.monotonic())))
            if time.monotonic() >= deadline:
                message = f"No broker has served the call within {timeout:g} s. {error}"
                failure = Unavailable(message, error.status, error.code)
                raise refusal.explain(failure, deadline - timeout) from error.__cause__

    def attempt(self, request: Request, timeout: float) -> Answer:
        """Asks one broker. If that broker cannot serve, the next attempt goes to the next address."""
        index = self._current
        address = self._addresses[index]
        try:
            answer = _read(address, request, *self._exchange(address, request, time.monotonic() + timeout))
        except KontikiError as error:
            return Answer({}, error)
        except ssl.SSLCertVerificationError as error:
            message = f"The certificate of {address.url} is not trusted: {error.verify_message}. Check ca_file."
            answer = Answer({}, KontikiError(message))
        except OSError as error:
            answer = Answer({}, Unavailable(address.describe_failure(error)))
        if answer.error is not None and not is_final(answer.error) and self._current == index:
            self._current = (index + 1) % len(self._addresses)
        return answer

    def close(self) -> None:
        for address in self._addresses:
            address.close()

    def _exchange(self, address: Address, request: Request, deadline: float) -> tuple[int, bytes]:
        body = b"" if request.body is None else request.body
        encoded = body if isinstance(body, bytes) else ENCODER.encode(body).encode()
        for _ in range(2):  # the second time with a new token
            login = self._login.header()
            status, text = address.exchange(request.method, request.path, encoded, login, deadline)
            if status != 401 or not self._login.discard(login):
                break
        return status, text


def _read(address: Address, request: Request, status: int, text: bytes) -> Answer:
    try:
        fields = json.loads(text)
    except ValueError:
        fields = None
    if isinstance(fields, dict):
        if status == 200:
            return Answer(fields)
        if status != 405 and isinstance(fields.get("error_code"), int) and "message" in fields:
            return Answer(fields, error_in(fields))
    route = f"{request.method} {request.path.partition('?')[0]}"
    if status in (404, 405):
        message = f"{address.url} does not know {route}. This call needs Kontiki {request.since} or later."
    else:
        message = f"{address.url} has answered {route} with status {status}, and without the JSON of Kontiki's API."
    return Answer({}, error_of(message, status))
