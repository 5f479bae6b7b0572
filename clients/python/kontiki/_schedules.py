"""The requests about schedules. `topic` is the cluster's name for a queue."""
import json
from contextlib import suppress
from typing import Any, cast
from urllib.parse import quote

from . import _checks
from ._encoder import Encoder
from ._errors import NO_QUEUE, NOT_FOUND
from ._listing import listed
from ._transport import Request, Transport
from ._types import ScheduleInfo


def schedule_path(transport: Transport, id: str) -> str:
    return "/api/schedules/" + quote(transport.prefix + _checks.text("The id of a schedule", id), safe="")


def delete_schedule(transport: Transport, topic: str, id: str) -> None:
    transport.call_unless(Request("DELETE", f"{schedule_path(transport, id)}?queue={topic}"), NOT_FOUND, NO_QUEUE)


def list_schedules(transport: Transport, encoder: Encoder, topic: str | None = None) -> list[ScheduleInfo]:
    rows = listed(transport, "schedules") if topic is None else listed(transport, "schedules", queue=topic)
    return [_shown(row, transport.prefix, encoder) for row in rows if row["queue"].startswith(transport.prefix)]


def _shown(row: dict[str, Any], prefix: str, encoder: Encoder) -> ScheduleInfo:
    shown = row | {"id": row["name"].removeprefix(prefix), "queue": row["queue"].removeprefix(prefix), "name": None}
    # A command may have given it any value, and a user who may not read the queue gets none. It must still show.
    with suppress(Exception):
        job = json.loads(row["value"])
        shown["name"] = _checks.text("name", job["name"])
        shown["data"] = encoder.decode(job.get("data"))
    return cast(ScheduleInfo, shown)
