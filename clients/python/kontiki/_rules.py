"""Gives a queue the rules of `ensure`. It compares them with those of a broker, which may spell them differently."""
import logging
import re
from collections.abc import Callable, Mapping
from datetime import timedelta
from typing import Any

from . import _checks
from ._errors import NO_QUEUE, TOPIC_EXISTS, KontikiError, is_forbidden
from ._letters import letter_topic
from ._transport import Request, Transport

ONLY_AT_CREATION = ("replication_factor", "adopt")
WORDS_FOR_NONE = {"rate": "unlimited", "key_rate": "unlimited", "unique_until": "off", "dead_letters": ""}
UNIT_SECONDS = {"s": 1, "m": 60, "h": 3600, "d": 86400}


def ensure_queue(transport: Transport, name: str, rules: Mapping[str, object],
                 read: Callable[[], Mapping[str, Any]]) -> None:
    """`read` returns the queue's present rules."""
    topic = transport.prefix + name
    path = f"/api/queues/{topic}"
    wanted = {rule: _checks.seconds_as_ms(rule, value) if isinstance(value, timedelta) and rule.endswith("_ms")
              else value for rule, value in rules.items()}
    if isinstance(letters := rules.get("dead_letters"), str) and letters:
        wanted["dead_letters"] = letter_topic(transport.prefix, letters)
    if not transport.has_rules:
        transport.call(Request("PATCH", path, wanted))
        return
    try:
        found = read()
    except KontikiError as error:
        if error.code != NO_QUEUE:
            raise
        creation = Request("POST", "/api/queues", dict(wanted, name=topic))
        if transport.call_unless(creation, TOPIC_EXISTS):
            return
        found = read()
    needed = changed_rules(wanted, found)
    changes = unset_rules(wanted, found) | needed
    try:
        if changes:
            transport.call(Request("PATCH", path, changes))
    except KontikiError as error:
        if not is_forbidden(error) or any(rule != "keep_ms" or rule in found for rule in needed):
            raise
        if needed:
            logging.getLogger("kontiki").warning(
                "keep_ms of the queue %r stays as it is, because this user may neither read nor alter it. "
                "To have it checked, allow describe-configs on the topic.", name)
        if unset := [rule for rule in changes if rule not in needed]:
            logging.getLogger("kontiki").warning(
                "A job may still turn on %s in the queue %r, because this user may not alter it. To prevent that, "
                "allow alter-configs on the topic.", " and ".join(unset), name)


def changed_rules(wanted: Mapping[str, object], found: Mapping[str, Any]) -> dict[str, object]:
    return {rule: value for rule, value in wanted.items()
            if rule not in ONLY_AT_CREATION and not (rule in found and _is_met(rule, value, found[rule]))}


def unset_rules(wanted: Mapping[str, object], found: Mapping[str, Any]) -> dict[str, object]:
    """A rule that is off only by default has to be stored, or a job would turn it on."""
    return {rule: value for rule, value in wanted.items() if rule in found.get("unset", ())}


def _is_met(rule: str, wanted: object, found: Any) -> bool:
    if rule == "partitions" and isinstance(wanted, int):  # an operator may have added some
        return bool(1 <= wanted <= found)
    return _meaning(rule, wanted) == _meaning(rule, found)


def _meaning(rule: str, value: object) -> object:
    if rule.endswith("rate") and (rate := re.fullmatch(r"([0-9]+)/([0-9]*)([smhd])", str(value))):
        return int(rate[1]), int(rate[2] or 1) * UNIT_SECONDS[rate[3]]
    return None if value == WORDS_FOR_NONE.get(rule) else value
