"""Reads a list of the HTTP API, which a broker gives in pages."""
from typing import Any
from urllib.parse import urlencode

from ._transport import Request, Transport

PAGE_ROWS = 500


def listed(transport: Transport, kind: str, **query: str) -> list[dict[str, Any]]:
    """Returns the rows of `/api/KIND` whose names have the client's prefix, by name."""
    rows: dict[str, dict[str, Any]] = {}
    if transport.prefix:
        query["filter"] = transport.prefix
    skip = 0
    while True:
        page = transport.call(Request("GET", f"/api/{kind}?{urlencode({**query, 'skip': skip, 'limit': PAGE_ROWS})}"))
        rows |= {row["name"]: row for row in page[kind] if row["name"].startswith(transport.prefix)}
        skip += len(page[kind])
        if skip >= page["total"] or not page[kind]:
            return list(rows.values())
