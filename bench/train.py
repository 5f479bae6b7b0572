#!/usr/bin/env python3
"""The training of `make tuned`: three brokers on 127.0.0.1 take the usual loads and count their branches and calls.

Usage: train.py TRAINING_FOLDER TUNED_FOLDER
"""
import shutil
import sys
from pathlib import Path
from typing import Any

import rig

PARTITIONS = 12
# Each load ends after its messages, so the weights of the loads are the same on every machine.
BOUNDS = {"warmup": 0, "seconds": 60, "no_create": True}
LIGHT_LOADS: list[dict[str, Any]] = [
    {"partitions": 1, "size": 100, "messages": 15_000},
    {"partitions": PARTITIONS, "size": 100, "messages": 50, "producers": 200},
    {"partitions": PARTITIONS, "size": 1024, "messages": 1500, "producers": 24, "batch": 15},
    {"partitions": PARTITIONS, "size": 1024, "messages": 5000, "producers": 12, "batch": 250, "consumers": 12},
    {"partitions": 1, "size": 100, "messages": 2000, "batch": 10, "consumers": 20},
]
LIBRDKAFKA_LOADS: list[dict[str, Any]] = [
    {"partitions": 1, "size": 1024, "messages": 1500, "window": 1, "consumers": 1},
    {"partitions": PARTITIONS, "size": 100, "messages": 50_000, "window": 5000, "linger_ms": 5, "consumers": 1},
    {"partitions": 1, "size": 100, "messages": 300, "transaction": 1},
    {"partitions": 1, "size": 1024, "messages": 1000, "window": 1, "rounds": True, "consumers": 1, "take": 1},
]
HTTP_LOAD: dict[str, Any] = {"partitions": PARTITIONS, "size": 1024, "messages": 20_000, "window": 2000}
JOB_LOADS: list[dict[str, Any]] = [
    {"messages": 1500, "window": 1, "rounds": True, "consumers": 1, "take": 1, "set": ["batch=1"]},
    {"messages": 6000, "window": 32, "consumers": 32, "take": 1, "set": ["batch=1"]},
    {"messages": 30_000, "window": 200, "consumers": 2, "take": 50, "set": ["batch=50"]},
    {"messages": 3000, "window": 30, "consumers": 6, "take": 10, "driver": "sqs",
     "set": ["batch=10", "key=any", "secret=any"]},
]


def train(broker: Path) -> None:
    with rig.kontiki(3, binary=str(broker)) as servers:
        servers.wait_for_queues()
        runs = [*((servers.light, load) for load in LIGHT_LOADS), *((servers.load, load) for load in LIBRDKAFKA_LOADS),
                (servers.load_by_http, HTTP_LOAD)]
        for number, (run, load) in enumerate(runs):
            topic = f"training-{number}"
            servers.create_topic(topic, load["partitions"])
            if not run(topic=topic, **BOUNDS, **load)["produced"]["messages"]:
                raise RuntimeError(f"no message was acknowledged in the load {load}")
        for number, load in enumerate(JOB_LOADS):
            queue = f"jobs-{number}"
            servers.create_queue(queue)
            if not servers.load_by_http(topic=queue, size=100, **BOUNDS, **load)["consumed"]["messages"]:
                raise RuntimeError(f"no job was taken in the load {load}")
        for one in servers.brokers:
            if (code := one.stop()) != 0:
                raise RuntimeError(f"broker {one.node_id} ended with code {code}")


def is_trained(training: Path, stamp: Path) -> bool:
    """A new commit alone changes the program, but none of its libraries."""
    inputs = [*training.glob("lib/*.a"), Path(__file__)]
    return stamp.exists() and all(one.stat().st_mtime_ns <= stamp.stat().st_mtime_ns for one in inputs)


def remove_counts(folder: Path) -> None:
    for counts in folder.rglob("*.gcda"):
        counts.unlink()


def move_counts(training: Path, tuned: Path) -> None:
    """GCC writes and reads the counts of an object file beside that file."""
    written = list(training.rglob("*.gcda"))
    if not written:
        raise RuntimeError(f"the brokers wrote no counts into {training}")
    remove_counts(tuned)
    for counts in written:
        place = tuned / counts.relative_to(training)
        place.parent.mkdir(parents=True, exist_ok=True)
        shutil.move(counts, place)


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    training, tuned = (Path(word).resolve() for word in sys.argv[1:])
    stamp = tuned / "trained"
    if is_trained(training, stamp):
        return
    print("train.py: three brokers take load on 127.0.0.1 for about a minute", flush=True)
    stamp.unlink(missing_ok=True)
    remove_counts(training)
    rig.use_folder(training / "data")
    try:
        train(training / "kontiki")
        move_counts(training, tuned)
    except (AssertionError, OSError, RuntimeError) as error:
        sys.exit(f"train.py: the training failed: {error}\nGive make the option BUILD=release to build without it.")
    stamp.touch()


if __name__ == "__main__":
    main()
