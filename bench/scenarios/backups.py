"""The rate of `kontiki backup`."""
import json
import os
import subprocess
import tempfile
import time
from typing import Any

from rig import kontiki
from scenarios import Result
from scenarios.builds import rows_of
from scenarios.many_queues import run


def backup(bench: Any) -> Result:
    """A backup of a topic, a compacted topic and a queue, beside the binary $KONTIKI_OTHER or else beside itself."""
    count, turns = (100, 1) if bench.tiny else (100_000, 9)
    with kontiki(1) as servers, tempfile.NamedTemporaryFile("w") as lines:
        lines.writelines(f"{number}:{'x' * 300}\n" for number in range(count))
        lines.flush()
        run(servers, "topic", "create", "events", "-p", "3")
        run(servers, "topic", "create", "users", "--set", "cleanup.policy=compact")
        run(servers, "queue", "create", "jobs")
        for topic in "events", "users", "jobs":
            run(servers, "produce", topic, "-K", ":", "-f", lines.name)
        own = servers.brokers[0].command()[0]
        rates = [rate_of(binary, servers.addresses, 3 * count)
                 for _ in range(turns) for binary in (own, os.environ.get("KONTIKI_OTHER", own))]
    return Result(rows=rows_of("saved messages of 300 bytes", "1/s", rates[::2], rates[1::2],
                               os.environ.get("KONTIKI_OTHER_NAME", "the other build"), at_least=0.9))


def rate_of(binary: str, addresses: str, messages: int) -> float:
    with tempfile.TemporaryDirectory() as folder:
        start = time.monotonic()
        said = subprocess.check_output([binary, "backup", folder, "--records", "--json", "-b", addresses], timeout=600)
        seconds = time.monotonic() - start
    if json.loads(said)["messages"] != messages:
        raise RuntimeError(f"the backup should have {messages} messages: {said.decode()}")
    return messages / seconds
