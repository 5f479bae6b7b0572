"""How long clients wait when a broker ends, in turns with $KONTIKI_TEST_OTHER. Each turn has a new cluster."""
import http.client
import json
import math
import os
import shutil
import statistics
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial
from typing import Any, Callable

from peers import kafka
from rig import LOAD_GRACE_SECONDS, ROOT, Kontiki, die_with_parent, kontiki
from scenarios import Result, Row, Run, checked
from scenarios.cluster import REPLICAS, create
from scenarios.backlogs import SMALL_BYTES, fill
from turns import BEFORE_NUMBER, order_in_round

TOPIC = "many"
RATE = 3_000  # messages a second, to all partitions in turn
SECONDS = 1.5  # of load after the end of the broker
WORKERS = 8
WORK_SECONDS = 0.005
BACKLOG = 24_000  # more than the workers finish

# The load generator changes some of librdkafka's defaults, as in commands/connection/client.cc. These undo that.
LIBRDKAFKA = ["linger.ms=5", "reconnect.backoff.max.ms=10000", "socket.timeout.ms=60000", "batch.num.messages=10000"]
PLAIN = [*LIBRDKAFKA, "enable.idempotence=false"]
IDEMPOTENT = [*LIBRDKAFKA, "enable.idempotence=true", "max.in.flight.requests.per.connection=5"]


@dataclass
class Victim:
    """The broker that leads most partitions."""

    broker: Any
    led: list[int]
    of_all: int  # partitions
    others: list[Any]


@dataclass
class Case:
    client: Callable[[Any, Kontiki, Victim], Run]
    partitions: int
    turns: int
    is_queue: bool = False
    at_most: float | None = None  # the p99, in ms


def victim_of(servers: Kontiki) -> Victim:
    leaders = [one["leader"] for one in servers.host.describe(servers.brokers, TOPIC)]
    broker = max(servers.brokers, key=lambda one: leaders.count(one.node_id))
    return Victim(broker, [i for i, leader in enumerate(leaders) if leader == broker.node_id], len(leaders),
                  [one for one in servers.brokers if one is not broker])


def seconds_of(bench: Any) -> float:
    """A tiny run shares its machine, and is tried again for longer."""
    return SECONDS + float(bench.seconds) if bench.tiny else SECONDS


def librdkafka(settings: list[str], bench: Any, servers: Kontiki, victim: Victim) -> Run:
    run: Run = servers.load(topic=TOPIC, no_create=True, partitions=victim.of_all, size=SMALL_BYTES, set=settings,
                            rate=bench.count(RATE), window=100_000, warmup=bench.warmup(1.2), seconds=seconds_of(bench),
                            watch=[one.process.pid for one in victim.others], kill=victim.broker.process.pid,
                            kill_after=0, volley=",".join(map(str, victim.led)))
    return run


def why_no_java() -> str:
    return str(kafka.why_no_kafka()) if shutil.which("javac") else "javac is not installed (./setup.sh bench)"


def java_command(folder: str) -> list[str]:
    jars = kafka.class_path()
    subprocess.run(["javac", "-d", folder, "-proc:none", "-cp", jars, ROOT / "bench/FailoverProducer.java"],
                   check=True, timeout=LOAD_GRACE_SECONDS)
    # The optimising compiler would take one of the cores for the whole run.
    return ["java", "-Xmx512M", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", f"{folder}:{jars}",
            "FailoverProducer"]


def java(command: list[str], bench: Any, servers: Kontiki, victim: Victim) -> Run:
    words = [servers.addresses, TOPIC, victim.of_all, bench.count(RATE), bench.warmup(2), SECONDS,
             victim.broker.process.pid, ",".join(str(one.process.pid) for one in victim.others),
             ",".join(map(str, victim.led))]
    done = subprocess.run([*command, *map(str, words)], capture_output=True, text=True, timeout=LOAD_GRACE_SECONDS,
                          preexec_fn=die_with_parent, check=False)
    if done.returncode != 0:
        raise RuntimeError(f"the Java producer ended with code {done.returncode}: {done.stderr[-2000:]}")
    run: Run = json.loads(done.stdout.splitlines()[-1])
    return run


class Workers:
    """Each takes one job by HTTP, works, and accepts it. A worker whose broker ends turns to the next one."""

    def __init__(self, addresses: list[str]) -> None:
        self.addresses = addresses
        self.is_over = False
        self.accepted: list[tuple[int, float, float]] = []  # the partition, the take's begin, the accept's end

    def work(self, number: int) -> None:
        while not self.is_over:
            address = self.addresses[number % len(self.addresses)]
            connection = http.client.HTTPConnection(address, timeout=LOAD_GRACE_SECONDS)
            try:
                while not self.is_over:
                    self.do_job(connection)
            except (ConnectionError, http.client.IncompleteRead):
                number += 1
            finally:
                connection.close()

    def do_job(self, connection: http.client.HTTPConnection) -> None:
        def post(action: str, body: str) -> Any:
            connection.request("POST", f"/queues/{TOPIC}/{TOPIC}/{action}", body.encode(),
                               {"Content-Type": "application/json"})
            answer = connection.getresponse()
            text = answer.read()
            if answer.status != 200:
                raise RuntimeError(f"{action}: {answer.status} {text.decode()}")
            return json.loads(text)

        began = time.monotonic()
        for job in post("take?max=1&wait=500ms", "")["messages"]:
            time.sleep(WORK_SECONDS)
            post("accept", json.dumps({"receipts": [job["receipt"]]}))
            self.accepted.append((job["partition"], began, time.monotonic()))


