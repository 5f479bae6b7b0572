"""The cost of healing: while it copies, while it plans, and in an idle cluster."""
import os
import time
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any

from rig import Kontiki, call, kontiki, wait_until
from scenarios import Result, Row, Run
from scenarios.cluster import create
from scenarios.producing import KIB, PARTITIONS
from scenarios.sides import KEPT, rate, without_plots
from turns import take_turns

ROUNDS = 3
MOVE_BYTES_PER_SECOND = 20 << 20  # of each of the three brokers that are left
OLD_MESSAGES = 1_000_000  # the dead broker has three quarters of them, so the copying takes 12 s
TURN_SECONDS_MAX = 6
BY_ITSELF, BY_HAND = "healing", "`cluster spread` by hand"


def while_copying(bench: Any, side: str) -> Run:
    """Kills the fourth broker of a new cluster, and loads the other three from the start of the moves on."""
    heal_after = ("1s" if bench.tiny else "5s") if side == BY_ITSELF else "0"
    move_rate = 64 * KIB if bench.tiny else MOVE_BYTES_PER_SECOND
    options = ("--heal-after", heal_after, "--balance", "false", "--move-bytes-per-second", str(move_rate))
    with kontiki(3, *options) as servers:
        host = servers.host
        servers.create_topic("live", PARTITIONS, **KEPT)
        fourth, = host.join(servers.brokers, 4, options=options)
        host.wait_for_brokers(servers.brokers, 4)
        servers.create_topic("old", PARTITIONS)
        load = partial(servers.load, no_create=True, partitions=PARTITIONS, size=KIB, window=bench.count(20_000),
                       linger_ms=5)
        load(topic="old", messages=bench.count(OLD_MESSAGES), warmup=0, seconds=300)
        fourth.kill()
        if side == BY_HAND:
            host.kontiki("cluster", "spread", "--without", "4", "-b", servers.addresses)

        def moves() -> Any:
            return host.look_up(servers.brokers, "cluster")["reassignments"]
        wait_until("the moves have begun", moves, 60)
        run: Run = load(topic="live", warmup=bench.warmup(1), seconds=min(TURN_SECONDS_MAX, bench.seconds))
        if not moves() and not bench.tiny:
            raise RuntimeError(f"{side}: the copying ended before the measurement")
        return run


def healing(bench: Any) -> Result:
    """Producers while a dead broker's replicas are made anew: by healing, and by `cluster spread --without`."""
    turns = take_turns(bench, ROUNDS, {side: partial(while_copying, bench, side) for side in (BY_ITSELF, BY_HAND)})
    return without_plots(turns, [Row("messages while healing copies", turns.median(BY_ITSELF, rate), "1/s",
                                     turns.median(BY_HAND, rate), f"the same with {BY_HAND}", at_least=0.8)])


def planning(bench: Any) -> Result:
    """One round of planning for 100,000 partitions on six brokers, beside one for 10,000."""
    result = Result()
    few, many = bench.count(10_000), bench.count(100_000)
    for case, flags in (("a lost broker", []), ("a new broker", ["--balance"])):
        small, large = (call("planning", "--partitions", count, *flags) for count in (few, many))
        result.notes[case] = {few: small, many: large}
        result.rows += [Row(f"{many} partitions, {case}: the longest pause of a shard", large["longest_step_ms"], "ms",
                            at_most=50),
                        Row(f"{many} partitions, {case}: the round", large["round_ms"], "ms", small["round_ms"],
                            f"the same for {few} partitions", at_most=12)]
    return result


def busy_seconds(servers: Kontiki) -> float:
    """Exact, unlike the count of ticks."""
    threads = [stat for pid in servers.pids for stat in Path(f"/proc/{pid}/task").glob("*/schedstat")]
    return sum(int(stat.read_text().split()[0]) for stat in threads) / 1e9


def idle_beside(bench: Any) -> Result:
    """The CPU of three idle brokers beside three of the binary $KONTIKI_OTHER; without it, beside themselves."""
    other_name = os.environ.get("KONTIKI_OTHER_NAME", "the other build")
    with ExitStack() as stack:
        # From a minute on, these brokers plan as often as those that have run for the default of 15 minutes.
        pairs = {count: (stack.enter_context(kontiki(3, "--heal-after", "1m")),
                         stack.enter_context(kontiki(3, binary=os.environ.get("KONTIKI_OTHER"))))
                 for count in (PARTITIONS, bench.count(1000), bench.count(10_000))}
        for count, pair in pairs.items():
            for servers in pair:
                create(servers, "idle", count)
        bench.settle(60)
        before = {count: [busy_seconds(servers) for servers in pair] for count, pair in pairs.items()}
        began = time.monotonic()
        time.sleep(bench.seconds * (1 if bench.tiny else 7))
        elapsed = time.monotonic() - began
        rows = []
        for count, pair in pairs.items():
            ours, other = ((busy_seconds(servers) - at) / elapsed * 100 for servers, at in zip(pair, before[count]))
            rows.append(Row(f"{count} x 3, CPU of all brokers", ours, "% of a core", other, other_name,
                            at_most=1.05 if count == bench.count(1000) else 1.1))
    return Result(rows)
