"""What TLS and transactions cost beside Kontiki's plain mode. Both sides take turns on warm brokers."""
import statistics
from dataclasses import dataclass
from typing import Any, Callable

from bare_work import cipher_us
from rig import bare_kafka, kontiki, locked_kontiki
from scenarios import Result, Row, Run, brokers_of, checked, cpu_us_per_message
from scenarios.over_http import KEPT, TURN_SECONDS
from scenarios.producing import KIB, PARTITIONS

TURNS = 7
WARMING_TURNS = 2


@dataclass
class Turns:
    """The runs of each side."""

    runs: dict[str, list[Run]]

    def median(self, side: str, figure: Callable[[Run], float]) -> float:
        return statistics.median(map(figure, self.runs[side]))

    def named(self) -> dict[str, Run]:
        return {f"{side}, turn {turn}": run for side, runs in self.runs.items() for turn, run in enumerate(runs, 1)}


def take_turns(bench: Any, sides: dict[str, tuple[Any, dict[str, Any]]]) -> Turns:
    """`sides` has the servers and the load of each side. The first turns warm the servers, and are left out."""
    times = {"size": KIB, "warmup": bench.warmup(0.5), "seconds": min(TURN_SECONDS, bench.seconds)}
    counted = bench.repeats(TURNS)
    turns = [{side: checked(servers.load(**times, **load)) for side, (servers, load) in sides.items()}
             for _ in range(counted + (0 if bench.tiny else WARMING_TURNS))]
    return Turns({side: [turn[side] for turn in turns[-counted:]] for side in sides})


def rate(run: Run) -> float:
    return float(run["produced"]["messages_per_second"])


def median_us(run: Run) -> float:
    return float(run["produced"]["latency_us"]["p50"])


def brokers_us(run: Run) -> float:
    return float(cpu_us_per_message(run, brokers_of(run)))


def transactions(bench: Any) -> Result:
    """1 KiB messages into three brokers, in transactions of one and of 1,000; and the same without."""
    alone: dict[str, Any] = {"topic": "one", "window": 1}
    light = {**alone, "driver": "requests"}
    many = {"topic": "many", "partitions": PARTITIONS, "window": 1000, "linger_ms": 5,
            "set": ["enable.idempotence=true"]}
    with kontiki(3) as servers, bare_kafka() as bare:
        turns = take_turns(bench, {
            "light": (servers, light), "light, transaction": (servers, {**light, "transaction": 1}),
            "alone": (servers, alone), "transaction": (servers, {**alone, "transaction": 1}),
            "bare program, transaction": (bare, {**alone, "transaction": 1}),
            "many": (servers, many), "many, transaction": (servers, {**many, "transaction": bench.count(1000)})})
    rates = {side: turns.median(side, rate) for side in turns.runs}

    def beside_alone(name: str, side: str, plain: str, at_most: float | None = None) -> Row:
        return Row(name, 1e6 / rates[side], "us", 1e6 / rates[plain], "the message alone", at_most=at_most)

    return Result([beside_alone("of 1 message, without a library", "light, transaction", "light", at_most=4),
                   beside_alone("of 1 message, with librdkafka", "transaction", "alone", at_most=4),
                   beside_alone("  a bare program that replicates the message and the end", "bare program, transaction",
                                "alone"),
                   Row("of 1,000 messages, messages", rates["many, transaction"], "1/s", rates["many"],
                       "as many under way, without transactions")], turns.named())


def tls(bench: Any) -> Result:
    """1 KiB messages into three brokers, many and one at a time, with TLS everywhere and a login; and without."""
    alone: dict[str, Any] = {"topic": "one", "window": 1}
    many = {"topic": "many", "no_create": True, "partitions": PARTITIONS, "window": bench.count(50_000), "linger_ms": 5}
    with kontiki(3) as plain:
        plain.create_topic("many", PARTITIONS, **KEPT)
        with locked_kontiki(3) as locked:
            locked.create_topic("many", PARTITIONS, **KEPT)
            turns = take_turns(bench, {"plain, many": (plain, many), "TLS, many": (locked, many),
                                       "plain, alone": (plain, alone), "TLS, alone": (locked, alone)})

    def without(side: str, figure: Callable[[Run], float]) -> tuple[float, str]:
        return turns.median(f"plain, {side}", figure), "without TLS"

    # The leader decrypts a byte and encrypts it twice, and each follower decrypts it. The client encrypts it once more.
    cipher = cipher_us(KIB)
    all_us = turns.median("plain, many", lambda run: cpu_us_per_message(run, range(len(run["processes"]))))
    plain_rate, plain_us = without("many", rate), without("many", brokers_us)
    only_cipher = "  if only the time of `openssl speed` came on top"
    return Result([
        Row("one at a time, median", turns.median("TLS, alone", median_us), "us", *without("alone", median_us)),
        Row("many, messages", turns.median("TLS, many", rate), "1/s", *plain_rate, at_least=0.8),
        Row(only_cipher, plain_rate[0] * all_us / (all_us + 6 * cipher), "1/s", *plain_rate),
        Row("many, CPU of brokers", turns.median("TLS, many", brokers_us), "us/message", *plain_us, at_most=1.4),
        Row(only_cipher, plain_us[0] + 5 * cipher, "us/message", *plain_us)], turns.named())
