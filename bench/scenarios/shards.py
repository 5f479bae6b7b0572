"""The cost of more shards, counted and not timed: a machine with two cores can then answer for 32.

Valgrind's callgrind runs one broker, and counts its instructions outside the kernel and its calls of Mailbox::put().
"""
import re
import shutil
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Callable, Iterator

from rig import Brokers, Kontiki
from scenarios import Result, Row, checked

SHARDS = (1, 2, 8, 32)
PARTITIONS = 64
MANY_PARTITIONS = 1024
SETTLE_SECONDS = 5
REQUESTS = 100  # of each connection
START_SECONDS = 120
PUT_CALLS = re.compile(r"^cfn=kontiki::posix::Mailbox::put\(.*\ncalls=(\d+)", re.MULTILINE)


@dataclass
class Count:
    instructions: float = 0
    messages: float = 0


def read_dump(text: str) -> Count:
    """The counts of one thread. The disk's threads post to shards, too, but run no code of the broker."""
    totals = re.search(r"^totals: (\d+)", text, re.MULTILINE)
    is_shard = "fn=kontiki::broker::" in text or "fn=kontiki::multiraft::" in text
    return Count(int(totals.group(1)) if totals else 0, sum(map(int, PUT_CALLS.findall(text))) if is_shard else 0)


def counted(servers: Kontiki, work: Callable[[], float]) -> Count:
    """`work` returns its number of units. The counts are for one unit."""
    def control(flag: str) -> None:
        subprocess.run(["callgrind_control", flag, str(servers.pids[0])], capture_output=True, check=True)

    control("--zero")
    units = work()
    control("--dump")
    total = Count()
    for path in Path(servers.host.folder).glob("callgrind.*-*"):
        count = read_dump(path.read_text())
        total.instructions += count.instructions / units
        total.messages += count.messages / units
        path.unlink()
    if not total.instructions:
        raise RuntimeError("callgrind_control made no dump of the broker")
    return total


def works(servers: Kontiki, bench: Any, shard_count: int) -> dict[str, Callable[[], float]]:
    def create(name: str, partitions: int) -> float:
        servers.create_topic(name, partitions)
        return partitions

    def produce(window: int, connections: int = PARTITIONS) -> float:
        """Each connection has a partition of its own. The requests in all are always as many."""
        run = servers.light(topic="counted", no_create=True, partitions=connections, producers=connections, size=100,
                            messages=bench.count(REQUESTS * PARTITIONS // connections), window=window, warmup=0,
                            seconds=START_SECONDS)
        return float(checked(run)["produced"]["messages_in_all"])

    def follow() -> float:
        """One librdkafka consumer asks for all partitions in each request."""
        run = servers.load(topic="counted", no_create=True, partitions=PARTITIONS, consumers=1, rounds=True, window=1,
                           size=100, messages=bench.count(REQUESTS), warmup=0, seconds=START_SECONDS)
        return float(checked(run)["produced"]["messages_in_all"])

    def rest() -> float:
        seconds = bench.warmup(3)
        time.sleep(seconds)
        return float(seconds)

    return {f"a new partition of {PARTITIONS}": lambda: create("counted", PARTITIONS),
            "a request, one under way on each connection": lambda: produce(1),
            "a request, four under way on each connection": lambda: produce(4),
            "a request, two connections for each shard": lambda: produce(1, 2 * shard_count),
            "a message to a waiting consumer of all partitions": follow,
            "an idle second": rest,
            f"a new partition of {MANY_PARTITIONS:,}": lambda: create("many", bench.count(MANY_PARTITIONS))}


def count_with(shard_count: int, bench: Any) -> dict[str, Count]:
    host = Brokers()
    try:
        broker, = host.make_brokers(1, options=["--shards", str(shard_count)])
        broker.run_in = ["valgrind", "--tool=callgrind", "--separate-threads=yes", "--compress-strings=no",
                         f"--callgrind-out-file={host.folder}/callgrind"]
        broker.start()
        broker.wait_ready(START_SECONDS)
        servers = Kontiki(host, [broker])
        # Each shard gives its WAL its room once, after its first write. That is a cost of the start.
        servers.create_topic("first", shard_count)
        time.sleep(bench.warmup(SETTLE_SECONDS))
        servers.host.kontiki("topic", "delete", "first", "--yes", "-b", servers.addresses)
        counts = {name: counted(servers, work) for name, work in works(servers, bench, shard_count).items()}
        if shard_count > 1 and not any(count.messages for count in counts.values()):
            raise RuntimeError("callgrind saw no call of Mailbox::put(); the broker needs its symbols and that call")
        return counts
    finally:
        host.remove()


def rows_of(counts: dict[int, dict[str, Count]]) -> Iterator[Row]:
    for name, with_one in counts[1].items():
        for number, its in counts.items():
            yield Row(f"{name}, {number} shard{'s' if number > 1 else ''}", its[name].instructions, "instructions",
                      with_one.instructions if number > 1 else None, "with one shard" if number > 1 else "")
            if number > 1:
                yield Row("  messages between shards", its[name].messages, "messages")


def shards(bench: Any) -> Result:
    """Instructions, and messages between shards, for each unit of work with 1, 2, 8 and 32 shards."""
    if not shutil.which("valgrind"):
        raise RuntimeError("valgrind is not installed (./setup.sh test)")
    return Result(list(rows_of({number: count_with(number, bench) for number in SHARDS[:2 if bench.tiny else None]})))
