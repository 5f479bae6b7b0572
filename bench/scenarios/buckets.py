"""Backups to rclone's S3 server, which shares the machine with the brokers and the clients."""
import json
import os
import random
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any

from rig import Kontiki, die_with_parent, kontiki
from scenarios import Result, Row, Run
from scenarios.builds import rows_of
from scenarios.many_queues import run
from turns import order_in_round, take_turns

# rig has made these importable.
from _bucket import KEY, PLACE, SECRET
from _s3_servers import rclone

MIB = 1 << 20
ORDERS = 100_000
COPIES = 4


@contextmanager
def local_bucket() -> Iterator[tuple[Path, int, list[str]]]:
    """Gives a scratch folder, the server's process, and the flags that lead to it."""
    with tempfile.TemporaryDirectory() as name, rclone(Path(name)) as server:
        Path(name, "keys").write_text(f"[default]\naws_access_key_id={KEY}\naws_secret_access_key={SECRET}\n")
        yield Path(name), server.pid, ["--bucket-endpoint", server.url, "--bucket-keys", f"{name}/keys"]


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
    with subprocess.Popen([os.environ["KONTIKI"], "backup", *place, "--records", "--json", "-b", servers.addresses],
                          stdout=subprocess.PIPE, text=True, preexec_fn=die_with_parent) as process:
        said = "".join(process.stdout or ())
        _, status, used = os.wait4(process.pid, 0)
    if status != 0 or json.loads(said)["messages"] != messages:
        raise RuntimeError(f"the backup should have {messages} messages: {said}")
    return messages / (time.monotonic() - began), used.ru_maxrss / 1024


def received_bytes(pid: int) -> int:
    """The server writes each byte that it gets to a file."""
    return int(Path(f"/proc/{pid}/io").read_text().split("wchar:")[1].split()[0])


def produce(servers: Kontiki, bench: Any, pid: int, is_backing_up: bool) -> Run:
    """One backup follows the other. While the server is stopped, the present one waits for it."""
    os.kill(pid, signal.SIGCONT if is_backing_up else signal.SIGSTOP)
    began, before = time.monotonic(), received_bytes(pid)
    done: Run = servers.load(topic="hot", no_create=True, partitions=12, size=1024, window=20_000, linger_ms=5,
                             warmup=bench.warmup(0.5), seconds=min(bench.seconds, 3))
    return {**done, "uploaded": (received_bytes(pid) - before) / (time.monotonic() - began)}


def bucket(bench: Any) -> Result:
    """A backup to a bucket beside one to a folder."""
    count = bench.count(ORDERS)
    rates: dict[bool, list[float]] = {True: [], False: []}
    with local_bucket() as (folder, _, flags):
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


def scheduled_backup(bench: Any) -> Result:
    """Producers at full speed on three brokers, one of which makes a backup to a bucket."""
    with local_bucket() as (folder, pid, flags):
        write_orders(folder / "orders", bench.count(ORDERS))
        with kontiki(3, "--backup-to", PLACE, "--backup-every", "1s", "--backup-keep", "1", *flags) as servers:
            fill(servers, folder / "orders", COPIES)
            servers.create_topic("hot", 12, retention_bytes=32 * MIB, segment_bytes=32 * MIB)
            turns = take_turns(bench, 5, {"with a backup": partial(produce, servers, bench, pid, True),
                                          "without one": partial(produce, servers, bench, pid, False)})
    beside, alone = ([one["produced"]["bytes_per_second"] / 1e6 for one in runs] for runs in turns.runs.values())
    return turns.add_to(Result(rows=[
        *rows_of("producers beside a scheduled backup", "MB/s", beside, alone, "without one", at_least=0.9),
        Row("its upload meanwhile", turns.median("with a backup", lambda one: one["uploaded"] / 1e6), "MB/s")]))


def bucket_memory(bench: Any) -> Result:
    """The memory of a backup of 10 GB to a bucket. The messages compress well, so that a small disk has room."""
    count, copies, size = bench.count(10_000), 100, 10_000
    with local_bucket() as (folder, _, flags), kontiki(1) as servers:
        with open(folder / "lines", "w") as lines:
            lines.writelines(os.urandom(50).hex().ljust(size, "x") + "\n" for _ in range(count))
        fill(servers, folder / "lines", copies, "--compression", "lz4")
        peak = back_up(servers, count * copies, PLACE, *flags)[1]
    what = f"peak memory of `kontiki backup`, for {count * copies * size / 1e9:g} GB in messages of 10 kB"
    return Result(rows=[Row(what, peak, "MiB", at_most=256)])
