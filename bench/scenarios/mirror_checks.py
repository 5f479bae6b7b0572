"""The time of `mirror check`. Each cluster is one broker."""
import json
import time
from typing import Any

from rig import kontiki
from scenarios import Result, Row
from scenarios.cluster import create
from scenarios.mirroring import command

TOPICS = 10


def mirror_check(bench: Any) -> Result:
    """`mirror check` of 1,000 partitions in ten topics, and of 500 groups that each read one topic."""
    partitions, groups = max(1, bench.count(1000) // TOPICS), bench.count(500)
    result = Result()
    with kontiki(1) as source, kontiki(1) as target:
        for number in range(TOPICS):
            create(source, f"team-{number}", partitions)
        for number in range(groups):
            command(source, "group", "reset-offsets", f"group-{number}", "-t", f"team-{number % TOPICS}", "--to-latest")
        command(target, "mirror", "create", "old", "--from", source.addresses)
        times = []
        for _ in range(1 if bench.tiny else 5):
            began = time.monotonic()
            lines = json.loads(command(target, "mirror", "check", "old", "--json"))["lines"]
            times.append(time.monotonic() - began)
            if sum(one["verdict"] == "ok" and one["kind"] == "group" for one in lines) != groups:
                raise RuntimeError(f"the check does not list {groups} groups")
    result.rows.append(Row(f"the slowest check of {partitions * TOPICS} partitions and {groups} groups", max(times),
                           "s", at_most=5))
    return result
