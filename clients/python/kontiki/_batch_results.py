"""Reads the results of a batch's members, and the failure of a flow."""
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial
from typing import Any
from urllib.parse import quote, urlencode

from ._encoder import Encoder, value_in
from ._errors import KontikiError
from ._transport import Request, Transport

# It gets a queue's name without the prefix, a route of that queue, and the query. It returns the answer.
Get = Callable[[str, str, dict[str, str]], Any]
Texts = dict[str, str | None]


@dataclass(frozen=True)
class Failure:
    """The step at which a flow has failed, from `Job.failure`."""

    step: int
    """It counts the steps that have jobs, from 1 on."""
    batch: str
    job_id: str | None
    """The id of a failed job of the step. This and the next two are None if it has no letter, as after a cancel."""
    job_name: str | None
    error: str | None


def getter_of(transport: Transport) -> Get:
    return partial(_get, transport)


def steps_until(last: str) -> list[str]:
    """Returns the batches of a flow, from the name of its last one."""
    flow, _, count = last.rpartition("/")
    return [f"{flow}/{number}" for number in range(1, int(count) + 1)]


def read_followed(get: Get, queue: str, batches: list[str], allows_failures: bool) -> Texts:
    """Reads for a follower. One that has started may meet a late or redriven member, or may be released by hand."""
    texts: Texts = {}
    for batch in batches:
        members = _read(get, queue, batch, texts)
        counts = get(queue, "batch", {"name": batch})
        if counts["unfinished"] or counts["accepted"] != members:
            raise KontikiError(f"The batch '{batch}' has an unfinished member, so its results are not complete yet.")
        if counts["failed"] and not allows_failures:
            raise KontikiError(f"The batch '{batch}' has a failed member, so its results are not complete. Redrive it.")
    return texts


def read_results(get: Get, queue: str, batch: str) -> Texts:
    """Returns the text of each accepted member's result by its id, or raises."""
    texts: Texts = {}
    _read(get, queue, batch, texts)
    return texts


def read_failure(get: Get, queue: str, last: str) -> Failure:
    for step, batch in enumerate(steps_until(last), 1):
        if get(queue, "batch", {"name": batch})["failed"]:
            # An earlier run of the name may have left letters too.
            dead: Any = max(_dead_members(get, queue, batch), key=lambda job: job["offset"], default={})
            return Failure(step, batch, dead.get("id"), dead.get("name"), dead.get("last_error"))
    raise KontikiError(f"The flow of the batch '{last}' has no failed step any more, because it was redriven.")


def decoded_results(texts: Texts, encoder: Encoder) -> dict[str, Any]:
    return {id: value_in(text, encoder) for id, text in texts.items()}


def _read(get: Get, queue: str, batch: str, texts: Texts) -> int:
    """Adds to the texts, and returns the number of accepted members. Of those with one unique id, the first counts."""
    unique_ids: set[str] = set()
    members = 0
    for page in _pages(get, queue, "batch/results", {"name": batch}):
        members += len(page["results"])
        for row in page["results"]:
            # A queue with batches has one partition, so this is the member's `job.id`.
            id = row["id"] or f"0-{row['offset']}"
            if row.get("is_unique"):
                if id in unique_ids:
                    continue
                unique_ids.add(id)
            if row["result_error"] is not None:
                raise KontikiError(f"The member {id} of the batch '{batch}' has no result: {row['result_error']}")
            while id in texts:
                id += f"#{row['offset']}"
            texts[id] = row["result"]
    return members


def _dead_members(get: Get, queue: str, batch: str) -> Iterator[Any]:
    for page in _pages(get, queue, "jobs", {"state": "dead", "batch": batch}):
        if page.get("is_complete") is False:
            raise KontikiError(f"The dead letters of the batch '{batch}' have not arrived yet. Try again.")
        yield from page["jobs"]


def _pages(get: Get, queue: str, route: str, query: dict[str, str]) -> Iterator[Any]:
    yield (page := get(queue, route, query))
    while page["cursor"] is not None:
        yield (page := get(queue, route, {**query, "cursor": page["cursor"]}))


def _get(transport: Transport, queue: str, route: str, query: dict[str, str]) -> Any:
    path = f"/api/queues/{transport.prefix}{queue}/{route}?{urlencode(query, quote_via=quote)}"
    return transport.call(Request("GET", path))
