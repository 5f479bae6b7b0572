"""Dead letters."""
import logging
from typing import Literal

from . import _checks
from ._errors import Unavailable
from ._transport import Request, Transport

Action = Literal["redrive", "drop"]
LATE_LETTERS = "Some dead letters have not arrived yet. See `kontiki cluster health`, and try again."
EXPIRED = " A redrive with with_expired=True runs the expired jobs too."


def late_letter(action: Action) -> Unavailable:
    error = Unavailable(f"Cannot {action} the job. {LATE_LETTERS}")
    error.may_have_effect = False
    return error


def letter_topic(prefix: str, name: str) -> str:
    """The cluster's name for the rule `dead_letters`. A broker wants `dlq.` at its start."""
    return f"dlq.{prefix}{name.removeprefix('dlq.')}" if name.startswith("dlq.") else prefix + name


def move_letters(transport: Transport, topic: str, action: Action, origin: str, *, reason: str | None = None,
                 error_contains: str | None = None, name: str | None = None, batch: str | None = None,
                 after: str | None = None, ranges: object = None, with_expired: bool = False,
                 from_start: bool = False) -> int:
    """Returns the number of the chosen letters in the topic that have come from `origin`."""
    chosen: dict[str, object] = {"topic": origin}
    for field, value in (("reason", reason), ("error_contains", error_contains), ("name", name)):
        if value is not None:
            chosen[field] = _checks.text(field, value)
    for field, value in (("batch", batch), ("after", after)):
        if value is not None:
            chosen[field] = _checks.batch_name(field, value)
    if _checks.flag("with_expired", with_expired):
        chosen["with_expired"] = True
    if _checks.flag("from_start", from_start):
        chosen["from_start"] = True
    if ranges is not None:
        chosen["ranges"] = ranges
    request = Request("POST", f"/api/topics/{topic}/dead-letters/{action}", chosen, may_repeat=False)
    count = 0
    while True:
        handled = transport.call(request)
        count += int(handled["count"])
        if "warning" in handled:
            logging.getLogger("kontiki").warning("%s%s", handled["warning"], EXPIRED * ("expired" in handled))
        if handled["is_complete"]:
            return count
        chosen["ranges"] = handled["rest"]
