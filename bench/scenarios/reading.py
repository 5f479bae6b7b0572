"""How fast messages are given out: from memory to those who catch up, from disk beside those who produce. And what it costs
those when brokers read for themselves, to compact a log."""
import os
import statistics
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

from rig import die_with_parent, kontiki
from scenarios import Result, Row, brokers_of, checked

KIB = 1024
MIB = 1024 * KIB
PARTITIONS = 12
COLD_ROUNDS = 6
# Whoever is first or last may be better off; the disk is read as fast as the consumer before had it read.
COLD_TURNS = (("alone", "consumer", "bare"), ("consumer", "alone", "bare"), ("consumer", "bare", "alone"))


def catch_up(bench):
    """One broker: how much can be read per second, from the disk and from the page cache, and per second of its CPU?"""
    result = Result()
    with kontiki(1) as servers:
        filled = checked(servers.load(topic="full", partitions=PARTITIONS, size=KIB, window=50_000, linger_ms=5, warmup=0,
                                      seconds=bench.seconds))
        payload = filled["produced"]["messages_in_all"] * KIB
        result.notes["bytes_in_the_log"] = payload
        for driver, prepare, name in (("fetch", drop_page_cache, "from the disk, batches only"),
                                      ("fetch", fill_page_cache, "from the page cache, batches only"),
                                      ("kafka", fill_page_cache, "from the page cache, librdkafka")):
            prepare(servers)
            run = servers.load(topic="full", create=False, partitions=PARTITIONS, driver=driver, producers=0, consumers=2,
                               from_beginning=True, read_bytes=int(payload * 0.98), warmup=0, seconds=60)
            cpu = sum(run["processes"][i]["cpu_seconds"] for i in brokers_of(run))
            rate = run["consumed"]["bytes_per_second"] / 1e9
            result.rows += [
                Row(f"{name}", rate, "GB/s", bench.limits["loopback"]["bytes_per_second"] / 1e9, "the loopback"),
                # Ticks of 10 ms: a run that is over before a few of them have passed says nothing.
                Row(f"{name}, per second of the broker's CPU", rate * run["seconds"] / max(cpu, 0.01), "GB/s",
                    at_least=1 if prepare is fill_page_cache else None)]
            result.runs[name] = run
    return result


def cold(bench):
    """A consumer of what only the disk has, slowly, while others produce: does it move their p99?

    Its client stands for one on another machine, so it gets a core only while nobody else wants it: with `nice` alone it may keep one
    for milliseconds. Beside it, as the limit, programs that do nothing but read as much from the same disk and send it (bare_reader.py).

    What is compared is the p99 of a second, the median of all seconds: one second in which the host holds up the machine has more slow
    messages than a whole run, and would decide the p99 of all.
    """
    result = Result()
    p99 = {name: [] for name in ("alone", "consumer", "bare")}
    consumed = []
    with kontiki(3) as servers:
        checked(servers.load(topic="cold", partitions=PARTITIONS, size=KIB, window=20_000, linger_ms=5, warmup=0,
                             seconds=min(bench.seconds, 5)))
        os.sync()
        time.sleep(bench.warmup(20))  # a disk that was just written to at full speed answers late for a while
        drop_page_cache(servers)
        time.sleep(bench.warmup(20))  # a virtual machine's kernel gives so much memory back to its host, which holds up everybody
        for i in range(1, COLD_ROUNDS + 1):
            for name in COLD_TURNS[i % len(COLD_TURNS)]:
                drop_page_cache(servers)
                if name == "alone":
                    run = produce(servers, bench)
                elif name == "consumer":
                    read_before, began = bytes_read_from_disk(servers), time.monotonic()
                    run = produce_beside_a_consumer(servers, bench)
                    rate = (bytes_read_from_disk(servers) - read_before) / (time.monotonic() - began)
                    consumed.append(run["reader"]["consumed"]["bytes_per_second"])
                    result.notes[f"bytes_per_second_from_disk_{i}"] = rate
                else:
                    with bare_readers(servers, rate):
                        run = produce(servers, bench)
                p99[name] += p99_by_second(run)
                result.runs[f"{name} {i}"] = run
    alone, consumer, bare = (statistics.median(p99[name]) for name in ("alone", "consumer", "bare"))
    result.rows += [
        Row("producers' p99 without a reader", alone, "ms"),
        Row("producers' p99 beside bare programs that read and send as much", bare, "ms", alone, "without them"),
        Row("producers' p99 beside a cold consumer", consumer, "ms", alone, f"without it; medians of {len(p99['consumer'])} seconds",
            at_most=1.2),
        Row("the same, beside that of the bare programs", consumer, "ms", bare, "beside the bare programs"),
        Row("the consumer", statistics.median(consumed) / 1e6, "MB/s")]
    result.plotted["latency"] = ["alone 1", "consumer 1", "bare 1"]
    return result


