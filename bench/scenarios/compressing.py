"""Brokers that compress what producers send without compression."""
import statistics
from typing import Any

from field import Load
from peers.contenders import KAFKA, KONTIKI, Contender
from scenarios import Result, Row
from scenarios.peers import compare

JSON = Load("compression", "JSON in batches of 16 KB with compression.type=zstd; 96 connections", 1, producers=96,
            size=200, batch=75, codec="zstd")


def bytes_per_message(result: Result, contender: Contender) -> float | None:
    """None if it was left out. Each turn has a new topic."""
    turns = [run["stored_bytes"] / run["produced"]["messages_in_all"] for name, run in result.runs.items()
             if name.startswith(f"{JSON.name}, {contender.name}, ")]
    return float(statistics.median(turns)) if turns else None


def compression(bench: Any) -> Result:
    """JSON that the brokers compress with zstd, beside Kafka with the same setting: the rate and the stored bytes."""
    result = compare(bench, [JSON], [KAFKA])
    ours, kafkas = (bytes_per_message(result, one) for one in (KONTIKI, KAFKA))
    assert ours is not None
    result.rows.append(Row(f"stored bytes for a message of {JSON.size}", ours, "bytes"))
    if kafkas:
        result.rows.append(Row(f"  to {KAFKA.name}", ours, "bytes", kafkas, at_most=1.1))
    # The figures get the rows, since the table of a comparison has no place for bytes.
    result.comparison, result.has_turns = {}, True
    return result
