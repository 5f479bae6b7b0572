"""Backups to rclone's S3 server, which shares the machine with the brokers and the clients."""
import json
import os
import random
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from rig import Kontiki, die_with_parent, kontiki
from scenarios import Result, Row
from scenarios.builds import rows_of
from scenarios.many_queues import run
from turns import order_in_round

# rig has made these importable.
from _bucket import KEY, PLACE, SECRET
from _s3_servers import rclone

ORDERS = 100_000
COPIES = 4


@contextmanager
def local_bucket() -> Iterator[tuple[Path, list[str]]]:
    """Gives a scratch folder, and the flags that lead to the server."""
    with tempfile.TemporaryDirectory() as name, rclone(Path(name)) as server:
        Path(name, "keys").write_text(f"[default]\naws_access_key_id={KEY}\naws_secret_access_key={SECRET}\n")
        yield Path(name), ["--bucket-endpoint", server.url, "--bucket-keys", f"{name}/keys"]


def write_orders(path: Path, count: int) -> None:
    """Each has about 300 bytes of JSON, with random ids."""
    chance = random.Random(1)
    with path.open("w") as lines:
        for number in range(count):
            items = [{"sku": chance.randrange(10**5), "count": chance.randrange(9), "cents": chance.randrange(10**4)}
                     for _ in range(4)]
            print(json.dumps({"id": chance.randbytes(16).hex(), "number": number, "state": "paid", "items": items,
                              "email": f"user{chance.randrange(10**6)}@example.com"}), file=lines)


def fill(servers: Kontiki, lines: Path, copies: int, *flags: str) -> None:
    servers.create_topic("old", 3)
    for _ in range(copies):
        run(servers, "produce", "old", "-f", str(lines), *flags)


def back_up(servers: Kontiki, messages: int, *place: str) -> tuple[float, float]:
    """Returns the messages a second, and the command's peak of resident memory in MiB."""
    began = time.monotonic()
    with subprocess.Popen([os.environ["KONTIKI"], "backup", *place, "--json", "-b", servers.addresses],
                          stdout=subprocess.PIPE, text=True, preexec_fn=die_with_parent) as process:
        said = "".join(process.stdout or ())
        _, status, used = os.wait4(process.pid, 0)
    if status != 0 or json.loads(said)["messages"] != messages:
        raise RuntimeError(f"the backup should have {messages} messages: {said}")
    return messages / (time.monotonic() - began), used.ru_maxrss / 1024


def bucket(bench: Any) -> Result:
    """A backup to a bucket beside one to a folder."""
    count = bench.count(ORDERS)
    rates: dict[bool, list[float]] = {True: [], False: []}
    with local_bucket() as (folder, flags):
        write_orders(folder / "orders", count)
        with kontiki(1) as servers:
            fill(servers, folder / "orders", COPIES)
            for number in range(bench.repeats(5)):
                for is_bucket in order_in_round(number, list(rates)):
                    place = [PLACE, *flags] if is_bucket else [f"{folder}/plain"]
                    rates[is_bucket].append(back_up(servers, COPIES * count, *place)[0])
                shutil.rmtree(folder / "plain")
    return Result(rows=rows_of("messages of 300 bytes, saved in a bucket", "1/s", rates[True], rates[False],
                               "in a folder", at_least=0.8))


def bucket_memory(bench: Any) -> Result:
    """The memory of a backup of 10 GB to a bucket. The messages compress well, so that a small disk has room."""
    count, copies, size = bench.count(10_000), 100, 10_000
    with local_bucket() as (folder, flags), kontiki(1) as servers:
        with open(folder / "lines", "w") as lines:
            lines.writelines(os.urandom(50).hex().ljust(size, "x") + "\n" for _ in range(count))
        fill(servers, folder / "lines", copies, "--compression", "lz4")
        peak = back_up(servers, count * copies, PLACE, *flags)[1]
    what = f"peak memory of `kontiki backup`, for {count * copies * size / 1e9:g} GB in messages of 10 kB"
    return Result(rows=[Row(what, peak, "MiB", at_most=256)])
