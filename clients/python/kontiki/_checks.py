"""Checks of arguments. Each returns the value that it has checked."""
import math
import re


def seconds(name: str, value: float, *, may_be_zero: bool = True) -> float:
    if not isinstance(value, (int, float)):
        raise TypeError(f"{name} must be a number of seconds, not {value!r}.")
    if not (value >= 0 if may_be_zero else value > 0):
        raise ValueError(f"{name} must be {'at least' if may_be_zero else 'above'} 0 seconds, not {value!r}.")
    return value


def seconds_as_ms(name: str, value: float) -> int:
    if not math.isfinite(seconds(name, value)):
        raise ValueError(f"{name} must be a finite number of seconds.")
    return round(value * 1000)


def text(name: str, value: str) -> str:
    if not isinstance(value, str):
        raise TypeError(f"{name} must be a string, not {type(value).__name__}.")
    if not value:
        raise ValueError(f"{name} must not be empty.")
    return value


def count(name: str, value: int) -> int:
    if not isinstance(value, int) or value < 1:
        raise ValueError(f"{name} must be a whole number of at least 1, not {value!r}.")
    return value


def queue_name(name: str) -> str:
    if not re.fullmatch(r"[A-Za-z0-9._-]+", text("The name of a queue", name)):
        raise ValueError(f"{name!r} is not the name of a queue. Use letters, digits, '.', '_' and '-'.")
    return name
