"""What TLS and transactions cost beside Kontiki's plain mode. Both sides take turns on warm brokers."""
from typing import Any, Callable

from rig import call, kontiki, locked_kontiki
from scenarios import KIB, Result, Row, Run
from scenarios.sides import KEPT, brokers_us, rate, warm_turns

PARTITIONS = 12
TURNS = 7
BARE_SECONDS = 3


def median_us(run: Run) -> float:
    return float(run["produced"]["latency_us"]["p50"])


def transactions(bench: Any) -> Result:
    """1 KiB messages into three brokers, in transactions of one and of 1,000; and the same without."""
    alone: dict[str, Any] = {"topic": "one", "window": 1}
    light = {**alone, "driver": "requests"}
    many = {"topic": "many", "partitions": PARTITIONS, "window": 1000, "linger_ms": 5,
            "set": ["enable.idempotence=true"]}
    each: dict[str, Any] = {"transaction": 1}
    with kontiki(3) as servers:
        turns = warm_turns(bench, TURNS, {
            "light": (servers.load, light), "light, transaction": (servers.load, light | each),
            "alone": (servers.load, alone), "transaction": (servers.load, alone | each),
            "many": (servers.load, many),
            "many, transaction": (servers.load, {**many, "transaction": bench.count(1000)})})
    rates = {side: turns.median(side, rate) for side in turns.runs}

    def beside_alone(name: str, side: str, plain: str, at_most: float | None = None) -> Row:
        return Row(name, 1e6 / rates[side], "us", 1e6 / rates[plain], "the message alone", at_most=at_most)

    return turns.add_to(Result([
        beside_alone("of 1 message, without a library", "light, transaction", "light", at_most=4),
        beside_alone("of 1 message, with librdkafka", "transaction", "alone", at_most=4),
        Row("of 1,000 messages, messages", rates["many, transaction"], "1/s", rates["many"],
            "as many under way, without transactions")]))


def tls(bench: Any) -> Result:
    """1 KiB messages into three brokers, many and one at a time, with TLS everywhere and a login; and without."""
    alone: dict[str, Any] = {"topic": "one", "window": 1}
    full = {"topic": "many", "no_create": True, "partitions": PARTITIONS}
    large = {**full, "producers": 2 * PARTITIONS, "batch": bench.count(250)}
    many = {**full, "window": bench.count(50_000), "linger_ms": 5}
    with kontiki(3) as plain:
        plain.create_topic("many", PARTITIONS, **KEPT)
        with locked_kontiki(3) as locked:
            locked.create_topic("many", PARTITIONS, **KEPT)
            turns = warm_turns(bench, TURNS, {
                "plain, large": (plain.light, large), "TLS, large": (locked.light, large),
                "plain, many": (plain.load, many), "TLS, many": (locked.load, many),
                "plain, alone": (plain.load, alone), "TLS, alone": (locked.load, alone)})

    def without(side: str, figure: Callable[[Run], float]) -> tuple[float, str]:
        return turns.median(f"plain, {side}", figure), "without TLS"

    def rows_of(name: str, side: str) -> list[Row]:
        return [Row(f"{name}, messages", turns.median(f"TLS, {side}", rate), "1/s", *without(side, rate), at_least=0.8),
                Row(f"{name}, CPU of brokers", turns.median(f"TLS, {side}", brokers_us), "us/message",
                    *without(side, brokers_us), at_most=1.4)]

    # The leader decrypts a byte and encrypts it twice, and each follower decrypts it.
    added = call("tls", "--seconds", min(BARE_SECONDS, bench.seconds))
    added_us = (2 * added["send_cpu_ns_per_byte"] + 3 * added["receive_cpu_ns_per_byte"]) * KIB / 1000
    plain_us = without("large", brokers_us)
    return turns.add_to(Result([
        Row("one at a time, median", turns.median("TLS, alone", median_us), "us", *without("alone", median_us)),
        *rows_of("batches of 250 KiB without a library", "large"),
        Row("  if TLS cost only as much as in a bare stream", plain_us[0] + added_us, "us/message", *plain_us),
        *rows_of("with librdkafka", "many")]))
