"""Declares queues and topics. The broker creates them, or alters only what differs."""
import logging
from collections.abc import Mapping
from datetime import timedelta

from . import _checks
from ._letters import letter_topic
from ._transport import Request, Transport


def ensure_queue(transport: Transport, topic: str, rules: Mapping[str, object]) -> None:
    wanted = {rule: _checks.seconds_as_ms(rule, value) if isinstance(value, timedelta) and rule.endswith("_ms")
              else value for rule, value in rules.items()}
    if isinstance(letters := rules.get("dead_letters"), str) and letters:
        wanted["dead_letters"] = letter_topic(transport.prefix, letters)
    ensure(transport, f"/api/queues/{topic}", wanted)


def ensure(transport: Transport, path: str, wanted: dict[str, object]) -> None:
    for warning in transport.call(Request("PUT", path, wanted))["warnings"]:
        logging.getLogger("kontiki").warning("%s", warning)
