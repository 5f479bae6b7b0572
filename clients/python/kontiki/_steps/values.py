"""The names, times and values of steps, within the broker's bounds."""
import base64
import math
from collections.abc import Mapping
from typing import Any

from .. import _checks
from .._encoder import Encoder, json_of, value_in
from .._time import Wait
from .errors import STEP_TOO_LARGE, refusal

VALUE_BYTES_MAX = 256 * 1024
WAIT_DAYS_MAX = 366


def checked_name(name: str) -> str:
    try:
        return _checks.batch_name("The name of a step", name)
    except (TypeError, ValueError) as error:
        raise refusal(str(error)) from None


def time_of(name: str, wait: Wait) -> str:
    """It rounds up, so that no wait ends early."""
    what = f"The wait of the step {name!r}"
    try:
        seconds = _checks.wait(what, wait)
    except (TypeError, ValueError) as error:
        raise refusal(str(error)) from None
    if seconds > WAIT_DAYS_MAX * 86_400:
        raise refusal(f"{what} may last {WAIT_DAYS_MAX} days at most, not {wait!r}.")
    return f"{math.ceil(seconds * 1000)}ms"


def text_of(what: str, value: object, encoder: Encoder) -> str:
    """A further try would repeat the step's work, and get the same value. So each failure here is a refusal."""
    try:
        text = json_of(encoder.encode(value))
    except Exception as error:
        raise refusal(f"{what} cannot be stored: {error}") from error
    if (size := len(text.encode())) > VALUE_BYTES_MAX:
        raise refusal(f"{what} has {size} bytes as JSON, and may have {VALUE_BYTES_MAX}. Store the data elsewhere, "
                      "and use its address.", STEP_TOO_LARGE)
    return text


def value_of(fields: Mapping[str, Any], encoder: Encoder, name: str = "value") -> Any:
    """Only a Kafka client can store bytes that are not UTF-8."""
    encoded = fields.get(f"{name}_base64")
    return value_in(fields.get(name), encoder) if encoded is None else base64.b64decode(encoded)
