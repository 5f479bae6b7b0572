"""Reads the results of a batch's members."""
from collections.abc import Callable
from typing import Any
from urllib.parse import quote, urlencode

from ._encoder import Encoder, value_in
from ._errors import KontikiError
from ._transport import Request, Transport

# It gets the application's name of a queue and the name of a batch. It returns each result's text by its id.
ReadResults = Callable[[str, str], dict[str, str | None]]


def read_results(transport: Transport, queue: str, batch: str) -> dict[str, str | None]:
    """Returns one entry for each accepted member, or raises."""
    texts: dict[str, str | None] = {}
    query = {"name": batch}
    while True:
        path = f"/api/queues/{transport.prefix}{queue}/batch/results?{urlencode(query, quote_via=quote)}"
        page = transport.call(Request("GET", path, since="0.6.0"))
        for row in page["results"]:
            # A queue with batches has one partition, so this is the member's `job.id`.
            id = row["id"] or f"0-{row['offset']}"
            if row["result_error"] is not None:
                raise KontikiError(f"The member {id} of the batch '{batch}' has no result: {row['result_error']}")
            while id in texts:
                id += f"#{row['offset']}"
            texts[id] = row["result"]
        if page["cursor"] is None:
            return texts
        query["cursor"] = page["cursor"]


def decoded_results(texts: dict[str, str | None], encoder: Encoder) -> dict[str, Any]:
    return {id: value_in(text, encoder) for id, text in texts.items()}