def compaction(bench):
    """Three brokers on one machine, each of which compacts its copy of a log that has left its memory."""
    result = Result()
    with kontiki(3) as servers:
        servers.host.create_topic(servers.brokers, "compacted", replication_factor=3, cleanup_policy="compact",
                                  min_cleanable_dirty_ratio=1, segment_bytes=32 * MIB)
        checked(servers.load(topic="compacted", partitions=1, size=KIB, keys=100_000, window=20_000, linger_ms=5, warmup=0,
                             seconds=min(bench.seconds, 10)))
        os.sync()
        time.sleep(bench.warmup(20))
        result.runs["alone"] = produce(servers, bench)
        servers.host.kontiki("topic", "alter", "compacted", "--set", "min.cleanable.dirty.ratio=0", "-b", servers.addresses)
        time.sleep(bench.warmup(5))
        result.runs["beside"] = produce(servers, bench)
    alone, beside = (statistics.median(p99_by_second(result.runs[name])) for name in ("alone", "beside"))
    result.rows += [Row("producers' p99 without it", alone, "ms"),
                    Row("producers' p99 while three brokers compact", beside, "ms", alone, "without it")]
    return result


def produce(servers, bench):
    return checked(servers.load(topic="hot", partitions=1, size=KIB, rate=bench.count(1000), window=100_000, linger_ms=0,
                                warmup=bench.warmup(1), seconds=bench.seconds))


def p99_by_second(run):
    """Milliseconds. A run of less than a second counts as one."""
    produced = run["produced"]
    return [second["p99_us"] / 1000 for second in produced["per_second"]] or [produced["latency_us"]["p99"] / 1000]


def produce_beside_a_consumer(servers, bench):
    with ThreadPoolExecutor(1) as pool:
        reader = pool.submit(servers.load, topic="cold", create=False, partitions=PARTITIONS, producers=0, consumers=1,
                             from_beginning=True, read_rate=bench.count(20_000), warmup=bench.warmup(1), seconds=bench.seconds,
                             set=["consumer.queued.max.messages.kbytes=1024"], yields=bench.clients_yield)
        run = produce(servers, bench)
        return {**run, "reader": reader.result()}


def bytes_read_from_disk(servers):
    """By the brokers, since they were started."""
    return sum(int(line.split()[1]) for pid in servers.pids for line in Path(f"/proc/{pid}/io").read_text().splitlines()
               if line.startswith("read_bytes"))


@contextmanager
def bare_readers(servers, bytes_per_second):
    """For each broker a program that does nothing but read its files and send them, together at that rate."""
    script = Path(__file__).parent.parent / "bare_reader.py"
    readers = [subprocess.Popen([sys.executable, "-B", script, broker.data, str(bytes_per_second / len(servers.brokers))],
                                preexec_fn=die_with_parent) for broker in servers.brokers]
    try:
        yield
        if any(reader.poll() is not None for reader in readers):
            raise RuntimeError(f"{script.name} ended")
    finally:
        for reader in readers:
            reader.kill()
            reader.wait()


def each_file(servers, action):
    """action(descriptor) for all files of the brokers' data."""
    for broker in servers.brokers:
        for path in broker.files():
            try:
                with open(path, "rb", buffering=0) as file:
                    action(file)
            except FileNotFoundError:  # a file of the WAL that was no longer needed
                pass


def fill_page_cache(servers):
    def read_all(file):
        while file.read(16 * MIB):
            pass
    each_file(servers, read_all)


def drop_page_cache(servers):
    """Takes the brokers' files out of memory; what is not on the disk yet is written first."""
    os.sync()
    each_file(servers, lambda file: os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED))
    time.sleep(0.2)
