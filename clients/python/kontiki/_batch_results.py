"""Reads the results of a batch's members."""
from collections.abc import Callable
from typing import Any
from urllib.parse import quote, urlencode

from ._encoder import Encoder, value_in
from ._errors import KontikiError
from ._transport import Request, Transport

# It gets the arguments of `read_followed` behind the transport.
ReadResults = Callable[[str, str, bool], dict[str, str | None]]


def read_followed(transport: Transport, queue: str, batch: str, allows_failures: bool) -> dict[str, str | None]:
    """Reads for a follower. One that has started may meet a late or redriven member, or may be released by hand."""
    texts, members = _read(transport, queue, batch)
    counts = _get(transport, queue, "batch", {"name": batch})
    if counts["unfinished"] or counts["accepted"] != members:
        raise KontikiError(f"The batch '{batch}' has an unfinished member, so its results are not complete yet.")
    if counts["failed"] and not allows_failures:
        raise KontikiError(f"The batch '{batch}' has a failed member, so its results are not complete. Redrive it.")
    return texts


def read_results(transport: Transport, queue: str, batch: str) -> dict[str, str | None]:
    """Returns the text of each accepted member's result by its id, or raises. `queue` has no prefix."""
    return _read(transport, queue, batch)[0]


def _read(transport: Transport, queue: str, batch: str) -> tuple[dict[str, str | None], int]:
    """It also returns the number of accepted members. Of those with one unique id, the first has the result."""
    texts: dict[str, str | None] = {}
    unique_ids: set[str] = set()
    members = 0
    query = {"name": batch}
    while True:
        page = _get(transport, queue, "batch/results", query)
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
        if page["cursor"] is None:
            return texts, members
        query["cursor"] = page["cursor"]


def decoded_results(texts: dict[str, str | None], encoder: Encoder) -> dict[str, Any]:
    return {id: value_in(text, encoder) for id, text in texts.items()}


def _get(transport: Transport, queue: str, route: str, query: dict[str, str]) -> Any:
    path = f"/api/queues/{transport.prefix}{queue}/{route}?{urlencode(query, quote_via=quote)}"
    return transport.call(Request("GET", path))
