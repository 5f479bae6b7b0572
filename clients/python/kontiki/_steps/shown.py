"""The calls of a queue that concern the steps and children of its jobs."""
import threading
from collections.abc import Iterator
from typing import Any, cast
from urllib.parse import quote, urlencode

from .. import _checks
from .._encoder import Encoder, bounded_json, value_in
from .._errors import NOT_FOUND, KontikiError, Unavailable
from .._transport import Request, Transport
from .._types import ChildInfo, Place
from .errors import SIGNAL_REFUSED
from .values import VALUE_BYTES_MAX

PAGE_CHILDREN = 500


def send_signal(transport: Transport, path: str, job: Place | str, name: str, value: object, encoder: Encoder) -> None:
    """A repeat of the same value succeeds, unless the signal has let the job end meanwhile."""
    body = _naming(job) | {"name": _checks.batch_name("The name of a signal", name),
                           "value": bounded_json("A signal", encoder.encode(value), VALUE_BYTES_MAX)}
    lost = threading.Event()
    try:
        transport.call(Request("POST", f"{path}/jobs/signal", body, on_lost_answer=lost.set))
    except KontikiError as error:
        if lost.is_set() and error.code in (SIGNAL_REFUSED, NOT_FOUND):
            message = f"An answer was lost, so the job may have got the signal. Its repeat was refused: {error}"
            raise Unavailable(message) from error
        raise


def list_children(transport: Transport, path: str, job: Place | str, step: str, state: str | None,
                  encoder: Encoder) -> Iterator[ChildInfo]:
    query = _naming(job) | {"step": _checks.batch_name("The name of a step", step), "limit": PAGE_CHILDREN}
    if state is not None:
        query["state"] = _checks.text("state", state)
    skip = 0
    while True:
        given = urlencode(query | {"skip": skip}, quote_via=quote)
        page = transport.call(Request("GET", f"{path}/job/children?{given}"))
        for child in page["children"]:
            yield cast(ChildInfo, _decoded(child, "result", encoder))
        skip += len(page["children"])
        if not page["children"] or skip >= page["total"]:
            return


def decoded_steps(steps: list[dict[str, Any]] | None, encoder: Encoder) -> list[dict[str, Any]] | None:
    return steps and [_decoded(step, "value", encoder) for step in steps]


def _decoded(fields: dict[str, Any], name: str, encoder: Encoder) -> dict[str, Any]:
    return fields | {name: value_in(fields[name], encoder)} if name in fields else fields


def _naming(job: Place | str) -> dict[str, object]:
    if isinstance(job, Place):
        return {"partition": job.partition, "offset": job.offset}
    return {"id": _checks.text("The id of a job", job)}
