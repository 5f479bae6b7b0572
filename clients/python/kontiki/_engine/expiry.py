"""A broker lets no locked job expire, so the worker reads the ttl of its prefetched jobs."""
import base64
import re
import time
from typing import Any


def has_expired(message: dict[str, Any]) -> bool:
    """The ttl counts from the job's timestamp or its due time."""
    ttl_ms = _milliseconds_in(message, "ttl")
    if ttl_ms is None:
        return False
    delayed_ms: float = message["timestamp_ms"] + (_milliseconds_in(message, "x-opt-delivery-delay") or 0)
    return time.time() * 1000 > max(delayed_ms, _milliseconds_in(message, "x-opt-delivery-time") or 0) + ttl_ms


def _milliseconds_in(message: dict[str, Any], name: str) -> float | None:
    """Such a header has digits, or a big-endian number."""
    header = next((one for one in reversed(message["headers"]) if one.get("name") == name), None)
    if header is None:
        return None
    value = base64.b64decode(header["value_base64"]) if "value_base64" in header else (header["value"] or "").encode()
    if value.isdigit():
        return float(value)
    return int.from_bytes(value, "big") if len(value) <= 8 and re.search(rb"[^ -~]", value) else None
