"""Kontiki beside RabbitMQ, Redis and a bare program, each with the client library that its users have."""
import statistics
import tempfile
from contextlib import ExitStack, contextmanager

import machine
import rig
from peers.contenders import KONTIKI, RABBITMQ, REDIS
from scenarios import Result, Row, available, checked

SIZE = 1024
RATE = 1000
TURNS = 15  # of Kontiki, the peers and the bare program: a minute of noise is to meet all
QUIET_TURNS = 5  # of them count, for each: those in which the hypervisor gave the least CPU to others
TURN_SECONDS = 2
LATENCY_LOADS = {"one at a time": {"window": 1}, f"{RATE}/s": {"rate": RATE, "window": 10 * RATE}}

BARE = {"one at a time": "one_at_a_time_us", f"{RATE}/s": "at_rate_us"}  # the same of the bare program
BARE_NAME = "a bare program that only replicates"


def load(bench, contender, servers, topic, seconds, **options):
    return checked(servers.load(topic=topic, size=SIZE, set=contender.set, seconds=seconds,
                                warmup=bench.warmup(min(2, seconds / 2)), **options))


@contextmanager
def warm_servers(bench, contender):
    """The contender's servers, once they have done what their start left to do."""
    with contender.servers() as servers:
        bench.settle()
        yield servers


def take_turns(bench, contenders, result):
    """The p99 of each by load, and that of a bare program that only replicates: medians of quiet turns while all run."""
    turns = {}
    seconds = min(TURN_SECONDS, bench.seconds)

    def count(name, what, latency_us, stolen):
        turns.setdefault((name, what), []).append((stolen, latency_us["p99"]))

    with ExitStack() as running:
        servers = [running.enter_context(warm_servers(bench, one)) for one in contenders]
        for turn in range(bench.repeats(TURNS)):
            begin = machine.cpu_ticks()
            bare = rig.call("replicated", "--folder", tempfile.gettempdir(), "--seconds", seconds)
            stolen = machine.stolen_share(begin)
            for what, options in LATENCY_LOADS.items():
                count(BARE_NAME, what, bare[BARE[what]], stolen)
                for one, its in zip(contenders, servers):
                    begin = machine.cpu_ticks()
                    run = load(bench, one, its, "single", seconds, **options)
                    count(one.name, what, run["produced"]["latency_us"], machine.stolen_share(begin))
                    result.runs[f"{one.name}, {what}, turn {turn + 1}"] = run
    quiet = {key: sorted(values)[:QUIET_TURNS] for key, values in turns.items()}
    result.notes["stolen in the turns that count"] = max(stolen for values in quiet.values() for stolen, _ in values)
    return {key: statistics.median(p99 for _, p99 in values) for key, values in quiet.items()}


def installed(bench, result, wanted=(RABBITMQ, REDIS)):
    """The peers that are installed together with their client library; of the others the result says why not."""
    drivers = rig.call("drivers")
    for contender in available(bench, result, wanted):
        if contender.driver in drivers:
            yield contender
        else:
            result.leave_out(contender.name, f"kontiki_bench was built without the driver '{contender.driver}' (./setup.sh bench)")


def in_turn(bench):
    """The p99 with few messages under way, of Kontiki, RabbitMQ, Redis and a bare program in short turns."""
    result = Result()
    durable = list(installed(bench, result))
    p99 = take_turns(bench, [KONTIKI, *durable], result)
    for what in LATENCY_LOADS:
        bounds = {f"Kontiki, {what}, p99": p99[KONTIKI.name, what],
                  f"{BARE_NAME.capitalize()}, {what}, p99": p99[BARE_NAME, what]}
        ours, least = bounds
        result.rows.append(Row(ours, bounds[ours], "us", bounds[least], BARE_NAME))
        best = min(durable, key=lambda one: p99[one.name, what], default=None)
        for row, value in bounds.items() if best else ():
            result.rows.append(Row(row, value, "us", p99[best.name, what], best.name, at_most=0.5 if row == ours else None))
    return result
