"""Reading from the nearest replica: how much later does a follower's consumer have a message than the leader's?"""
from functools import partial
from typing import Any

from rig import Kontiki, kontiki
from scenarios import Result, Row, Run, checked
from turns import take_turns

KIB = 1024
RATES = (1000, 100)  # at the lower rate no next message brings a follower the commit
ROUNDS = 3
TURN_SECONDS = 3.0
FOLLOWER_BYTES = "kontiki_follower_fetched_bytes_total"


def read_in_rack(servers: Kontiki, bench: Any, rate: int, node_id: int, is_follower: bool) -> Run:
    """One turn. Followers must serve its records in a follower's zone, and none in the leader's."""
    before = servers.metric(FOLLOWER_BYTES), servers.metric("kontiki_fetched_bytes_total")
    run = checked(servers.load(topic="near", no_create=True, size=KIB, rate=rate, window=10_000, linger_ms=0,
                               consumers=1, set=[f"consumer.client.rack=zone-{node_id}"], warmup=bench.warmup(0.7),
                               seconds=min(bench.seconds, TURN_SECONDS)))
    fetched = servers.metric("kontiki_fetched_bytes_total") - before[1]
    share = (servers.metric(FOLLOWER_BYTES) - before[0]) / max(fetched, 1)
    if not bench.tiny and abs(share - is_follower) > 0.1:
        raise RuntimeError(f"followers served {share:.0%} of the records in the zone of broker {node_id}")
    return dict(run)


def end_to_end_us(percentile: str, run: Run) -> float:
    return float(run["consumed"]["latency_us"][percentile])


def nearest(bench: Any) -> Result:
    """End to end, the p99 of a consumer in a follower's zone beside that of one in the leader's; they take turns."""
    result = Result()
    with kontiki(3, racks=True) as servers:
        servers.wait_for_queues()  # the feature level has risen then
        servers.create_topic("near")
        leader = servers.host.leader_of(servers.brokers, "near").node_id
        for rate in RATES[:1] if bench.tiny else RATES:
            at_leader, at_follower = f"{rate:,}/s, leader", f"{rate:,}/s, follower"
            read = partial(read_in_rack, servers, bench, rate)
            turns = take_turns(bench, ROUNDS, {at_leader: partial(read, leader, False),
                                               at_follower: partial(read, leader % 3 + 1, True)})
            turns.add_to(result)
            for key, title, at_most in (("p50", "median", None), ("p99", "p99", 2)):
                latency = partial(end_to_end_us, key)
                result.rows.append(Row(f"{rate:,}/s, end to end from a follower, {title}",
                                       turns.median(at_follower, latency), "us", turns.median(at_leader, latency),
                                       f"from the leader; medians of {bench.repeats(ROUNDS)} turns", at_most=at_most))
    return result
