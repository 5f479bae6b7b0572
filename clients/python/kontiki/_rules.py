"""Compares the rules of `ensure` with those that a broker shows, which it may spell differently."""
import re
from collections.abc import Mapping
from typing import Any

ONLY_AT_CREATION = ("replication_factor", "adopt")
WORDS_FOR_NONE = {"rate": "unlimited", "key_rate": "unlimited", "unique_until": "off", "dead_letters": ""}
UNIT_SECONDS = {"s": 1, "m": 60, "h": 3600, "d": 86400}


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
