"""The relay of Django's outbox."""
import json
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from peers import postgres
from rig import ROOT, kontiki
from scenarios import Result, Row


def outbox(bench: Any) -> Result:
    """One relay empties Django's outbox on PostgreSQL, in turns with add_many of the same jobs."""
    result = Result()
    python = subprocess.check_output([sys.executable, "-B", ROOT / "tools/framework_python.py"], text=True).strip()
    with kontiki(1) as ours, tempfile.TemporaryDirectory() as folder, postgres.Postgres(Path(folder, "1")) as database:
        lines = subprocess.check_output([python, "-B", "-P", ROOT / "bench/outbox_relay.py", ours.brokers[0].http,
                                         database.servers, str(bench.count(50_000)), str(bench.repeats(5))], text=True)
    relayed, added = map(statistics.median, zip(*map(json.loads, lines.splitlines())))
    result.rows.append(Row("Django's outbox: relayed jobs", relayed, "1/s", added, "add_many", at_least=0.5))
    return result