def workers(bench: Any, servers: Kontiki, victim: Victim) -> Run:
    """A partition is back when a job of it is accepted whose take began after the kill."""
    def cpu_seconds() -> list[float]:
        return [time.process_time(), *(one.cpu_seconds() for one in victim.others)]

    fill(servers, TOPIC, BACKLOG, SMALL_BYTES, partitions=victim.of_all)
    crew = Workers([one.http for one in servers.brokers])
    with ThreadPoolExecutor(WORKERS) as pool:
        running = [pool.submit(crew.work, number) for number in range(WORKERS)]
        try:
            time.sleep(bench.warmup(1))
            before, killed = cpu_seconds(), time.monotonic()
            victim.broker.kill()
            time.sleep(seconds_of(bench))
            used = [after - earlier for earlier, after in zip(before, cpu_seconds())]
        finally:
            crew.is_over = True
        for one in running:
            one.result()
    since = [(partition, (ended - killed) * 1000) for partition, began, ended in crew.accepted if began >= killed]
    back = [min((ms for of, ms in since if of == partition), default=None) for partition in range(victim.of_all)]
    return {"recovered_ms": back, "processes": [{"cpu_seconds": seconds} for seconds in used]}


def turn_of(bench: Any, case: Case, binary: str | None) -> tuple[Run, dict[str, float]]:
    """The run and its figures."""
    with kontiki(REPLICAS, binary=binary) as servers:
        if case.is_queue:
            servers.wait_for_queues()
            servers.create_queue(TOPIC, "--partitions", str(case.partitions))
        else:
            create(servers, TOPIC, bench.count(case.partitions))
        victim = victim_of(servers)
        run = checked(case.client(bench, servers, victim))
    times = sorted(math.inf if (ms := run["recovered_ms"][partition]) is None else ms for partition in victim.led)
    client, *brokers = (one["cpu_seconds"] * 1000 for one in run["processes"])
    return run, {"median": times[len(times) // 2], "p99": times[int(len(times) * 0.99)],
                 "CPU of the two brokers": sum(brokers), "CPU of the client": client}


def span(values: list[float]) -> str:
    return f"{min(values):,.0f} to {max(values):,.0f}"


def compare(bench: Any, result: Result, cases: dict[str, Case]) -> Result:
    """A row has the median of the turns, and their range in its name."""
    other = os.environ.get("KONTIKI_TEST_OTHER_NAME", "the other build")
    other_binary = os.environ.get("KONTIKI_TEST_OTHER")
    builds = {"this build": None} | ({other: other_binary} if other_binary else {})
    for name, case in cases.items():
        figures: dict[str, list[dict[str, float]]] = {build: [] for build in builds}
        for number in range(bench.repeats(case.turns)):
            for build in order_in_round(number, list(builds)):
                run, of_turn = turn_of(bench, case, builds[build])
                figures[build].append(of_turn)
                if "machine" in run:
                    result.runs[f"{name}, {build}{BEFORE_NUMBER}{number + 1}"] = run
        result.notes[name] = figures
        for what in figures["this build"][0]:
            ours, others = ([turn[what] for turn in figures.get(build, [])] for build in ("this build", other))
            if others:
                result.rows.append(Row(f"{name}, {what} ({span(ours)}, beside {span(others)})",
                                       statistics.median(ours), "ms", statistics.median(others), other))
            else:
                result.rows.append(Row(f"{name}, {what} ({span(ours)})", statistics.median(ours), "ms",
                                       at_most=case.at_most if what == "p99" else None))
    result.has_turns = True
    return result


def failover(bench: Any) -> Result:
    """kill -9 of one of three brokers under load: when do its partitions serve librdkafka, Java and workers again?"""
    result = Result()
    cases = {"librdkafka, 3,000 partitions": Case(partial(librdkafka, PLAIN), 3_000, 5, at_most=500),
             "idempotent librdkafka, 3,000 partitions": Case(partial(librdkafka, IDEMPOTENT), 3_000, 3),
             "librdkafka, 10,000 partitions": Case(partial(librdkafka, PLAIN), 10_000, 3),
             f"{WORKERS} workers by HTTP, 12 partitions": Case(workers, 12, 2, is_queue=True)}
    with tempfile.TemporaryDirectory() as folder:
        if why := "it takes too long to start for a tiny run" if bench.tiny else why_no_java():
            result.leave_out("Java", why)
        else:
            producer = partial(java, java_command(folder))
            cases |= {"Java, 3,000 partitions": Case(producer, 3_000, 3, at_most=500),
                      "Java, 10,000 partitions": Case(producer, 10_000, 2)}
        return compare(bench, result, cases)
