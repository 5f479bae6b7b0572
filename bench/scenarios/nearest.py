"""Reading from the nearest replica: how much later does a follower's consumer have a message than the leader's?"""
import statistics
from typing import Any

from rig import Kontiki, kontiki
from scenarios import Result, Row, Run, checked

KIB = 1024
RATES = (1000, 100)  # at the lower rate no next message brings a follower the commit
ROUNDS = 3
TURN_SECONDS = 3.0
FOLLOWER_BYTES = "kontiki_follower_fetched_bytes_total"


def read_in_rack(servers: Kontiki, bench: Any, rate: int, node_id: int) -> tuple[Run, float]:
    """One turn, and the share of its records that followers served."""
    before = servers.metric(FOLLOWER_BYTES), servers.metric("kontiki_fetched_bytes_total")
    run = checked(servers.load(topic="near", no_create=True, size=KIB, rate=rate, window=10_000, linger_ms=0,
                               consumers=1, set=[f"consumer.client.rack=zone-{node_id}"], warmup=bench.warmup(0.7),
                               seconds=min(bench.seconds, TURN_SECONDS)))
    fetched = servers.metric("kontiki_fetched_bytes_total") - before[1]
    return run, (servers.metric(FOLLOWER_BYTES) - before[0]) / max(fetched, 1)


def nearest(bench: Any) -> Result:
    """End to end, the p99 of a consumer in a follower's zone beside that of one in the leader's; they take turns."""
    result = Result()
    with kontiki(3, racks=True) as servers:
        servers.wait_for_queues()  # the feature level has risen then
        servers.create_topic("near")
        leader = servers.host.leader_of(servers.brokers, "near").node_id
        places = {"leader": leader, "follower": leader % 3 + 1}
        for rate in RATES[:1] if bench.tiny else RATES:
            took: dict[str, list[dict[str, float]]] = {name: [] for name in places}
            for i in range(1, bench.repeats(ROUNDS) + 1):
                for name, node_id in places.items():
                    run, share = read_in_rack(servers, bench, rate, node_id)
                    if not bench.tiny and abs(share - (name == "follower")) > 0.1:
                        raise RuntimeError(f"followers served {share:.0%} of the records in the zone of the {name}")
                    took[name].append(run["consumed"]["latency_us"])
                    result.runs[f"{rate:,}/s, {name} {i}"] = run
            for key, title, at_most in (("p50", "median", None), ("p99", "p99", 2)):
                median = {name: statistics.median(one[key] for one in turns) for name, turns in took.items()}
                result.rows.append(Row(f"{rate:,}/s, end to end from a follower, {title}", median["follower"], "us",
                                       median["leader"], f"from the leader; medians of {len(took['leader'])} turns",
                                       at_most=at_most))
    return result
